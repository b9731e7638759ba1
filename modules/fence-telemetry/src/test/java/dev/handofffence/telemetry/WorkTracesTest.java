package dev.handofffence.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkRequest;
import dev.handofffence.internal.log.ApplicationError;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.context.Scope;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.EventData;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the spans of an attempt, and how they are connected to the trace in which the job was
 * enqueued.
 */
class WorkTracesTest {

  private final InMemorySpanExporter exporter = InMemorySpanExporter.create();
  private final OpenTelemetrySdk telemetry =
      OpenTelemetrySdk.builder()
          .setTracerProvider(
              SdkTracerProvider.builder()
                  .addSpanProcessor(SimpleSpanProcessor.create(exporter))
                  .build())
          .build();

  /** Enqueues within an application span and returns the job's headers. */
  private Map<String, String> enqueue(WorkTraces traces) {
    Span checkout = telemetry.getTracer("shop").spanBuilder("checkout").startSpan();
    try (Scope current = checkout.makeCurrent()) {
      assertThat(current).isNotNull();
      WorkRequest<String, String> request =
          WorkContract.of("charge-card", String.class, String.class, ProviderSafety.PROVIDER_KEYED)
              .idempotencyWindow(Duration.ofHours(24))
              .request("order-1", "1");
      return traces.beforeEnqueue(request).headers();
    } finally {
      checkout.end();
    }
  }

  /** Calls the listener as a worker would during one attempt. An empty code means success. */
  private static void simulateAttempt(
      WorkTraces traces, int attempt, String code, Map<String, String> headers) {
    StubEvent event =
        new StubEvent(
            attempt,
            Optional.empty(),
            Optional.of(code).filter(c -> !c.isEmpty()),
            !code.isEmpty(),
            headers);
    traces.onAttemptStarted(event);
    traces.onHandoff(event);
    traces.onAttemptFinished(event);
  }

  /** Returns the most recently finished span with the given name. */
  private SpanData span(String name) {
    return exporter.getFinishedSpanItems().stream()
        .filter(span -> span.getName().equals(name))
        .reduce((first, second) -> second)
        .orElseThrow();
  }

  @Test
  void attemptSpan_linksToTheEnqueueSpan() {
    WorkTraces traces = WorkTraces.linked(telemetry);
    simulateAttempt(traces, 1, "", enqueue(traces));
    SpanData send = span("send charge-card");
    SpanData process = span("process charge-card");
    assertThat(send.getParentSpanId()).isEqualTo(span("checkout").getSpanId());
    assertThat(process.getTraceId()).isNotEqualTo(send.getTraceId());
    assertThat(process.getLinks().get(0).getSpanContext().getSpanId()).isEqualTo(send.getSpanId());
    assertThat(span("handoff charge-card").getParentSpanId()).isEqualTo(process.getSpanId());
    assertThat(Span.current().getSpanContext().isValid()).isFalse();
  }

  @Test
  void firstAttempt_continuesTheTraceIfConfigured() {
    WorkTraces traces = WorkTraces.continued(telemetry);
    Map<String, String> headers = enqueue(traces);
    simulateAttempt(traces, 1, "provider_503", headers);
    SpanData send = span("send charge-card");
    assertThat(span("process charge-card").getParentSpanId()).isEqualTo(send.getSpanId());
    assertThat(span("process charge-card").getStatus().getStatusCode()).isEqualTo(StatusCode.ERROR);
    simulateAttempt(traces, 2, "", headers);
    assertThat(span("process charge-card").getTraceId()).isNotEqualTo(send.getTraceId());
    assertThat(span("process charge-card").getLinks()).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void exceptions_areRecordedByTheirClassAlone(boolean isRedacted) {
    Throwable error = new IOException("550: anna@example.com", new IOException("bob@example.com"));
    error.addSuppressed(new IOException("cy@example.com"));
    if (isRedacted) {
      error = ApplicationError.of(error, each -> "still: " + each.getMessage()).throwable();
    }
    WorkTraces traces = WorkTraces.linked(telemetry);

    traces.onAttemptStarted(StubEvent.success());
    traces.onAttemptFinished(StubEvent.failure("smtp_550").causedBy(error));
    traces.onCallFailed(StubEvent.failure("callback").causedBy(error));
    traces.onCallFailed(StubEvent.failure("reconciler").causedBy(error));

    assertThat(exporter.getFinishedSpanItems()).hasSize(3);
    for (SpanData span : exporter.getFinishedSpanItems()) {
      assertThat(span.toString()).doesNotContain("example.com");
      assertThat(span.getEvents())
          .extracting(EventData::getAttributes)
          .containsExactly(
              Attributes.of(AttributeKey.stringKey("exception.type"), "java.io.IOException"));
    }
  }

  @Test
  void jobWithoutTraceContext_startsANewTrace() {
    simulateAttempt(WorkTraces.linked(telemetry), 1, "", Map.of());
    assertThat(span("process charge-card").getLinks()).isEmpty();
  }

  @Test
  void snoozedAttempt_hasACodeButIsNotAnError() {
    WorkTraces traces = WorkTraces.linked(telemetry);
    StubEvent snooze =
        new StubEvent(1, Optional.empty(), Optional.of("not_ready"), false, Map.of());
    traces.onAttemptStarted(snooze);
    traces.onAttemptFinished(snooze);

    SpanData process = span("process charge-card");
    assertThat(process.getStatus().getStatusCode()).isEqualTo(StatusCode.UNSET);
    assertThat(process.getAttributes().asMap())
        .containsEntry(AttributeKey.stringKey("fence.code"), "not_ready")
        .doesNotContainKey(AttributeKey.stringKey("error.type"));
  }
}

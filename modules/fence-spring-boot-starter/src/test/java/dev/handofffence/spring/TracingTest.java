package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkQueue;
import dev.handofffence.spring.SmallContext.OneDatabase;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Scope;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;

/** Tests the OpenTelemetry auto-configuration. */
class TracingTest {

  private static final String TRACE_ID = "0af7651916cd43dd8448eb211c80319c";

  static class Telemetry {

    @Bean
    OpenTelemetry openTelemetry() {
      // The no-op implementation is enough, because its spans keep the current trace ID.
      return OpenTelemetry.noop();
    }
  }

  @Test
  void enqueuedJob_storesTheTraceContext() {
    Map<String, Object> settings =
        Map.of("fence.schema.mode", "deploy", "fence.worker.enabled", false);
    try (var context =
        SmallContext.start(
            TestDatabase.deployed(), settings, OneDatabase.class, Telemetry.class, Ping.class)) {
      WorkQueue queue = context.getBean(WorkQueue.class);
      Span request =
          Span.wrap(
              SpanContext.create(
                  TRACE_ID, "b7ad6b7169203331", TraceFlags.getSampled(), TraceState.getDefault()));
      try (Scope current = request.makeCurrent()) {
        assertThat(current).isNotNull();
        queue.enqueueAndCommit(Ping.CONTRACT.request("one", "1"));
      }
      assertThat(queue.find(Ping.CONTRACT, "one").orElseThrow().headers().get("traceparent"))
          .contains(TRACE_ID);
    }
  }
}

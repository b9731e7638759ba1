package dev.handofffence.telemetry;

import dev.handofffence.WorkRequest;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapGetter;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link WorkTraces}. */
final class DefaultWorkTraces implements WorkTraces {

  private static final AttributeKey<String> SYSTEM = AttributeKey.stringKey("messaging.system");
  private static final AttributeKey<String> DESTINATION =
      AttributeKey.stringKey("messaging.destination.name");
  private static final AttributeKey<String> OPERATION =
      AttributeKey.stringKey("messaging.operation.type");
  private static final AttributeKey<String> MESSAGE_ID =
      AttributeKey.stringKey("messaging.message.id");
  private static final AttributeKey<Long> ATTEMPT = AttributeKey.longKey("fence.attempt");
  private static final AttributeKey<String> CODE = AttributeKey.stringKey("fence.code");
  private static final AttributeKey<String> ERROR = AttributeKey.stringKey("error.type");
  private static final AttributeKey<String> EXCEPTION = AttributeKey.stringKey("exception.type");

  /**
   * The class of the copy that listeners get in place of an exception whose messages were redacted.
   * Its text starts with the name of the original's class.
   */
  private static final String REDACTED = "dev.handofffence.internal.log.RedactedException";

  /**
   * The longest value that {@link WorkRequest#header} accepts. Longer trace headers are omitted.
   */
  private static final int MAX_HEADER_LENGTH = 1_000;

  private final Tracer tracer;
  private final boolean continuesTrace;

  /** The span of the attempt that is running on the current thread. */
  @SuppressWarnings("ThreadLocalUsage") // the state is per listener instance
  private final ThreadLocal<@Nullable ActiveSpan> activeSpan = new ThreadLocal<>();

  private record ActiveSpan(Span span, Scope scope) {}

  /**
   * Creates the listener.
   *
   * @param continuesTrace whether a job's first attempt joins the trace that enqueued the job.
   *     Every other attempt starts a new trace with a link to that one.
   */
  DefaultWorkTraces(Tracer tracer, boolean continuesTrace) {
    this.tracer = tracer;
    this.continuesTrace = continuesTrace;
  }

  @Override
  public <P, R> WorkRequest<P, R> beforeEnqueue(WorkRequest<P, R> request) {
    Span span = span("send", request.contract().name(), SpanKind.PRODUCER).startSpan();
    Map<String, String> headers = new HashMap<>();
    W3CTraceContextPropagator.getInstance()
        .inject(
            Context.current().with(span),
            headers,
            (carrier, key, value) -> headers.put(key, value));
    span.end();
    WorkRequest<P, R> traced = request;
    for (Map.Entry<String, String> header : headers.entrySet()) {
      if (header.getValue().length() <= MAX_HEADER_LENGTH) {
        traced = traced.header(header.getKey(), header.getValue());
      }
    }
    return traced;
  }

  @Override
  @SuppressWarnings("MustBeClosedChecker") // closed by onAttemptFinished on the same thread
  public void onAttemptStarted(Event event) {
    Context enqueueContext =
        W3CTraceContextPropagator.getInstance()
            .extract(Context.root(), event.headers(), Headers.INSTANCE);
    SpanContext link = Span.fromContext(enqueueContext).getSpanContext();
    SpanBuilder builder =
        span("process", event.contract(), SpanKind.CONSUMER)
            .setAttribute(MESSAGE_ID, event.workId().toString())
            .setAttribute(ATTEMPT, (long) event.attempt());
    if (continuesTrace && event.attempt() == 1) {
      builder.setParent(enqueueContext);
    } else {
      builder.setNoParent();
      if (link.isValid()) {
        builder.addLink(link);
      }
    }
    Span span = builder.startSpan();
    activeSpan.set(new ActiveSpan(span, span.makeCurrent()));
  }

  @Override
  public void onHandoff(Event event) {
    Instant now = Instant.now(); // spans use the local clock
    Span span =
        tracer
            .spanBuilder("handoff " + event.contract())
            .setStartTimestamp(now.minus(event.duration()))
            .startSpan();
    event.code().ifPresent(code -> span.setAttribute(CODE, code));
    span.end(now);
  }

  @Override
  public void onAttemptFinished(Event event) {
    ActiveSpan attempt = activeSpan.get();
    if (attempt == null) {
      return;
    }
    activeSpan.remove();
    attempt.scope.close();
    event.code().ifPresent(code -> attempt.span.setAttribute(CODE, code));
    if (event.hasFailed()) {
      attempt.span.setStatus(StatusCode.ERROR);
      event.code().ifPresent(code -> attempt.span.setAttribute(ERROR, code));
    }
    event.error().ifPresent(error -> recordType(attempt.span, error));
    attempt.span.end();
  }

  @Override
  public void onCallFailed(Event event) {
    Span span =
        tracer
            .spanBuilder(event.code().orElse("call") + " " + event.contract())
            .setAttribute(MESSAGE_ID, event.workId().toString())
            .startSpan();
    event.error().ifPresent(error -> recordType(span, error));
    span.setStatus(StatusCode.ERROR).end();
  }

  /**
   * Records only the exception's class. Its message can hold personal data, which would remain in
   * the trace after the job has been erased.
   */
  private static void recordType(Span span, Throwable error) {
    String name = error.getClass().getName();
    String type = name.equals(REDACTED) ? error.toString().split(":", 2)[0] : name;
    span.addEvent("exception", Attributes.of(EXCEPTION, type));
  }

  private SpanBuilder span(String operation, String contract, SpanKind kind) {
    return tracer
        .spanBuilder(operation + " " + contract)
        .setSpanKind(kind)
        .setAttribute(SYSTEM, "handoff_fence")
        .setAttribute(DESTINATION, contract)
        .setAttribute(OPERATION, operation);
  }

  /** Lets OpenTelemetry read the trace context from a job's headers. */
  private enum Headers implements TextMapGetter<Map<String, String>> {
    INSTANCE;

    @Override
    @SuppressWarnings("deprecation") // the propagators of some baggage formats still call it
    public Iterable<String> keys(Map<String, String> headers) {
      return headers.keySet();
    }

    @Override
    public @Nullable String get(@Nullable Map<String, String> headers, String name) {
      return headers == null ? null : headers.get(name);
    }
  }
}

package dev.handofffence.internal.queue;

import dev.handofffence.WorkListener;
import dev.handofffence.WorkRequest;
import dev.handofffence.WorkState;
import dev.handofffence.internal.log.Failures;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The application's listeners as one. Exceptions of a listener are logged and change nothing. */
public final class Listeners implements WorkListener {

  private static final Logger LOG = LoggerFactory.getLogger("dev.handofffence.listener");

  private final List<WorkListener> all;

  Listeners(List<WorkListener> all) {
    this.all = List.copyOf(all);
  }

  /** A Work that was written in this moment. */
  private record Written(
      String contract, String scope, UUID workId, WorkState written, Map<String, String> headers)
      implements Event {

    @Override
    public int attempt() {
      return 0;
    }

    @Override
    public Optional<WorkState> state() {
      return Optional.of(written);
    }

    @Override
    public Optional<String> code() {
      return Optional.empty();
    }

    @Override
    public Duration duration() {
      return Duration.ZERO;
    }
  }

  void accepted(String scope, WorkRequest<?, ?> request, UUID workId, WorkState state) {
    if (!all.isEmpty()) {
      onEnqueued(new Written(request.contract().name(), scope, workId, state, request.headers()));
    }
  }

  @Override
  public <P, R> WorkRequest<P, R> beforeEnqueue(WorkRequest<P, R> request) {
    WorkRequest<P, R> latest = request;
    for (WorkListener each : all) {
      try {
        latest = Objects.requireNonNull(each.beforeEnqueue(latest), "the request");
      } catch (Throwable e) { // of the application
        log(e);
      }
    }
    return latest;
  }

  @Override
  public void onEnqueued(Event event) {
    tell(each -> each.onEnqueued(event));
  }

  @Override
  public void onAttemptStarted(Event event) {
    tell(each -> each.onAttemptStarted(event));
  }

  @Override
  public void onHandoff(Event event) {
    tell(each -> each.onHandoff(event));
  }

  @Override
  public void onAttemptFinished(Event event) {
    tell(each -> each.onAttemptFinished(event));
  }

  @Override
  public void onLeaseLost(Event event) {
    tell(each -> each.onLeaseLost(event));
  }

  @Override
  public void onOutcomeRecorded(Event event) {
    tell(each -> each.onOutcomeRecorded(event));
  }

  private void tell(Consumer<WorkListener> event) {
    for (WorkListener each : all) {
      try {
        event.accept(each);
      } catch (Throwable e) { // of the application
        log(e);
      }
    }
  }

  private static void log(Throwable thrown) {
    LOG.warn("A listener threw {}", Failures.describe(thrown));
  }
}

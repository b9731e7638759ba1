package dev.handofffence.internal.worker;

import dev.handofffence.internal.jdbc.StoreConnection;
import dev.handofffence.internal.log.ApplicationError;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.log.JobMdc;
import dev.handofffence.internal.store.ErrorSql;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.operator.ErrorSource;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs, publishes and stores the first failure of one callback or reconciler call. Thread-safe. */
final class CallReporter {

  private static final Logger LOG = LoggerFactory.getLogger(CallReporter.class);

  private final WorkerContext context;
  private final Call call;
  private final AtomicBoolean hasFailed = new AtomicBoolean();

  /** Identifies a call. Its number starts at 1. */
  record Call(
      ErrorSource source,
      String contract,
      String scope,
      UUID workId,
      int number,
      Map<String, String> headers) {
    String label() {
      return source.name().toLowerCase(Locale.ROOT);
    }
  }

  CallReporter(WorkerContext context, Call call) {
    this.context = context;
    this.call = call;
  }

  /** Creates an exception that shows where a thread is blocked. */
  static TimeoutException timeout(Thread blocked, Duration timeout) {
    TimeoutException error =
        new TimeoutException("The call did not return within " + timeout.toMillis() + " ms");
    error.setStackTrace(blocked.getStackTrace());
    return error;
  }

  void withMdc(Runnable task) {
    JobMdc.run(call.workId, call.contract, call.scope, call.number, task);
  }

  void failed(Throwable thrown) {
    if (hasFailed.compareAndSet(false, true)) {
      withMdc(() -> report(context.config().redact(thrown)));
    }
  }

  private void report(ApplicationError error) {
    LOG.warn(
        "Job {}: {} call {} failed and will be retried: {}",
        call.workId,
        call.label(),
        call.number,
        error.summary(),
        error.throwable());
    context.events().callFailed(call, error.throwable());
    ErrorSql.Entry entry =
        new ErrorSql.Entry(ScopeKey.of(call.scope), call.workId, call.source, call.number, error);
    try (StoreConnection runtime = new StoreConnection(context.config().runtimeDataSource())) {
      runtime.inOneRoundTrip(c -> CompletionSql.recordFailure(c, context.config().store(), entry));
    } catch (SQLException | RuntimeException e) { // the claim has already scheduled the retry
      LOG.warn("Job {}: failed to store the error: {}", call.workId, Failures.describe(e));
    }
  }
}

package dev.handofffence.internal.completion;

import dev.handofffence.internal.jdbc.StoreConnection;
import dev.handofffence.internal.log.ApplicationError;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.log.JobEvent;
import dev.handofffence.internal.loop.WorkerConfig;
import dev.handofffence.internal.store.ErrorSql;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.operator.ErrorSource;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports that one call of a completion callback or a reconciler has failed. Logs the failure,
 * notifies the application's {@code WorkListener} and stores the error. If a call times out and
 * then throws, only the first failure is reported. It also supplies the call's logging context, and
 * warns if the previous call has never ended. Thread-safe.
 */
public final class CallReporter {

  private static final Logger LOG = LoggerFactory.getLogger(CallReporter.class);

  private final WorkerConfig config;
  private final ErrorSource source;
  private final JobEvent call;
  private final AtomicBoolean hasFailed = new AtomicBoolean();

  public CallReporter(WorkerConfig config, ErrorSource source, JobEvent call) {
    this.config = config;
    this.source = source;
    this.call = call;
  }

  /** Creates an exception that shows where a thread is blocked. */
  public static TimeoutException timeout(Thread blocked, Duration timeout) {
    TimeoutException error =
        new TimeoutException("The call did not return within " + timeout.toMillis() + " ms");
    error.setStackTrace(blocked.getStackTrace());
    return error;
  }

  public void withMdc(Runnable task) {
    call.runWithMdc(task::run);
  }

  /**
   * Warns that the previous call for this job has left neither a result nor an error. That call may
   * have killed the process, and this one may do so again. The warning is therefore logged before
   * the application's code runs, and bypasses the limit on repeated log messages.
   */
  public void warnOfUnfinishedCall() {
    LOG.warn(
        "Job {} ({}): {} call {} follows one that reported no result, as after a crash"
            + " or while the job was locked",
        call.workId(),
        call.contract(),
        label(),
        call.attempt());
  }

  private String label() {
    return source.name().toLowerCase(Locale.ROOT);
  }

  public void failed(Throwable thrown) {
    if (hasFailed.compareAndSet(false, true)) {
      withMdc(() -> report(config.redact(thrown)));
    }
  }

  private void report(ApplicationError error) {
    String label = label();
    String message =
        "Job %s (%s): %s call %d failed and will be retried: %s"
            .formatted(
                call.workId(),
                call.contract(),
                label,
                call.attempt(),
                error.summaryFor(call.workId()));
    config.failures().warn(LOG, call.contract() + " " + label, message, error);
    config.listener().onCallFailed(call.with(null, label, /* hasFailed= */ true, error, 0));
    ErrorSql.Entry entry =
        new ErrorSql.Entry(ScopeKey.of(call.scope()), call.workId(), source, call.attempt(), error);
    try (StoreConnection runtime = new StoreConnection(config.runtimeDataSource())) {
      runtime.execute(c -> CompletionSql.recordFailure(c, config.store(), entry));
    } catch (SQLException | RuntimeException e) {
      // The call is still retried, because the worker scheduled the retry before making the call.
      LOG.warn("Job {}: failed to store the error: {}", call.workId(), Failures.describe(e));
    }
  }
}

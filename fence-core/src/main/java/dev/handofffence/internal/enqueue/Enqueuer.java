package dev.handofffence.internal.enqueue;

import dev.handofffence.EnqueueResult;
import dev.handofffence.FenceException;
import dev.handofffence.OperationResult;
import dev.handofffence.WorkRequest;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.jdbc.OwnTransaction;
import dev.handofffence.internal.jdbc.SqlFunction;
import dev.handofffence.internal.jobs.OrderingSql;
import dev.handofffence.internal.log.FailureLog;
import dev.handofffence.internal.sql.NamedSavepoint;
import dev.handofffence.internal.store.StoreIdentity;
import java.lang.invoke.MethodHandles;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Enqueues jobs in the caller's transaction or in a new one. Thread-safe. */
public final class Enqueuer {

  public static final String OPERATION = "Enqueueing a job";

  private static final Logger LOG = LoggerFactory.getLogger(Enqueuer.class);
  private static final NamedSavepoint SAVEPOINT = NamedSavepoint.of("durable_enqueue_all");

  private final StoreIdentity store;
  private final DataSource runtime;
  private final RequestEncoder encoder;
  private final FailureLog warnings = new FailureLog(System::nanoTime);

  public Enqueuer(StoreIdentity store, DataSource runtime, int maxPayloadBytes) {
    this.store = store;
    this.runtime = runtime;
    this.encoder = new RequestEncoder(store.storeId(), maxPayloadBytes);
    renderStatements();
  }

  /** Enqueues all jobs or none. The transaction remains usable if a request cannot be enqueued. */
  public List<EnqueueResult> enqueue(
      Connection transaction, String scope, List<WorkRequest<?, ?>> requests) throws SQLException {
    List<NewWork> jobs = encoder.encode(scope, requests);
    // Only a batch can be inserted in part, so only a batch pays for the two round trips of a
    // savepoint.
    return jobs.size() <= 1
        ? sendAll(transaction, EnqueueSql.CALLER_TRANSACTION, jobs)
        : SAVEPOINT.run(
            transaction, () -> sendAll(transaction, EnqueueSql.CALLER_TRANSACTION, jobs));
  }

  /**
   * Enqueues requests of one scope that are already {@linkplain #encode encoded}. No codec is
   * called, so a request is a duplicate only if it has the existing job's fingerprint. If one
   * cannot be enqueued, others may have been, so the caller must roll back.
   */
  public List<EnqueueResult> enqueue(Connection transaction, List<NewWork> jobs)
      throws SQLException {
    EnqueueCall call = new EnqueueCall(store, EnqueueSql.CALLER_TRANSACTION, jobs);
    return inOrder(jobs, call.comparingOnlyFingerprints().run(transaction));
  }

  /**
   * Enqueues all jobs or none in a new transaction. A single job is sent in autocommit mode.
   * Several jobs need an explicit transaction, which is rolled back if one of them cannot be
   * enqueued.
   */
  public List<EnqueueResult> enqueueAndCommit(String scope, List<WorkRequest<?, ?>> requests) {
    List<NewWork> jobs = encoder.encode(scope, requests);
    if (jobs.isEmpty()) {
      return List.of();
    }
    SqlFunction<List<EnqueueResult>> send = c -> sendAll(c, EnqueueSql.LIBRARY_TRANSACTION, jobs);
    return AutocommitConnection.withAnyIsolation(
        runtime, OPERATION, jobs.size() == 1 ? send : c -> OwnTransaction.run(c, send));
  }

  public NewWork encode(String scope, WorkRequest<?, ?> request) {
    return encoder.encode(scope, List.of(request)).get(0);
  }

  private List<EnqueueResult> sendAll(Connection transaction, EnqueueSql sql, List<NewWork> jobs)
      throws SQLException {
    return inOrder(jobs, new EnqueueCall(store, sql, jobs).run(transaction));
  }

  /**
   * Returns the results in request order. Throws for the first request that could not be enqueued.
   */
  private List<EnqueueResult> inOrder(
      List<NewWork> jobs, Map<UUID, OperationResult<Enqueued>> results) {
    List<EnqueueResult> enqueued = new ArrayList<>(jobs.size());
    for (NewWork job : jobs) {
      OperationResult<Enqueued> result = Objects.requireNonNull(results.get(job.id()));
      if (result instanceof OperationResult.Failure<Enqueued> rejection) {
        // The key is application data, so the message identifies the request by its index.
        String request = jobs.size() == 1 ? "request" : "requests[" + enqueued.size() + "]";
        throw new FenceException(
            rejection.problem(), request + " for contract " + job.contract().name());
      }
      Enqueued accepted = result.orElseThrow();
      if (accepted.endedWithoutEffect()) {
        warnOfEndedJob(job.contract().name(), accepted);
      }
      enqueued.add(accepted);
    }
    return enqueued;
  }

  /**
   * Warns that the request's key belongs to a job that has ended without an effect. The caller may
   * have meant to start over. This is still no error, because a message that is delivered twice
   * must neither revive its job nor fail.
   */
  private void warnOfEndedJob(String contract, Enqueued existing) {
    warnings.log(
        LOG,
        Level.WARN,
        contract,
        ("Nothing was enqueued: job %s (%s) has the same key, and has ended without an effect."
                + " Replace it or, if it was canceled, use a new key. See docs/guides/time.md#replacing-a-job.")
            .formatted(existing.workId(), contract));
  }

  /**
   * Initializes the SQL classes now. They render their statements, which loads hundreds of jOOQ's
   * classes. The first enqueue would otherwise do that while the application's transaction is open.
   */
  private static void renderStatements() {
    for (Class<?> statements :
        List.of(EnqueueSql.class, FirstUseSql.class, LabelSql.class, OrderingSql.class)) {
      try {
        MethodHandles.lookup().ensureInitialized(statements);
      } catch (IllegalAccessException e) {
        throw new IllegalStateException(e);
      }
    }
  }
}

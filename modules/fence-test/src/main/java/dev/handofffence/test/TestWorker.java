package dev.handofffence.test;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.handofffence.Problem;
import dev.handofffence.Provisional;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkRequest;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jooq.Configuration;

/**
 * A worker controlled by the test. Jobs run only when the test calls a method such as {@link
 * #runDue}. Such a call blocks until nothing is due. Not thread-safe.
 *
 * <pre>{@code
 * worker.register(definition);
 * bank.dropResponse();
 * Duration hour = Duration.ofHours(1);
 * var before = worker.run(request.retryPolicy(RetryPolicy.maxAttempts(2).backoff(hour, hour)));
 * worker.advance(hour); // runs the retry
 * var after = queue.find(request.contract(), request.key()).orElseThrow();
 * }</pre>
 *
 * <p><b>Real time passes as well as simulated time.</b> By default, the first retry is due after
 * one second. On a slow machine or after a breakpoint, any method that runs jobs can therefore run
 * it without {@link #advance}. To assert the state before a retry, give the request a long backoff,
 * as above.
 *
 * <p>The methods that run jobs, advance time or delete jobs throw {@link IllegalStateException} if
 * the store may be a real one: while another worker has a live heartbeat in it, or if it has a job
 * or schedule that is over an hour old when a test first uses it.
 *
 * <p>The methods that run jobs, and {@link #enqueued(WorkContract)}, also throw that exception
 * inside a transaction that the queue joins, as in a {@code @Transactional} test. They would not
 * see its jobs.
 */
public interface TestWorker {

  /**
   * Creates a worker for an existing queue, such as a Spring bean.
   *
   * @param queue the queue under test, whose {@link dev.handofffence.ScopeBinder} the worker uses.
   *     {@link #run} and {@link #verifyFailureModes} enqueue in its scope.
   * @param owner connects to the queue's store, as the owner of the library's schema
   * @return a worker with no definitions
   */
  static TestWorker on(WorkQueue queue, DataSource owner) {
    return new ManualWorker(queue, owner, new StoreTime(owner));
  }

  /**
   * Registers definitions, replacing earlier ones for the same contracts.
   *
   * @param definitions the definitions to register
   * @return this worker
   */
  @CanIgnoreReturnValue
  TestWorker register(WorkDefinition<?, ?>... definitions);

  /**
   * Enqueues and commits a job, then runs everything that is due.
   *
   * @param <P> the payload type
   * @param <R> the result type
   * @param request the job to enqueue
   * @return a snapshot of the job, which may still be waiting for a retry. To see later changes,
   *     read the job again with {@link WorkQueue#find}.
   */
  <P, R> Work<P, R> run(WorkRequest<P, R> request);

  /**
   * Runs due jobs, reconcilers and completion callbacks until none remain. The due jobs of a
   * definition with {@code sendBatch} are sent together, without its wait for further jobs.
   *
   * @throws AssertionError if the library had to change or drop a job's result in order to record
   *     its success, for example because the result is too large or reads back differently. This
   *     includes the results of reported outcomes. Each such result is reported once, by this or
   *     any other method that runs jobs.
   */
  void runDue();

  /**
   * Advances the store's time without waiting. The worker processes everything that becomes due in
   * that time, in chronological order: schedule runs, retries, deadlines, lease expirations and
   * completion callbacks. Time also passes for each {@link FakeProvider} that an executor has
   * called, so the provider's idempotency keys can expire. Application clocks are unaffected.
   *
   * <p>Each schedule has its own clock, which starts at the real date when the schedule is created,
   * and which this method advances. If you advance time, delete a schedule and create it again, its
   * clock is back at the real date, and it skips the periods that already have a job. To test a
   * subscription that is canceled and later renewed, give the second schedule another name.
   *
   * @param time the amount of time to simulate
   */
  void advance(Duration time);

  /**
   * Deletes all jobs, their keys and history, and all schedules, pauses and provider states. Scopes
   * and registered definitions remain. {@link FenceTest} does this before each test. Call it
   * yourself if the worker comes from {@link #on}, because the library's tables cannot be
   * truncated.
   */
  void reset();

  /**
   * Lists a contract's committed jobs in all scopes.
   *
   * @param <P> the payload type
   * @param <R> the result type
   * @param contract the contract to list
   * @return the jobs in enqueue order
   */
  <P, R> List<Work<P, R>> enqueued(WorkContract<P, R> contract);

  /**
   * Lists a contract's jobs, including those that an open transaction has not yet committed.
   *
   * @param <P> the payload type
   * @param <R> the result type
   * @param transaction the open transaction
   * @param contract the contract to list
   * @return the jobs in enqueue order
   */
  <P, R> List<Work<P, R>> enqueued(Configuration transaction, WorkContract<P, R> contract);

  /**
   * Tests an executor by running the request repeatedly, each time with a different fault: a
   * refused handoff, a database failure, a provider failure or a simulated crash. After each of
   * these scenarios, this method checks the provider's effects against the contract's {@link
   * dev.handofffence.ProviderSafety}. It also reports an authorization that {@linkplain
   * #allowUnlockedReads reads without a lock} or {@linkplain #allowUnlockedAuthorization takes no
   * lock}. As a side effect, it deletes all jobs from the queue.
   *
   * <p>If the job has a reconciler, it must find each effect, report no other operation, and not
   * keep throwing. It must not call the fake, so answer its search from {@link
   * FakeProvider#effects}. A job that is safe to repeat and normally becomes pending may have a
   * reconciler that only follows the pending operation by its reference. If a fault leaves the job
   * without a reference, that reconciler may answer {@code unknown()}.
   *
   * <p>A definition with {@code sendBatch} meets each fault in a batch of one job, and the
   * provider's faults also in batches of three. It must not give one job the answer for another, or
   * send a job twice. Let it call {@link FakeProvider#callAll}. A job may return {@code accepted}
   * only if the provider has its request.
   *
   * <p>A definition with {@code authorizeBatch} must also pass {@link #verifyBatchAuthorization}
   * with three requests, so it needs a supplier of requests for which its key function differs.
   *
   * <p>One scenario disables the queue's scope, and enables it again when it ends. If the process
   * is killed in between, the scope stays disabled ({@link Problem#SCOPE_DISABLED}), and you need a
   * new test database.
   *
   * <p>The report names each {@code ifThrown} mapping that no scenario reached. That alone does not
   * fail the test; if the test passes, the names are logged as a warning.
   *
   * <p>What the scenarios with a fault write to {@code System.out} and {@code System.err}, such as
   * the log, is printed only if this method fails.
   *
   * @param <P> the payload type
   * @param <R> the result type
   * @param request a request that succeeds when no fault is injected
   * @param provider the provider that the executor calls
   * @throws AssertionError listing each bug found, the scenario that revealed it and the fix. One
   *     bug can hide another until it is fixed.
   * @throws IllegalStateException if no definition is registered for the contract
   */
  <P, R> void verifyFailureModes(WorkRequest<P, R> request, FakeProvider<?> provider);

  /**
   * Runs {@link #verifyFailureModes(WorkRequest, FakeProvider)} with a new request per scenario.
   * Use this if each job needs its own rows in the application's tables.
   *
   * @param <P> the payload type
   * @param <R> the result type
   * @param requests supplies requests that succeed when no fault is injected
   * @param provider the provider that the executor calls
   * @throws AssertionError listing each bug found, the scenario that revealed it and the fix. One
   *     bug can hide another until it is fixed.
   * @throws IllegalStateException if no definition is registered for the contract
   */
  <P, R> void verifyFailureModes(Supplier<WorkRequest<P, R>> requests, FakeProvider<?> provider);

  /**
   * Runs {@link #verifyFailureModes(Supplier, FakeProvider)} with a bank that lists a transfer only
   * a day later. A day passes between the lookups of a job.
   *
   * @param <P> the payload type
   * @param <R> the result type
   * @param requests supplies requests that the bank accepts when no fault is injected
   * @param bank the bank that the call and the reconciler use
   * @throws AssertionError listing each bug found, the scenario that revealed it and the fix
   * @throws IllegalStateException if no definition is registered for the contract
   */
  @Provisional
  <P, R> void verifyFailureModes(Supplier<WorkRequest<P, R>> requests, FakeBank bank);

  /**
   * Runs {@link #verifyFailureModes(WorkRequest, FakeProvider)} with the executor's real HTTP
   * client. After your stub of the provider has received a request through the proxy, the proxy
   * loses the response, cuts it off, {@linkplain ProviderProxy#maxDelay delays} it, or replaces it
   * with 408, 500, 502, 503 or 504.
   *
   * <p>The test fails if the client then repeats the request, unless the contract is {@code
   * IDEMPOTENT}, or is {@code PROVIDER_KEYED} and every request of the job has the same {@linkplain
   * ProviderProxy#idempotencyKey key}. The expiry of keys and the parameters of a repeated request
   * are checked only with a {@link FakeProvider}.
   *
   * <p>If the client makes such an allowed retry, the scenario is repeated three times, with the
   * status 429, 409 and 500 as the answer to up to ten retries. The test fails if the executor then
   * reports no effect, because the first request had one.
   *
   * <p>A reconciler's requests are forwarded without faults. The stub must answer them according to
   * the requests that it has received. A proxy cannot tell a search from a charge, so only a {@link
   * FakeProvider} reveals a reconciler that repeats the job's request.
   *
   * @param <P> the payload type
   * @param <R> the result type
   * @param request a request that succeeds when no fault is injected
   * @param proxy the proxy whose URL the executor's client uses
   * @throws AssertionError listing each bug found, the scenario that revealed it and the fix. One
   *     bug can hide another until it is fixed.
   * @throws IllegalStateException if no definition is registered for the contract, or if the stub
   *     does not answer
   */
  <P, R> void verifyFailureModes(WorkRequest<P, R> request, ProviderProxy proxy);

  /**
   * Runs {@link #verifyFailureModes(WorkRequest, ProviderProxy)} with a new request per scenario.
   * Use this if each job needs its own rows in the application's tables.
   *
   * @param <P> the payload type
   * @param <R> the result type
   * @param requests supplies requests that succeed when no fault is injected
   * @param proxy the proxy whose URL the executor's client uses
   * @throws AssertionError listing each bug found, the scenario that revealed it and the fix. One
   *     bug can hide another until it is fixed.
   * @throws IllegalStateException if no definition is registered for the contract, or if the stub
   *     does not answer
   */
  <P, R> void verifyFailureModes(Supplier<WorkRequest<P, R>> requests, ProviderProxy proxy);

  /**
   * Runs {@link #verifyFailureModes(WorkRequest, FakeProvider)} for a job that sends email. Each
   * message that the server takes is an effect. The server also disconnects, refuses a recipient,
   * defers or loses a message, and takes a message without replying. The client's timeouts are not
   * tested.
   *
   * @param <P> the payload type
   * @param <R> the result type
   * @param request a request that succeeds when no fault is injected
   * @param server the server to which the job sends
   * @throws AssertionError listing each bug found, the scenario that revealed it and the fix. One
   *     bug can hide another until it is fixed.
   * @throws IllegalStateException if no definition is registered for the contract
   */
  <P, R> void verifyFailureModes(WorkRequest<P, R> request, FakeMailServer server);

  /**
   * Runs {@link #verifyFailureModes(WorkRequest, FakeMailServer)} with a new request per scenario.
   * Use this if each job needs its own rows in the application's tables.
   *
   * @param <P> the payload type
   * @param <R> the result type
   * @param requests supplies requests that succeed when no fault is injected
   * @param server the server to which the job sends
   * @throws AssertionError listing each bug found, the scenario that revealed it and the fix. One
   *     bug can hide another until it is fixed.
   * @throws IllegalStateException if no definition is registered for the contract
   */
  <P, R> void verifyFailureModes(Supplier<WorkRequest<P, R>> requests, FakeMailServer server);

  /**
   * Tests that the function of {@code authorizeBatch} or {@code authorizeBatchWith} does for a list
   * what it does for one job after another. Pass requests that the function treats differently,
   * such as one that it denies, and enough to exceed a limit. No job is sent. As a side effect,
   * this method deletes all jobs from the queue, and commits the writes of the single calls.
   *
   * <p>It finds the list that a worker would commit, from the requests in their order and in
   * reverse. Each job of such a list must also be allowed alone. A list must lock what single calls
   * lock. The first list must return the same values, and leave the same rows, as single calls in
   * its order. Its values must not change in reverse, unless they depend on the earlier jobs'
   * writes. Timestamps are not compared, nor is anything that differs between two calls with that
   * list, such as generated IDs.
   *
   * @param <P> the payload type
   * @param <R> the result type
   * @param requests requests of one contract, of which at least two can be allowed in one call
   * @throws AssertionError naming the difference and the fix
   * @throws IllegalStateException if no definition with a batch authorization is registered for the
   *     contract
   */
  @Provisional
  <P, R> void verifyBatchAuthorization(List<WorkRequest<P, R>> requests);

  /**
   * Lets authorizations read the given tables without a lock in {@link #verifyFailureModes}. By
   * default, it reports every read in the handoff's transaction that has no locking clause, such as
   * {@code FOR NO KEY UPDATE}. Exempt a table if it cannot revoke a job, or if a lock that the
   * authorization took earlier protects it. Exemptions accumulate, and last as long as this worker.
   *
   * <p>Do not exempt the table of a JPA entity that you lock, because Hibernate can keep its old
   * values or omit the lock. Instead, put the condition in a query that has the lock mode {@code
   * PESSIMISTIC_WRITE}, reads one table and selects only the ID. Such a query needs no exemption.
   *
   * <p>The check does not see reads on another connection, a locking read that finds no row, or
   * that {@code FOR KEY SHARE} is too weak.
   *
   * @param tables unquoted, case-sensitive names, such as {@code billing.currency}. A name without
   *     a schema applies to every schema.
   * @return this worker
   */
  @CanIgnoreReturnValue
  TestWorker allowUnlockedReads(String... tables);

  /**
   * Lets a contract's authorization approve without any lock in {@link #verifyFailureModes}. By
   * default, that fails the test, because the decision may have come from a cache or from another
   * connection. A locking read, a write and an advisory lock each count as a lock. A JPA write
   * counts if the authorization flushes it.
   *
   * <p>A definition that uses {@code alwaysAuthorized()} needs no exemption, but a custom
   * executor's {@code handOff(tx -> true)} does. {@linkplain #allowUnlockedReads Unlocked reads}
   * are still reported. Exemptions accumulate, and last as long as this worker.
   *
   * @param contract a contract whose jobs nothing in your tables can revoke
   * @return this worker
   */
  @CanIgnoreReturnValue
  TestWorker allowUnlockedAuthorization(WorkContract<?, ?> contract);
}

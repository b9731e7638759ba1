package dev.handofffence.internal.worker;

import dev.handofffence.Problem;
import dev.handofffence.internal.jdbc.CallersTransaction;
import dev.handofffence.internal.jdbc.StoreConnection;
import dev.handofffence.internal.jdbc.UnusableStoreException;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.store.StoredWork;
import dev.handofffence.internal.store.WorkReader;
import dev.handofffence.internal.thread.Backoff;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jooq.Configuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs each completion callback in the transaction that deletes its event. Callbacks run on
 * separate threads, so a stuck callback does not block the others.
 */
final class CompletionLoop {

  private static final Logger LOG = LoggerFactory.getLogger(CompletionLoop.class);

  private static final int BATCH = 100;

  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  private final WorkerContext context;
  private final CompletionEvents completions;
  private final StoreConnection dispatcher;
  private final BooleanSupplier mayDeliver;
  private final Backoff polling =
      new Backoff(Duration.ofMillis(100), Duration.ofSeconds(2), new SplittableRandom());
  private final Loop loop =
      new Loop("completions", "Running completion callbacks", this::iterate, this::end);

  /** Running callbacks by job id. */
  private final Map<UUID, Call> calls = new ConcurrentHashMap<>();

  private final int maxCalls;
  private final Executor callbackPool;
  private final long timeout;

  private record Call(FutureTask<Boolean> task, long startedAt) {}

  /** Creates a loop that interrupts callbacks after {@code timeout}. */
  CompletionLoop(
      WorkerContext context, BooleanSupplier mayDeliver, Executor callbackPool, Duration timeout) {
    WorkerConfig config = context.config();
    this.context = context;
    this.completions =
        new CompletionEvents(config.store(), config.contracts().withCompletionHandler());
    this.dispatcher = new StoreConnection(config.dispatcherDataSource());
    this.mayDeliver = mayDeliver;
    this.maxCalls = PoolSize.forCallbacks(config);
    this.callbackPool = callbackPool;
    this.timeout = timeout.toNanos();
  }

  /** Starts the thread if any executor has a completion handler. */
  void start() {
    if (!context.config().contracts().withCompletionHandler().isEmpty()) {
      loop.start();
    }
  }

  Loop loop() {
    return loop;
  }

  Optional<HealthIssue> issue() {
    int hanging = hanging().size();
    return hanging > 0
        ? Optional.of(
            new HealthIssue(Problem.EXECUTORS_STUCK, hanging + " completion callbacks are stuck"))
        : Optional.ofNullable(loop.issue());
  }

  private Map<UUID, Call> hanging() {
    long now = System.nanoTime();
    Map<UUID, Call> hanging = new HashMap<>(calls);
    hanging.values().removeIf(call -> now - call.startedAt < timeout);
    return hanging;
  }

  private long iterate() throws SQLException {
    hanging().forEach(CompletionLoop::interrupt);
    if (!mayDeliver.getAsBoolean()) {
      return SECOND;
    }
    if (deliverBatch() > 0) {
      polling.reset();
      return 0;
    }
    return polling.next();
  }

  /** Delivers events until none is due. Failed events are postponed. */
  void deliverAll() throws SQLException {
    boolean shouldContinue = !context.config().contracts().withCompletionHandler().isEmpty();
    while (shouldContinue && mayDeliver.getAsBoolean()) {
      shouldContinue = deliverBatch() > 0;
    }
  }

  /** Returns the number of events that were delivered or postponed. */
  private int deliverBatch() throws SQLException {
    int done = 0;
    for (CompletionEvent event : find()) {
      if (mayDeliver.getAsBoolean()
          && calls.size() < maxCalls
          && !calls.containsKey(event.workId())
          && deliverAsync(event)) {
        done++;
      }
    }
    return done;
  }

  private List<CompletionEvent> find() throws SQLException {
    List<CompletionEvent> due = dispatcher.inOneRoundTrip(c -> completions.find(c, BATCH));
    if (!due.isEmpty()) {
      dispatcher.inOneRoundTrip(
          c -> {
            context.rows().read(c, due.stream().map(CompletionEvent::contractKey).toList());
            return true;
          });
    }
    dispatcher.close(); // the callback may need the pool's last connection
    return due;
  }

  /** Waits up to one second for the callback, then returns false and leaves it running. */
  private boolean deliverAsync(CompletionEvent event) throws SQLException {
    FutureTask<Boolean> task = new FutureTask<>(() -> deliver(event));
    calls.put(event.workId(), new Call(task, System.nanoTime()));
    try {
      callbackPool.execute(
          () -> {
            try {
              task.run();
            } finally {
              calls.remove(event.workId());
            }
          });
    } catch (Throwable e) { // thread creation failed
      calls.remove(event.workId());
      throw e;
    }
    try {
      return task.get(SECOND, TimeUnit.NANOSECONDS);
    } catch (InterruptedException | TimeoutException e) {
      return false;
    } catch (
        ExecutionException e) { // an infrastructure failure; deliver() handles callback failures
      if (e.getCause() instanceof SQLException failure) {
        throw failure;
      } else if (e.getCause() instanceof RuntimeException failure) {
        throw failure;
      }
      throw (Error) e.getCause();
    }
  }

  private static void interrupt(UUID work, Call call) {
    if (call.task.cancel(true)) {
      LOG.warn("Job {}: interrupting a completion callback that timed out", work);
    }
  }

  /** Returns false if another worker has claimed the event. */
  private boolean deliver(CompletionEvent event) throws SQLException {
    Registration<?, ?> contract =
        context
            .config()
            .contracts()
            .find(Objects.requireNonNull(context.rows().find(event.contractKey())));
    try {
      return deliver(event, Objects.requireNonNull(contract));
    } catch (UnusableStoreException e) {
      throw e;
    } catch (Throwable e) {
      LOG.warn("Job {}: the completion callback failed: {}", event.workId(), Failures.describe(e));
      postpone(event, e.getClass().getSimpleName());
      return true;
    }
  }

  private void postpone(CompletionEvent event, String code) throws SQLException {
    try (StoreConnection runtime = new StoreConnection(context.config().runtimeDataSource())) {
      runtime.inOneRoundTrip(
          c -> {
            completions.postpone(c, event, code);
            return true;
          });
    }
  }

  private <P, R> boolean deliver(CompletionEvent event, Registration<P, R> contract) {
    return context
        .config()
        .queue()
        .transactions()
        .inNewTransaction(
            tx -> {
              CompletionEvents.Claimed claimed = claim(tx, event);
              if (claimed.work().isPresent()) {
                StoredWork<P, R> work =
                    WorkReader.read(contract.definition(), claimed.work().get());
                if (work.state().isTerminal()) { // otherwise an operator has retried the job
                  Objects.requireNonNull(contract.completionHandler()).onCompletion(tx.dsl(), work);
                }
              }
              return claimed.isClaimed();
            });
  }

  private CompletionEvents.Claimed claim(Configuration transaction, CompletionEvent event)
      throws SQLException {
    return CallersTransaction.use(transaction, connection -> completions.claim(connection, event));
  }

  void end() {
    dispatcher.close();
  }
}

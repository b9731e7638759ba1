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
 * Tells applications which of their Work has ended: each end in one transaction with the removal of
 * its notice. A listener that does not return keeps its own thread, and the other ends are told all
 * the same.
 */
final class CompletionLoop {

  private static final Logger LOG = LoggerFactory.getLogger(CompletionLoop.class);

  private static final int BATCH = 100;

  private static final int MOST_CALLS = 3;

  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  private final WorkerContext parts;
  private final CompletionEvents notices;
  private final StoreConnection dispatcher;
  private final BooleanSupplier mayTell;
  private final Backoff polling =
      new Backoff(Duration.ofMillis(100), Duration.ofSeconds(2), new SplittableRandom());
  private final Loop loop = new Loop("notices", "Telling of ends", this::step, this::end);

  /** Listeners that have not returned, by Work. */
  private final Map<UUID, Call> calls = new ConcurrentHashMap<>();

  private final int mostCalls;
  private final Executor listeners;
  private final long patience;

  private record Call(FutureTask<Boolean> task, long startedAt) {}

  /**
   * Starts nothing yet.
   *
   * @param mayTell whether the worker may do anything now
   * @param listeners where listeners run
   * @param patience when a listener that has not returned is interrupted
   */
  CompletionLoop(
      WorkerContext parts, BooleanSupplier mayTell, Executor listeners, Duration patience) {
    WorkerConfig options = parts.options();
    this.parts = parts;
    this.notices = new CompletionEvents(options.store(), options.contracts().told());
    this.dispatcher = new StoreConnection(options.dispatcherDataSource());
    this.mayTell = mayTell;
    this.mostCalls = PoolSize.forListeners(options, MOST_CALLS);
    this.listeners = listeners;
    this.patience = patience.toNanos();
  }

  /** Starts the thread, where a contract tells its end. */
  void start() {
    if (!parts.options().contracts().told().isEmpty()) {
      loop.start();
    }
  }

  Loop loop() {
    return loop;
  }

  /** Returns why ends are not told. */
  Optional<HealthIssue> trouble() {
    int hanging = hanging().size();
    return hanging > 0
        ? Optional.of(
            new HealthIssue(Problem.EXECUTORS_STUCK, hanging + " listeners do not return"))
        : Optional.ofNullable(loop.issue());
  }

  private Map<UUID, Call> hanging() {
    long now = System.nanoTime();
    Map<UUID, Call> hanging = new HashMap<>(calls);
    hanging.values().removeIf(call -> now - call.startedAt < patience);
    return hanging;
  }

  private long step() throws SQLException {
    hanging().forEach(CompletionLoop::interrupt);
    if (!mayTell.getAsBoolean()) {
      return SECOND;
    }
    if (tellAll() > 0) {
      polling.reset();
      return 0;
    }
    return polling.next();
  }

  /** Tells all that is due, where a contract tells its end; what fails is due later. */
  void tellRest() throws SQLException {
    boolean goesOn = !parts.options().contracts().told().isEmpty();
    while (goesOn && mayTell.getAsBoolean()) {
      goesOn = tellAll() > 0;
    }
  }

  /** Tells what is due now; returns how many notices are dealt with. */
  private int tellAll() throws SQLException {
    int done = 0;
    for (CompletionEvent notice : find()) {
      if (mayTell.getAsBoolean()
          && calls.size() < mostCalls
          && !calls.containsKey(notice.workId())
          && tellAside(notice)) {
        done++;
      }
    }
    return done;
  }

  private List<CompletionEvent> find() throws SQLException {
    List<CompletionEvent> due = dispatcher.inOneRoundTrip(c -> notices.find(c, BATCH));
    if (!due.isEmpty()) {
      dispatcher.inOneRoundTrip(
          c -> {
            parts.rows().read(c, due.stream().map(CompletionEvent::contractKey).toList());
            return true;
          });
    }
    dispatcher.close(); // the application's transaction may need the last one of the pool
    return due;
  }

  /** Returns false as well when the listener takes longer than a second: others go on then. */
  private boolean tellAside(CompletionEvent notice) throws SQLException {
    FutureTask<Boolean> task = new FutureTask<>(() -> tell(notice));
    calls.put(notice.workId(), new Call(task, System.nanoTime()));
    try {
      listeners.execute(
          () -> {
            try {
              task.run();
            } finally {
              calls.remove(notice.workId());
            }
          });
    } catch (Throwable e) { // no thread could be started
      calls.remove(notice.workId());
      throw e;
    }
    try {
      return task.get(SECOND, TimeUnit.NANOSECONDS);
    } catch (InterruptedException | TimeoutException e) {
      return false;
    } catch (ExecutionException e) { // not the listener's: that has put its notice off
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
      LOG.warn("Work {}: the listener of its end does not return; it is interrupted", work);
    }
  }

  /** Returns false when another worker is telling of the Work. */
  private boolean tell(CompletionEvent notice) throws SQLException {
    Registration<?, ?> contract =
        parts
            .options()
            .contracts()
            .find(Objects.requireNonNull(parts.rows().find(notice.contractKey())));
    try {
      return tell(notice, Objects.requireNonNull(contract));
    } catch (UnusableStoreException e) {
      throw e;
    } catch (Throwable e) { // of the application
      LOG.warn(
          "Work {}: its application could not be told of its end: {}",
          notice.workId(),
          Failures.describe(e));
      putOff(notice, e.getClass().getSimpleName());
      return true;
    }
  }

  private void putOff(CompletionEvent notice, String code) throws SQLException {
    try (StoreConnection runtime = new StoreConnection(parts.options().runtimeDataSource())) {
      runtime.inOneRoundTrip(
          c -> {
            notices.postpone(c, notice, code);
            return true;
          });
    }
  }

  private <P, R> boolean tell(CompletionEvent notice, Registration<P, R> contract) {
    return parts
        .options()
        .queue()
        .transactions()
        .inNewTransaction(
            tx -> {
              CompletionEvents.Claimed taken = take(tx, notice);
              if (taken.work().isPresent()) {
                StoredWork<P, R> work = WorkReader.read(contract.definition(), taken.work().get());
                if (work.state().isTerminal()) { // else a person lets it run again
                  Objects.requireNonNull(contract.listener()).onCompletion(tx.dsl(), work);
                }
              }
              return taken.isClaimed();
            });
  }

  private CompletionEvents.Claimed take(Configuration transaction, CompletionEvent notice)
      throws SQLException {
    return CallersTransaction.use(transaction, connection -> notices.claim(connection, notice));
  }

  void end() {
    dispatcher.close();
  }
}

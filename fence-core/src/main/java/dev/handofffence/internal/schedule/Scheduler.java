package dev.handofffence.internal.schedule;

import static dev.handofffence.generated.Tables.SCHEDULE;
import static dev.handofffence.generated.Tables.SCHEDULE_QUEUE;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.internal.enqueue.NewWork;
import dev.handofffence.internal.enqueue.QueueContext;
import dev.handofffence.internal.enqueue.ScopeWrite;
import dev.handofffence.internal.jdbc.SqlFunction;
import dev.handofffence.internal.jdbc.StoreConnection;
import dev.handofffence.internal.jdbc.UnusableStoreException;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.validation.Arguments;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/**
 * Stores the schedules that are declared in a worker's configuration, and fires due schedules by
 * enqueueing their jobs. Every worker has its own scheduler. Row locks keep two workers from firing
 * the same run. Thread-safe.
 */
public final class Scheduler {
  /**
   * How far ahead a poll looks for the next due schedule. It is also the interval at which {@link
   * #declare(StoreConnection)} restores lost declarations.
   */
  static final Duration LOOKAHEAD = Duration.ofMinutes(1);

  /**
   * The delay before the next poll if a schedule cannot be fired now, for example because another
   * worker has locked it.
   */
  private static final Duration RETRY_DELAY = Duration.ofMillis(250);

  private final QueueContext context;
  private final Map<String, WorkContract<?, ?>> contracts = new HashMap<>();
  private final Map<String, Declaration> declarations = new LinkedHashMap<>();

  /** When each declaration was first stored, by schedule name. */
  private final Map<String, Instant> savedAt = new ConcurrentHashMap<>();

  private long nextDeclarationAt = System.nanoTime();

  private record Declaration(Schedule schedule, NewWork template) {}

  /** Creates a scheduler and validates the declared schedules. Does not access the database. */
  public Scheduler(
      QueueContext context, List<WorkContract<?, ?>> registered, Collection<Schedule> declared) {
    this.context = context;
    registered.forEach(contract -> contracts.put(contract.name(), contract));
    declared.forEach(each -> declarations.put(each.name(), new Declaration(each, encode(each))));
  }

  public boolean hasDeclarations() {
    return !declarations.isEmpty();
  }

  private NewWork encode(Schedule schedule) {
    WorkContract<?, ?> required = schedule.template().contract();
    WorkContract<?, ?> registered = contracts.get(required.name());
    if (registered == null || !registered.versions().contains(required.version())) {
      throw Arguments.invalid(
          "schedule %s needs an executor for %s; register one with this worker"
              .formatted(schedule.name(), required));
    }
    return context.enqueuer().encode(QueueContext.DEFAULT_SCOPE, schedule.template());
  }

  /**
   * Stores the declared schedules on the first call. Later calls store a declaration again if the
   * database has lost it, for example in a failover.
   */
  public synchronized void declare(StoreConnection runtime) throws SQLException {
    if (nextDeclarationAt - System.nanoTime() <= 0) {
      for (String name : declarations.keySet()) {
        declare(runtime, name);
      }
      nextDeclarationAt = System.nanoTime() + LOOKAHEAD.toNanos();
    }
  }

  private void declare(StoreConnection runtime, String name) throws SQLException {
    long scopeKey = ScopeKey.of(QueueContext.DEFAULT_SCOPE);
    try {
      ScheduleWriter.Saved saved = write(runtime, scopeKey, tx -> save(tx, name));
      savedAt.put(name, saved.at());
      saved.jobs().forEach(context.listener()::notifyEnqueued);
    } catch (UnusableStoreException e) {
      // Declared schedules belong to the default scope. If that scope is disabled, the schedules
      // of other scopes must still be fired.
      if (e.problem() != Problem.SCOPE_DISABLED) {
        throw e;
      }
    }
  }

  private ScheduleWriter.Saved save(Connection transaction, String name) throws SQLException {
    Declaration declaration = Objects.requireNonNull(declarations.get(name));
    ScheduleWriter writer = new ScheduleWriter(context, transaction, contracts);
    Instant firstSavedAt = savedAt.get(name);
    return firstSavedAt == null
        ? writer.save(declaration.schedule, declaration.template, /* declared= */ true)
        : writer.redeclare(declaration.schedule, declaration.template, firstSavedAt);
  }

  /**
   * Fires a batch of due schedules. Returns how long to wait before calling again, which is zero if
   * a schedule was fired.
   */
  public Duration fireDue(
      StoreConnection dispatcher, StoreConnection runtime, BooleanSupplier shouldContinue)
      throws SQLException {
    if (!shouldContinue.getAsBoolean()) {
      return RETRY_DELAY;
    }
    Binds filter = FiringSql.filter(contracts.values(), declarations.keySet());
    List<Duration> delays = new ArrayList<>(List.of(LOOKAHEAD));
    for (Row row : dispatcher.borrow(connection -> FiringSql.poll(connection, filter))) {
      double seconds = row.get(FiringSql.SECONDS_UNTIL_DUE);
      if (seconds > 0) {
        delays.add(Duration.ofMillis((long) Math.ceil(seconds * 1_000)));
      } else if (shouldContinue.getAsBoolean()) {
        delays.add(
            fireOne(runtime, row.get(SCHEDULE_QUEUE.SCOPE_KEY), filter)
                ? Duration.ZERO
                : RETRY_DELAY);
      }
    }
    return Collections.min(delays);
  }

  private boolean fireOne(StoreConnection runtime, long scopeKey, Binds filter)
      throws SQLException {
    List<NewWork> jobs = new ArrayList<>();
    boolean found =
        write(
            runtime,
            scopeKey,
            transaction -> {
              Optional<Row> due = FiringSql.lockDue(transaction, scopeKey, filter);
              if (due.isPresent()) {
                jobs.addAll(fire(transaction, due.get()));
              }
              return due.isPresent();
            });
    jobs.forEach(context.listener()::notifyEnqueued);
    return found;
  }

  /**
   * Fires a locked schedule. If its definition is older than this worker's declaration, the
   * database has lost the declaration. The declaration is then stored instead, and the schedule is
   * fired in a later call if it is still due.
   */
  private List<NewWork> fire(Connection transaction, Row schedule) throws SQLException {
    String name = schedule.get(SCHEDULE.NAME);
    if (schedule.get(SCHEDULE.DECLARED)
        && schedule.get(SCHEDULE.SAVED_AT).isBefore(savedAt.getOrDefault(name, Instant.MIN))) {
      return save(transaction, name).jobs();
    }
    WorkContract<?, ?> contract =
        Objects.requireNonNull(contracts.get(schedule.get(SCHEDULE.CONTRACT_NAME)));
    return new Firing(context, transaction, schedule, contract, null).run();
  }

  private <T> T write(StoreConnection runtime, long scopeKey, SqlFunction<T> change)
      throws SQLException {
    try {
      return runtime.execute(new ScopeWrite<>(context.store(), scopeKey, change)::inNewTransaction);
    } catch (FenceException e) {
      throw new UnusableStoreException(e.problem(), "schedules cannot be written");
    }
  }
}

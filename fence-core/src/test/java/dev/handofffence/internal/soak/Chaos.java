package dev.handofffence.internal.soak;

import static dev.handofffence.fixture.OperatorCommands.jobFilter;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresServer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Injects faults and operator commands into the soak test ({@link WorkSoak}), one at a time. The
 * random seed determines their order.
 */
final class Chaos {

  private static final int WORKERS = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /**
   * The harmless reasons why disabling a scope can fail: the scope is locked or does not exist yet.
   */
  private static final Set<Problem> EXPECTED_REFUSALS =
      Set.of(Problem.COMMAND_IN_PROGRESS, Problem.SCOPE_NOT_FOUND);

  private final SoakContext context;
  private final PostgresServer server;
  private final Fleet fleet;
  private final Operators operators;
  private final Random random;
  private final Map<FaultType, LongSummaryStatistics> injected = new EnumMap<>(FaultType.class);
  private @Nullable Instant backedUpAt;

  Chaos(SoakContext context, PostgresServer server, Fleet fleet, long seed) {
    this.context = context;
    this.server = server;
    this.fleet = fleet;
    this.operators = new Operators(context, fleet);
    this.random = new Random(seed);
  }

  /**
   * The fault types. Faults are injected in shuffled rounds, in which each type occurs as often as
   * its constructor argument says.
   */
  private enum FaultType {
    CANCEL(14),
    KILL_WORKER(4),
    PAUSE_WORKER(4),
    RESET_CONNECTION(6),
    STALL_CONNECTION(4),
    RESOLVE(3),
    RETRY_FAILED(2),
    DEPLOY(1),
    CRASH_SERVER(1),
    RESTART_SERVER(1),
    DISABLE_SCOPE(1),
    ROTATE_EPOCH(1),
    BACK_UP(1),
    RESTORE(1);

    final int times;

    FaultType(int times) {
      this.times = times;
    }
  }

  /**
   * Injects faults for at least the given duration. It finishes the last round, so that even a
   * short run on a slow machine has every type of fault.
   *
   * @param check runs before each fault, and throws if part of the test has failed unexpectedly
   * @return the count and duration of each fault type
   */
  String run(Duration duration, Runnable check) {
    startWorkers();
    long endsAt = System.nanoTime() + duration.toNanos();
    do {
      for (FaultType fault : round()) {
        Retries.pause(100 + random.nextInt(500));
        awaitWorkers(check);
        injectAndMeasure(fault);
      }
    } while (System.nanoTime() - endsAt < 0);
    return injected.entrySet().stream()
        .map(e -> "%s %s".formatted(e.getKey(), format(e.getValue())))
        .collect(Collectors.joining(", "));
  }

  /** Waits for all workers but one. On a slow machine, most would be killed before they work. */
  private void awaitWorkers(Runnable check) {
    do {
      Retries.pause(20);
      fleet.resumeDue();
      check.run();
    } while (fleet.starting() > 1);
  }

  private void startWorkers() {
    fleet.start(context.store(), context.deployment(), WORKERS - fleet.size());
  }

  private void injectAndMeasure(FaultType fault) {
    long startedAt = System.nanoTime();
    inject(fault);
    injected
        .computeIfAbsent(fault, any -> new LongSummaryStatistics())
        .accept(Duration.ofNanos(System.nanoTime() - startedAt).toMillis());
  }

  private static String format(LongSummaryStatistics millis) {
    return "%d (%.0f ms, at most %d)"
        .formatted(millis.getCount(), millis.getAverage(), millis.getMax());
  }

  private List<FaultType> round() {
    List<FaultType> round = new ArrayList<>();
    for (FaultType fault : FaultType.values()) {
      round.addAll(Collections.nCopies(fault.times, fault));
    }
    Collections.shuffle(round, random);
    return round;
  }

  private void inject(FaultType fault) {
    switch (fault) {
      case CANCEL -> cancel();
      case KILL_WORKER -> {
        fleet.killRandomWorker();
        startWorkers();
      }
      case PAUSE_WORKER -> fleet.pauseRandomWorker(300 + random.nextInt(3_000));
      case RESET_CONNECTION -> fleet.resetRandomConnection();
      case STALL_CONNECTION -> fleet.stallRandomConnection(300 + random.nextInt(6_000));
      case RESOLVE -> operators.resolveAll();
      case RETRY_FAILED -> operators.retryFailed(context.randomScope(random));
      case DEPLOY -> {
        context.deploy();
        fleet.killOldest(); // the other workers keep running the previous version
        startWorkers();
      }
      case CRASH_SERVER -> server.restart();
      case RESTART_SERVER -> server.restartGracefully();
      case DISABLE_SCOPE -> disableScope();
      case ROTATE_EPOCH -> rotateEpoch();
      case BACK_UP -> backUp();
      case RESTORE -> restore(backedUpAt == null ? backUp() : backedUpAt);
    }
  }

  /** Cancels one of the 60 most recent jobs, which are likely to be unfinished. */
  private void cancel() {
    int count = context.enqueuedJobs.size();
    if (count > 0) {
      SoakContext.EnqueuedJob job =
          context.enqueuedJobs.get(count - 1 - random.nextInt(Math.min(count, 60)));
      AuditInfo audit = AuditInfo.reason("soak test").actor("chaos").commandId("chaos-" + newId());
      Retries.retry(() -> context.cancel(jobFilter(job.scope(), job.work()), audit));
    }
  }

  /**
   * Disables a random scope and adds a new one. The command can time out, because a worker process
   * that the test has frozen during a handoff still holds the scope lock.
   */
  private void disableScope() {
    String scope = context.randomScope(random);
    try {
      Retries.retry(() -> {
        context.disable(scope, TIMEOUT);
        return true;
      });
      context.scopes.remove(scope);
      context.addScope();
    } catch (FenceException e) {
      if (!EXPECTED_REFUSALS.contains(e.problem())) {
        throw e;
      }
    }
  }

  /** Rotates the epoch and replaces the workers. The old ones keep running for a short time. */
  private void rotateEpoch() {
    if (rotate("soak test")) {
      int outdated = fleet.size();
      fleet.start(context.store(), context.deployment(), WORKERS);
      operators.resolveAll();
      for (int i = 0; i < outdated; i++) {
        fleet.killOldest();
      }
    }
  }

  private Instant backUp() {
    Instant now = Instant.now();
    server.backUp();
    backedUpAt = now;
    return now;
  }

  /** Restores the backup and rotates the epoch. No worker runs between these two steps. */
  private void restore(Instant backupTime) {
    fleet.close();
    server.restore();
    context.observations.restored(backupTime);
    while (!rotate("restored")) {
      Retries.pause(100);
    }
    startWorkers();
    operators.resolveAll();
  }

  /** Rotates the epoch and resumes all jobs. Returns false if the wait for the lock times out. */
  private boolean rotate(String reason) {
    WorkStore store = context.workStore();
    UUID active = Retries.retry(store::epoch).orElseThrow();
    try {
      // A call whose response was lost may have rotated the epoch, so check before retrying.
      UUID next =
          Retries.retry(() ->
              store
                  .epoch()
                  .filter(epoch -> !epoch.equals(active))
                  .orElseGet(() ->
                      store.forceEpochRotation(AuditInfo.reason(reason).actor("chaos"), TIMEOUT)));
      context.enterEpoch(new StoreIdentity(Retries.retry(store::storeId), next));
      AuditInfo audit = AuditInfo.reason(reason).actor("chaos");
      Retries.retry(() -> context.operator().flow().resume(FlowTarget.all(), audit));
      return true;
    } catch (FenceException e) {
      if (e.problem() != Problem.STORE_BUSY) {
        throw e;
      }
      return false;
    }
  }

  private UUID newId() {
    return new UUID(random.nextLong(), random.nextLong());
  }
}

package dev.handofffence.soak;

import static dev.handofffence.fixture.OneDecision.about;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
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

/** Everything that can go wrong, one after the other, as the seed says. */
final class Chaos {

  private static final int WORKERS = 3;
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  /** The scope is in use, or was not used yet; nothing was changed. */
  private static final Set<Problem> NOT_NOW =
      Set.of(Problem.COMMAND_IN_PROGRESS, Problem.SCOPE_NOT_FOUND);

  private final Stage stage;
  private final PostgresServer server;
  private final Fleet fleet;
  private final Operators desk;
  private final Random random;
  private final Map<Blow, LongSummaryStatistics> struck = new EnumMap<>(Blow.class);
  private @Nullable Instant backedUpAt;

  Chaos(Stage stage, PostgresServer server, Fleet fleet, long seed) {
    this.stage = stage;
    this.server = server;
    this.fleet = fleet;
    this.desk = new Operators(stage, fleet);
    this.random = new Random(seed);
  }

  /** What can happen, and how often in one round. */
  private enum Blow {
    CANCEL(14),
    KILL_WORKER(4),
    PAUSE_WORKER(4),
    CUT_CONNECTION(6),
    SILENCE_CONNECTION(4),
    DECIDE(3),
    RETRY_FAILED(2),
    DEPLOY(1),
    CRASH_SERVER(1),
    RESTART_SERVER(1),
    DISABLE_SCOPE(1),
    ROTATE_EPOCH(1),
    BACK_UP(1),
    RESTORE(1);

    final int times;

    Blow(int times) {
      this.times = times;
    }
  }

  /**
   * Goes on until the time is up.
   *
   * @param check throws when something is wrong that no blow explains
   * @return how often what happened, and how long it took
   */
  String run(Duration time, Runnable check) {
    startWorkers();
    fleet.awaitStart();
    long endsAt = System.nanoTime() + time.toNanos();
    while (System.nanoTime() - endsAt < 0) {
      for (Blow blow : round()) {
        if (System.nanoTime() - endsAt < 0) {
          fleet.resumeDue();
          check.run();
          strikeMeasured(blow);
          Retries.pause(100 + random.nextInt(500));
        }
      }
    }
    return struck.entrySet().stream()
        .map(e -> "%s %s".formatted(e.getKey(), text(e.getValue())))
        .collect(Collectors.joining(", "));
  }

  private void startWorkers() {
    fleet.start(stage.store(), stage.deployment(), WORKERS - fleet.size());
  }

  private void strikeMeasured(Blow blow) {
    long from = System.nanoTime();
    strike(blow);
    struck
        .computeIfAbsent(blow, any -> new LongSummaryStatistics())
        .accept(Duration.ofNanos(System.nanoTime() - from).toMillis());
  }

  private static String text(LongSummaryStatistics millis) {
    return "%d (%.0f ms, at most %d)"
        .formatted(millis.getCount(), millis.getAverage(), millis.getMax());
  }

  private List<Blow> round() {
    List<Blow> round = new ArrayList<>();
    for (Blow blow : Blow.values()) {
      round.addAll(Collections.nCopies(blow.times, blow));
    }
    Collections.shuffle(round, random);
    return round;
  }

  private void strike(Blow blow) {
    switch (blow) {
      case CANCEL -> cancel();
      case KILL_WORKER -> {
        fleet.killOne();
        startWorkers();
      }
      case PAUSE_WORKER -> fleet.pauseOne(300 + random.nextInt(3_000));
      case CUT_CONNECTION -> fleet.cutOne();
      case SILENCE_CONNECTION -> fleet.silenceOne(300 + random.nextInt(6_000));
      case DECIDE -> desk.decideAll();
      case RETRY_FAILED -> desk.retryFailed(stage.anyScope(random));
      case DEPLOY -> {
        stage.deploy();
        fleet.killOldest(); // the others run the earlier release for a while
        startWorkers();
      }
      case CRASH_SERVER -> server.restart();
      case RESTART_SERVER -> server.restartInOrder();
      case DISABLE_SCOPE -> disableScope();
      case ROTATE_EPOCH -> rotateEpoch();
      case BACK_UP -> backUp();
      case RESTORE -> restore(backedUpAt == null ? backUp() : backedUpAt);
    }
  }

  /** Mostly one of the newest, which have not ended yet. */
  private void cancel() {
    int count = stage.accepted.size();
    if (count > 0) {
      Stage.Accepted chosen = stage.accepted.get(count - 1 - random.nextInt(Math.min(count, 60)));
      AuditInfo unwanted =
          AuditInfo.reason("unwanted").actor("turmoil").commandId("turmoil-" + newId());
      Retries.ask(() -> stage.cancel(about(chosen.scope(), chosen.work()), unwanted));
    }
  }

  /** A worker that is paused in a handoff is in the way until the server ends its transaction. */
  private void disableScope() {
    String scope = stage.anyScope(random);
    try {
      Retries.ask(
          () -> {
            stage.disable(scope, PATIENCE);
            return true;
          });
      stage.scopes.remove(scope);
      stage.openScope();
    } catch (FenceException e) {
      if (!NOT_NOW.contains(e.problem())) {
        throw e;
      }
    }
  }

  /** The workers of the old epoch stay until others have taken over, and may do nothing. */
  private void rotateEpoch() {
    if (rotate("for fun")) {
      int outdated = fleet.size();
      fleet.start(stage.store(), stage.deployment(), WORKERS);
      desk.decideAll();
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

  /** No worker runs until the epoch tells the restored store from the one before. */
  private void restore(Instant stateOf) {
    fleet.close();
    server.restore();
    stage.book.restored(stateOf);
    while (!rotate("restored")) {
      Retries.pause(100);
    }
    startWorkers();
    desk.decideAll();
  }

  /** Returns false when a transaction was in the way for too long. */
  private boolean rotate(String reason) {
    WorkStore store = stage.administration();
    UUID active = Retries.ask(store::epoch).orElseThrow();
    try {
      // After a lost response, the previous attempt may already have rotated the epoch.
      UUID next =
          Retries.ask(
              () ->
                  store
                      .epoch()
                      .filter(epoch -> !epoch.equals(active))
                      .orElseGet(() -> store.rotateEpoch("turmoil", reason, PATIENCE)));
      stage.enterEpoch(new StoreIdentity(Retries.ask(store::storeId), next));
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

package dev.handofffence.soak;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.testing.PostgresServer;
import dev.handofffence.testing.history.HistoryChecker;
import dev.handofffence.testing.history.Violation;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Work under turmoil: workers are killed, paused and cut off, the server crashes and is restored,
 * Work is canceled, scopes are disabled, epochs are rotated, releases are rolled out. In the end
 * the history is checked.
 *
 * <p>No part of the usual build: {@code mvn -Psoak -pl fence-core -am -Dsoak.minutes=10}; {@code
 * -Dsoak.seed} repeats the decisions of an earlier run, though not its timing.
 */
@Timeout(value = 1, unit = TimeUnit.DAYS) // as long as soak.minutes says
class WorkSoak {

  private static final Duration DRAIN = Duration.ofMinutes(30);

  private final Duration time =
      Duration.ofMillis(
          (long) (Double.parseDouble(System.getProperty("soak.minutes", "10")) * 60_000));
  private final long seed =
      Long.parseLong(
          System.getProperty("soak.seed", Long.toString(new Random().nextInt(1_000_000))));

  @Test
  void history_isSoundAfterTurmoil() throws Exception {
    report("seed " + seed + ", " + time + "; repeat with -Dsoak.seed=" + seed);
    try (PostgresServer server = PostgresServer.startDurable();
        DurableDatabase database = DurableDatabase.create(server)) {
      try (Stage stage = new Stage(database);
          Fleet fleet = new Fleet(stage, server, seed)) {
        Traffic traffic = new Traffic(stage, seed);
        Background<Integer> commands = Background.start(traffic::run);
        Chaos turmoil = new Chaos(stage, server, fleet, seed);
        report("struck: " + turmoil.run(time, () -> check(fleet, commands)));
        traffic.stop();
        report("commands of acceptance: " + commands.result());
        settle(stage, fleet);
        stage.book.atRest();
        report("Works: " + summary(database) + ", effects " + stage.provider.effects());
        report("History: " + events(database));
        List<Violation> violations = HistoryChecker.check(database.superuser(), stage.book);
        assertThat(violations.stream().collect(groupingBy(Violation::rule, counting())))
            .as("seed %d, such as %s", seed, violations.stream().findFirst().orElse(null))
            .isEmpty();
      }
    }
  }

  private static void check(Fleet fleet, Background<?> commands) {
    fleet.check();
    if (commands.isDone()) {
      throw new AssertionError("Acceptance has ended", failureOf(commands));
    }
  }

  private static Throwable failureOf(Background<?> ended) {
    try {
      return new IllegalStateException("with " + ended.result());
    } catch (Exception | AssertionError e) {
      return e;
    }
  }

  /**
   * Brings to its end what is left. Workers run as long as there is something to run; when they are
   * dead, nothing can be sent any more, and the operators can decide about everything.
   */
  private static void settle(Stage stage, Fleet fleet) {
    Operators desk = new Operators(stage, fleet);
    long giveUpAt = System.nanoTime() + DRAIN.toNanos();
    while (count(stage.database, "true") > 0 && System.nanoTime() - giveUpAt < 0) {
      fleet.close();
      Retries.pause(500); // the provider may not have read yet what the dead have sent
      desk.decideAll();
      fleet.start(stage.store(), stage.deployment(), 2);
      while (count(stage.database, "state <> 'suspended'") > 0
          && System.nanoTime() - giveUpAt < 0) {
        fleet.check();
        Retries.pause(200);
      }
    }
    if (count(stage.database, "true") > 0) {
      report("Workers say: " + String.join("\n", fleet.output()));
    }
  }

  /** Works that have not ended, and ends that were not told. */
  private static int count(DurableDatabase database, String condition) {
    return Integer.parseInt(
        database.queryValue(
            "SELECT (SELECT count(*) FROM durable.dispatch WHERE "
                + condition
                + ") + (SELECT count(*) FROM durable.completion_event)"));
  }

  private static String summary(DurableDatabase database) {
    return database.queryValue(
        """
        SELECT string_agg(format('%s %s', kind, works), ', ' ORDER BY kind)
        FROM (SELECT concat_ws('/', state, reason) AS kind, count(*) AS works
              FROM durable.work_state GROUP BY 1
              UNION ALL SELECT 'claims', count(*) FROM durable.permit
              UNION ALL SELECT 'handoffs', count(*) FROM app.handoff
              UNION ALL SELECT 'told', count(*) FROM app.told) s
        """);
  }

  private static String events(DurableDatabase database) {
    return database.queryValue(
        """
        SELECT string_agg(format('%s %s', kind, entries), ', ' ORDER BY entries DESC, kind)
        FROM (SELECT concat_ws(':', event, code) AS kind, count(*) AS entries
              FROM durable.work_history GROUP BY 1) s
        """);
  }

  static void report(String line) {
    System.out.printf("[soak %tT] %s%n", LocalTime.now(ZoneId.systemDefault()), line);
  }
}

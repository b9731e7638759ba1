package dev.handofffence.test.soak;

import dev.handofffence.testing.Seed;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Runs random histories in {@linkplain Round rounds}, each on a new PostgreSQL server. A seed fixes
 * a round's plan and each order's faults, but not the interleaving of threads. A failure therefore
 * prints the histories that led to it.
 *
 * <p>This record is public because {@link Mutation} instantiates it through another class loader.
 *
 * @param histories the minimum number of orders
 * @param schemaChanges statements to run after the schema has been deployed
 */
public record Simulation(long seed, int histories, List<String> schemaChanges) implements Runnable {

  static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** The oracle lists all jobs of a scope at once, and a list holds 1,000. */
  private static final int ROUND_SIZE = 1_000;

  /** A smaller round has no customer to give an ordering key to. */
  private static final int MIN_HISTORIES = 20;

  public Simulation {
    if (histories < MIN_HISTORIES) {
      throw new IllegalArgumentException(
          "A simulation needs at least " + MIN_HISTORIES + " histories, not " + histories);
    }
  }

  Simulation(long seed, int histories) {
    this(seed, histories, List.of());
  }

  @Override
  public void run() {
    Map<String, Long> totals = new TreeMap<>();
    try {
      for (int round = 0; round * ROUND_SIZE < histories; round++) {
        report("round with " + Seed.setting(seed + round));
        try (Database database = new Database(schemaChanges)) {
          new Round(new Shop(database, seed + round, totals), Math.min(histories, ROUND_SIZE))
              .run();
        }
      }
    } finally {
      totals.forEach((name, total) -> report(name + ": " + total));
    }
  }

  static void report(String line) {
    System.out.printf("[soak %tT] %s%n", LocalTime.now(ZoneId.systemDefault()), line);
  }
}

package dev.handofffence.test.soak;

import dev.handofffence.store.WorkStore;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/**
 * Runs the soak test on a new database. The test consists of iterations called {@linkplain Round
 * rounds}. It runs at least one round, and starts more until the given duration has passed.
 *
 * <p>This record is public because {@link Mutation} instantiates it through another class loader.
 */
public record Simulation(long seed, Duration duration) implements Runnable {

  static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** The pause between rounds, which leaves CPU time for other processes on the machine. */
  private static final Duration PAUSE = Duration.ofSeconds(2);

  static long configuredSeed() {
    return Long.getLong("soak.seed", new Random().nextInt(1_000_000));
  }

  @Override
  public void run() {
    run(List.of());
  }

  void run(List<String> schemaChanges) {
    Map<String, Long> totals = new TreeMap<>();
    try (Database database = new Database()) {
      WorkStore.of(database.pool).deploy();
      schemaChanges.forEach(DSL.using(database.pool, SQLDialect.POSTGRES)::execute);
      long start = System.nanoTime();
      long roundSeed = seed;
      do {
        report("round with -Dsoak.seed=" + roundSeed);
        Shop shop = new Shop(database, new SplittableRandom(roundSeed++).nextLong(), totals);
        new Round(shop).run();
        shop.count("rounds", 1);
        shop.count("simulated days", shop.now.toDays());
        database.deleteJobs();
        database.advanceTime(Duration.ofDays(1)); // ends any failover's replay period

        LockSupport.parkNanos(PAUSE.toNanos());
      } while (System.nanoTime() - start < duration.toNanos());
    }
    totals.forEach((name, total) -> report(name + ": " + total));
  }

  static void report(String line) {
    System.out.printf("[soak %tT] %s%n", LocalTime.now(ZoneId.systemDefault()), line);
  }
}

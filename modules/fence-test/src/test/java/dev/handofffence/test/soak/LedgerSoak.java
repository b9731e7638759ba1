package dev.handofffence.test.soak;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A long-running randomized test that charges orders and compares the store with the provider's
 * ledger. It injects failovers, workers that die and restart, expired idempotency keys, late
 * outcomes, declines, foreign and reordered webhooks, changing declarations, cancellations and
 * random operator commands.
 *
 * <p>Run it with {@code mvn -Psoak -pl modules/fence-test -am -Dtest=LedgerSoak -Dsoak.minutes=15}.
 * Each iteration ({@link Round}) prints its random seed. To repeat a round's random choices, pass
 * that seed as {@code -Dsoak.seed}.
 */
@Timeout(value = 1, unit = TimeUnit.DAYS) // soak.minutes sets the duration
class LedgerSoak {

  @Test
  void store_matchesTheProviderLedger_exceptInDocumentedCases() {
    double minutes = Double.parseDouble(System.getProperty("soak.minutes", "15"));
    new Simulation(Simulation.configuredSeed(), Duration.ofSeconds((long) (minutes * 60))).run();
  }
}

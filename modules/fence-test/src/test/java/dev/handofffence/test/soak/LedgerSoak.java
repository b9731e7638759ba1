package dev.handofffence.test.soak;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Charges orders under failovers, expiring keys, late outcomes and a random operator, and checks
 * the result against the provider's ledger.
 *
 * <p>Run it with {@code mvn -Psoak -pl modules/fence-test -am -Dtest=LedgerSoak -Dsoak.minutes=15}.
 * {@code -Dsoak.seed} starts with the random choices of an earlier round.
 */
@Timeout(value = 1, unit = TimeUnit.DAYS) // soak.minutes sets the duration
class LedgerSoak {

  @Test
  void ledger_staysWithinTheDocumentedLimits() {
    double minutes = Double.parseDouble(System.getProperty("soak.minutes", "15"));
    new Simulation(Simulation.configuredSeed(), Duration.ofSeconds((long) (minutes * 60))).run();
  }
}

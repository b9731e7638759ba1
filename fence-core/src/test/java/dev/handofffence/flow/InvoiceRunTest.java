package dev.handofffence.flow;

import static dev.handofffence.flow.FlowFixture.OK;
import static dev.handofffence.flow.FlowFixture.TIMEOUT;
import static dev.handofffence.flow.FlowFixture.contract;
import static dev.handofffence.flow.FlowFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Limit;
import dev.handofffence.Provider;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.DatabaseClock;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Store;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Tests that a rate limit avoids almost all HTTP 429 responses when 200 invoices are sent to a
 * provider that allows ten requests per second. The test advances the clocks of the database and
 * the provider together, so the result does not depend on the machine's speed.
 */
@Tag("nightly")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class InvoiceRunTest {

  private static final double MILLIS_PER_TOKEN = 100;
  private static final String ALLOWANCE = " FROM durable.provider_allowance('billing', 0, false)";

  @AutoClose private final FlowFixture flow = new FlowFixture(new Store(DatabaseClock.STOPPED));
  private final DurableDatabase database = flow.store.database;
  private final DatabaseClock clock = DatabaseClock.stop(database);

  private double tokens = 10;
  private int requests;
  private int invoices;

  /** Simulates the provider. Its token bucket holds ten tokens and gains one every 100 ms. */
  private synchronized WorkExit<String> createInvoice() {
    requests++;
    if (tokens < 1) {
      return WorkExit.throttled("http_429", Duration.ofSeconds(1));
    }
    tokens--;
    invoices++;
    return OK;
  }

  private synchronized int invoices() {
    return invoices;
  }

  private synchronized void advance(Duration time) {
    tokens = Math.min(10, tokens + time.toMillis() / MILLIS_PER_TOKEN);
    clock.advance(time);
  }

  @Test
  void twoHundredInvoices_causeFewerThanFive429s() {
    var contract =
        contract().provider(Provider.named("billing").limit(Limit.rate(10, Duration.ofSeconds(1))));
    flow.enqueue(contract, 200, "a");
    try (Worker worker = flow.worker(contract, work -> createInvoice()).start()) {
      while (invoices() < 200) {
        until(() -> invoices() == 200 || isWaitingForTheClock());
        advance(timeUntilNextClaim());
      }
      assertThat(worker.drain(TIMEOUT)).isTrue();
    }

    assertThat(requests - 200).isLessThan(5);
  }

  /** Whether flow control allows no further claim, and all claimed jobs have finished. */
  private boolean isWaitingForTheClock() {
    return database.queryValue("SELECT allowed" + ALLOWANCE).equals("0")
        && database.queryValue("SELECT count(lease_owner) FROM durable.dispatch").equals("0");
  }

  private Duration timeUntilNextClaim() {
    String millis = "greatest(1, ceil(1000 * extract(epoch FROM until - clock_timestamp())))";
    return Duration.ofMillis(Long.parseLong(database.queryValue("SELECT " + millis + ALLOWANCE)));
  }
}

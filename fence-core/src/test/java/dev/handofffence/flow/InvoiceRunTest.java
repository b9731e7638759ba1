package dev.handofffence.flow;

import static dev.handofffence.flow.FlowFixture.OK;
import static dev.handofffence.flow.FlowFixture.TIMEOUT;
import static dev.handofffence.flow.FlowFixture.contract;
import static dev.handofffence.flow.FlowFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Limit;
import dev.handofffence.Provider;
import dev.handofffence.WorkExit;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Tests that a rate limit avoids almost all HTTP 429 responses when 200 invoices are sent to a
 * provider that allows ten requests per second.
 */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class InvoiceRunTest {

  private static final double NANOS_PER_TOKEN = 1e8;

  @AutoClose private final FlowFixture flow = new FlowFixture();

  private final List<Long> requests = new ArrayList<>();
  private double tokens = 10;
  private long refilledAt = System.nanoTime();
  private int invoices;

  /** Simulates the provider. Its token bucket holds ten tokens and gains one every 100 ms. */
  private synchronized WorkExit<String> createInvoice() {
    long now = System.nanoTime();
    requests.add(now);
    tokens = Math.min(10, tokens + (now - refilledAt) / NANOS_PER_TOKEN);
    refilledAt = now;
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

  @Test
  void twoHundredInvoices_causeFewerThanFive429s() {
    var contract =
        contract().provider(Provider.named("billing").limit(Limit.rate(10, Duration.ofSeconds(1))));
    flow.enqueue(contract, 200, "a");
    try (Worker worker = flow.worker(contract, work -> createInvoice()).start()) {
      until(() -> invoices() == 200);
      assertThat(worker.drain(TIMEOUT)).isTrue();
    }

    System.out.printf(
        "%d requests in %.1f s%n",
        requests.size(), (requests.get(requests.size() - 1) - requests.get(0)) / 1e9);
    assertThat(requests.size() - 200).isLessThan(5);
  }
}

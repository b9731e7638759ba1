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

/** A billing run against a provider that allows ten requests a second. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class InvoiceRunTest {

  @AutoClose private final FlowFixture flow = new FlowFixture();

  private final List<Long> requests = new ArrayList<>();
  private double tokens = 10;
  private long refilledAt = System.nanoTime();
  private int invoices;

  /** Limits requests with a token bucket. */
  private synchronized WorkExit<String> createInvoice() {
    long now = System.nanoTime();
    requests.add(now);
    tokens = Math.min(10, tokens + (now - refilledAt) / 1e8);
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

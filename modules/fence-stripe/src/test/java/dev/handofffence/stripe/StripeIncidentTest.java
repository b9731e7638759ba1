package dev.handofffence.stripe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Evidence;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowWait;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a billing run during an incident in which Stripe stores HTTP 500 for every new key. */
class StripeIncidentTest extends StripeFixture {

  private static final int JOBS = 200;
  private static final WorkFilter NOT_FOUND = WorkFilter.all().needingAttention().code("not_found");

  @Test
  void fiveStoredErrors_openTheCircuit(DataSource database) {
    stripe.storeServerErrors(params -> true);
    queue.enqueueAllAndCommit(
        IntStream.range(0, 5).mapToObj(i -> CHARGE.request("order-" + i, "pm_card_visa")).toList());
    worker.runDue();

    assertThat(WorkOperator.of(database).flow().providers())
        .flatMap(provider -> provider.waiting().map(FlowWait::reason).stream().toList())
        .containsExactly(FlowWait.Reason.CIRCUIT_OPEN);
  }

  @Tag("nightly")
  @ParameterizedTest
  @ValueSource(ints = {1, 10})
  void thirtyMinutes_leaveFewChargesToTheRunbook(int batches, DataSource database) {
    WorkOperator operator = WorkOperator.of(database);
    worker.register(
        define(CHARGE, account.payment(customer -> params("pm_card_visa").setCustomer(customer))));
    stripe.storeServerErrors(params -> true);
    for (int batch = 0; batch < batches; batch++) {
      queue.enqueueAllAndCommit(
          IntStream.range(JOBS * batch / batches, JOBS * (batch + 1) / batches)
              .mapToObj(i -> CHARGE.request("order-" + i, "cus_" + i))
              .toList());
      worker.advance(Duration.ofMinutes(30).dividedBy(batches));
      assertThat(stripe.requests()).isLessThanOrEqualTo(50);
    }
    stripe.storeServerErrors(params -> false);
    waitHours(2);

    int left = operator.list(NOT_FOUND, JOBS).size();
    assertThat(left).isBetween(5, 50);
    assertThat(chargedCustomers()).hasSize(JOBS - left);

    waitHours(22);
    stripe.forgetKeys();
    operator.retryCalls(NOT_FOUND, AuditInfo.reason("a day has passed"));
    worker.runDue();
    operator.resolve(NOT_FOUND, Evidence.ruledOut(), AuditInfo.reason("Stripe has no payment"));
    worker.runDue();

    assertThat(chargedCustomers()).hasSize(JOBS).doesNotHaveDuplicates();
    assertThat(operator.list(WorkFilter.all().needingAttention(), 1)).isEmpty();
  }

  private List<String> chargedCustomers() {
    return stripe.payments().stream()
        .filter(payment -> payment.status().equals("succeeded"))
        .map(payment -> payment.params().get("customer"))
        .toList();
  }
}

package shop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Work;
import dev.handofffence.WorkRequest;
import dev.handofffence.WorkState;
import dev.handofffence.test.FakeProvider;
import dev.handofffence.test.FenceTest;
import dev.handofffence.test.TestWorker;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the executor without a Spring context. */
@FenceTest
class ChargeCardTest {

  private final FakeProvider<String> bank = FakeProvider.returning(() -> "ch_1");

  @BeforeEach
  void register(TestWorker worker) {
    worker.register(new ChargeCard((key, charge) -> bank.call(key)));
  }

  private static WorkRequest<Charge, String> request(int customer) {
    UUID order = UUID.randomUUID();
    return ChargeCard.CONTRACT.request("order-" + order, new Charge(order, customer, 1999));
  }

  @Test
  void unauthorizedCustomer_isNotCharged(TestWorker worker) {
    Work<Charge, String> work = worker.run(request(2));
    assertThat(work.state()).isEqualTo(WorkState.FAILED);
    assertThat(work.code()).contains("not_authorized");
    assertThat(bank.effects()).isEmpty();
  }

  @Test
  void noFailureMode_chargesTwice(TestWorker worker) {
    worker.verifyFailureModes(() -> request(1), bank);
  }
}

package shop.payouts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Effect;
import dev.handofffence.Work;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkRequest;
import dev.handofffence.test.ProviderProxy;
import dev.handofffence.test.SpringTestDatabase;
import dev.handofffence.test.TestWorker;
import jakarta.persistence.EntityManager;
import java.time.Duration;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.web.client.RestClient;
import shop.payouts.PayoutJob.Payment;

/** Runs payouts through the whole application, and compares the result with the bank's books. */
@Tag("slow")
@DirtiesContext // the bank stops after this class
@SpringBootTest(
    webEnvironment = WebEnvironment.RANDOM_PORT,
    properties = {
      "fence.worker.enabled=false",
      "fence.stripe.account=acct_unused",
      "fence.stripe.api-key=sk_test_unused"
    })
class PayoutTest {

  @AutoClose private static final StubBank bank = new StubBank();

  @Autowired WorkQueue queue;
  @Autowired JdbcTemplate db;

  @Value("http://localhost:${local.server.port}")
  String shop = "";

  private TestWorker worker;

  @DynamicPropertySource
  static void connect(DynamicPropertyRegistry properties) {
    SpringTestDatabase.register(properties::add);
    properties.add("bank.url", bank::url);
    properties.add("bank.webhook-secret", bank::webhookSecret);
  }

  @BeforeEach
  void reset(@Autowired DataSource database, @Autowired WorkDefinition<Payment, String> payOut) {
    worker = TestWorker.on(queue, database).register(payOut);
    worker.reset();
    db.execute("delete from payouts");
    bank.reset();
  }

  @Test
  void job_isSafeInEveryFailureMode(@Autowired EntityManager entities) {
    try (ProviderProxy proxy = ProviderProxy.to(bank.url())) {
      // One scenario waits for this timeout.
      worker.register(
          new PayoutJob(entities).payOut(new Bank(proxy.url(), Duration.ofSeconds(10))));
      worker.verifyFailureModes(this::newPayout, proxy);
    }
    assertThat(bank.transfers()).extracting(StubBank.Entry::clientKey).doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @CsvSource({
    "ada, paid, paid",
    "ada, rejected, unpaid",
    "ada, processing, open",
    "lost-response, paid, paid"
  })
  void webhook_reportsTheOutcome(String account, String atTheBank, String inTheShop) {
    payOut(account);

    settleAndNotify(atTheBank);
    settleAndNotify(atTheBank); // events can repeat

    assertThat(status()).isEqualTo(inTheShop);
    assertThat(bank.transfers()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"ada, paid, paid", "lost-response, paid, paid", "lost-response, rejected, unpaid"})
  void withoutAWebhook_theReconcilerFindsTheOutcome(
      String account, String atTheBank, String inTheShop) {
    payOut(account);
    worker.advance(Duration.ofMinutes(1));
    assertThat(status()).isEqualTo("open");

    bank.settle(atTheBank);
    worker.advance(Duration.ofDays(2)); // a transfer in progress is looked up daily

    assertThat(status()).isEqualTo(inTheShop);
    assertThat(bank.transfers()).hasSize(1);
  }

  @Test
  void lostRequest_waitsForAnOperator() {
    payOut("lost-request");
    worker.advance(Duration.ofHours(1));

    Work<Payment, String> job = queue.find(PayoutJob.CONTRACT, "1").orElseThrow();
    assertThat(job.effect()).isEqualTo(Effect.UNKNOWN);
    assertThat(job.code()).contains("not_found");
    assertThat(status()).isEqualTo("open");
  }

  @Test
  void returnedTransfer_isUnpaidAndNotRepeated() {
    payOut("ada");
    settleAndNotify("paid");

    settleAndNotify("returned");
    worker.advance(Duration.ofDays(2));

    assertThat(status()).isEqualTo("unpaid");
    assertThat(bank.transfers()).hasSize(1);
  }

  @Test
  void eventWithAnUnmappedStatus_isRefusedSoThatTheBankRepeatsIt() {
    payOut("ada");
    bank.settle("new_status");

    assertThatThrownBy(() -> bank.sendEvents(shop)).hasMessageStartingWith("500");

    worker.runDue();
    assertThat(status()).isEqualTo("open");
  }

  @Test
  void forgedEvent_isRefused() {
    payOut("ada");
    bank.settle("paid");

    assertThatThrownBy(() -> bank.sendEvents(shop, "a guess")).hasMessageStartingWith("401");

    worker.runDue();
    assertThat(status()).isEqualTo("open");
  }

  @Test
  void canceledPayout_isNotSent() {
    post("/payouts/1?account=ada&cents=5000");
    post("/payouts/1/cancel");
    worker.runDue();

    assertThat(status()).isEqualTo("unpaid");
    assertThat(bank.transfers()).isEmpty();
  }

  @Test
  void payoutThatIsCanceledOnlyInItsTable_isDenied() {
    WorkRequest<Payment, String> request = newPayout();
    db.execute("update payouts set canceled = true");

    assertThat(worker.run(request).code()).contains("denied");
    assertThat(bank.transfers()).isEmpty();
  }

  @Test
  void repeatedRequest_paysOnce() {
    payOut("ada");
    payOut("ada");

    assertThatThrownBy(() -> payOut("ben")).hasMessageStartingWith("409");
    assertThat(bank.transfers()).extracting(StubBank.Entry::cents).containsExactly(5000L);
  }

  private WorkRequest<Payment, String> newPayout() {
    String id = UUID.randomUUID().toString();
    db.update("insert into payouts (id, account, amount_cents) values (?, 'ada', 5000)", id);
    return PayoutJob.CONTRACT.request(id, new Payment("ada", 5000));
  }

  private void payOut(String account) {
    post("/payouts/1?cents=5000&account=" + account);
    worker.runDue();
  }

  private void settleAndNotify(String status) {
    bank.settle(status);
    bank.sendEvents(shop);
    worker.runDue();
  }

  private void post(String path) {
    RestClient.create(shop + path).post().retrieve().toBodilessEntity();
  }

  private @Nullable String status() {
    return RestClient.create(shop + "/payouts/1").get().retrieve().body(String.class);
  }
}

package shop.sellers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static shop.sellers.FilePayouts.PAYOUT;

import dev.handofffence.Effect;
import dev.handofffence.Schedule;
import dev.handofffence.Work;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkRequest;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.test.ProviderProxy;
import dev.handofffence.test.SpringTestDatabase;
import dev.handofffence.test.TestWorker;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.web.client.RestClient;
import shop.sellers.FilePayouts.Payout;
import shop.sellers.StubFileBank.Entry;
import shop.sellers.StubFileBank.Mode;

/** Pays three sellers through the whole application, and compares it with the bank's books. */
@Tag("slow")
@DirtiesContext // the bank stops after this class
@SpringBootTest(
    webEnvironment = WebEnvironment.RANDOM_PORT,
    properties = {
      "fence.worker.enabled=false",
      "fence.stripe.account=acct_unused",
      "fence.stripe.api-key=sk_test_unused",
      "bank.cut-off=0 0 0 29 2 *" // so rare that no real cut-off falls into a test
    })
class FilePayoutsTest {

  @AutoClose private static final StubFileBank bank = new StubFileBank();

  @Autowired WorkQueue queue;
  @Autowired WorkOperator operator;
  @Autowired JdbcTemplate db;

  @Value("http://localhost:${local.server.port}")
  String shop = "";

  private TestWorker worker;

  @DynamicPropertySource
  static void connect(DynamicPropertyRegistry properties) {
    SpringTestDatabase.register(properties::add);
    properties.add("bank.files-url", bank::url);
  }

  @BeforeEach
  void reset(@Autowired DataSource database, @Autowired WorkDefinition<?, ?>[] definitions) {
    worker = TestWorker.on(queue, database).register(definitions);
    worker.reset();
    db.execute("delete from seller_payouts");
    db.execute("update sellers set iban = 'iban-' || id, blocked = false");
    bank.reset();
  }

  @Test
  void payouts_waitForTheCutOff_andAreSettledAndReturnedByTheReports() {
    db.execute("update sellers set iban = 'closed' where id = 2");
    payThreeSellers();
    worker.runDue();
    assertThat(bank.fileSizes()).isEmpty();

    cutOff();
    assertThat(bank.fileSizes()).containsExactly(3);
    assertThat(worker.enqueued(PAYOUT)).extracting(Work::state).containsOnly(WorkState.PENDING);

    bank.nextDay();
    readStatuses();
    assertThat(payouts()).containsExactly("YES", "NO AC04", "YES");
    assertAgreement();

    bank.returnPayments("iban-3");
    readStatuses();
    worker.advance(Duration.ofDays(7));
    assertThat(payouts()).containsExactly("YES", "NO AC04", "NO AC06");
    assertThat(bank.books())
        .extracting(Entry::iban, Entry::cents, Entry::status)
        .containsExactlyInAnyOrder(
            tuple("iban-1", 100L, "paid"),
            tuple("closed", 200L, "rejected"),
            tuple("iban-3", 300L, "returned"));
    assertAgreement();
  }

  @Test
  void partialReturn_thatTheReconcilerFinds_isNotANo() {
    payThreeSellers();
    cutOff();
    bank.nextDay();
    bank.returnPartly(100);

    worker.advance(Duration.ofDays(6));

    assertThat(worker.enqueued(PAYOUT))
        .extracting(Work::effect)
        .containsExactly(Effect.NO, Effect.UNKNOWN, Effect.UNKNOWN);
  }

  @Test
  void canceledPayoutAndBlockedSeller_areNotInTheFile() {
    List<String> ids = payThreeSellers();
    assertThat(post("/sellers/payouts/" + ids.get(0) + "/cancel")).isEqualTo("true");
    db.execute("update sellers set blocked = true where id = 2");

    cutOff();
    bank.nextDay();
    readStatuses();

    assertThat(bank.books()).extracting(Entry::iban).containsExactly("iban-3");
    assertAgreement();
  }

  @Test
  void badIban_stopsOnlyItsPayout() {
    db.execute("update sellers set iban = 'not an IBAN' where id = 2");
    payThreeSellers();

    cutOff();

    assertThat(bank.books()).extracting(Entry::iban).containsExactlyInAnyOrder("iban-1", "iban-3");
    assertThat(worker.enqueued(PAYOUT).get(1).effect()).isEqualTo(Effect.NO);
  }

  @Test
  void cancellationAfterTheUpload_isTooLate() {
    List<String> ids = payThreeSellers();
    cutOff();

    assertThat(post("/sellers/payouts/" + ids.get(0) + "/cancel")).isEqualTo("false");

    bank.nextDay();
    readStatuses();
    assertThat(payouts()).containsExactly("YES", "YES", "YES");
    assertAgreement();
  }

  @Test
  void lostResponse_isSettledByTheReport() {
    db.execute("update sellers set iban = 'closed' where id = 2");
    bank.setMode(Mode.LOSE_RESPONSE);
    payThreeSellers();
    cutOff();
    worker.advance(Duration.ofHours(12));
    assertThat(worker.enqueued(PAYOUT)).extracting(Work::effect).containsOnly(Effect.UNKNOWN);

    bank.nextDay();
    readStatuses();

    assertThat(payouts()).containsExactly("YES", "NO AC04", "YES");
    assertThat(bank.fileSizes()).containsExactly(3);
    assertAgreement();
  }

  @Test
  void withoutAReport_theReconcilerFindsTheOutcomes() {
    db.execute("update sellers set iban = 'closed' where id = 2");
    payThreeSellers();
    cutOff();
    bank.nextDay();

    worker.advance(Duration.ofDays(2));
    assertThat(payouts()).containsExactly("YES", "", "YES");
    worker.advance(Duration.ofDays(4));

    assertThat(payouts()).containsExactly("YES", "NO AC04", "YES");
    assertAgreement();
  }

  @Test
  void lostFile_isSentAgainOnlyAfterAnOperatorHasRuledItOut() {
    bank.setMode(Mode.LOSE_REQUEST);
    payThreeSellers();
    cutOff();
    bank.setMode(Mode.NORMAL);
    worker.advance(Duration.ofDays(5));
    assertThat(bank.books()).isEmpty();
    assertThat(operator.list(WorkFilter.all().needingAttention(), 10)).hasSize(3);

    String file =
        db.queryForObject(
            "select distinct code from durable.work_history where event = 'in_file'", String.class);
    operator.files().ruleOut(file, AuditInfo.reason("the bank never got the file"));
    worker.advance(Duration.ofHours(1));
    bank.nextDay();
    readStatuses();

    assertThat(payouts()).containsExactly("YES", "YES", "YES");
    assertAgreement();
  }

  @Test
  void refusedFile_failsItsPayouts_andARetrySendsOneFile() {
    bank.setMode(Mode.REFUSE_FILE);
    payThreeSellers();
    cutOff();
    assertThat(payouts()).hasSize(3).containsOnly("NO file_rejected");

    bank.setMode(Mode.NORMAL);
    operator.retry(
        WorkFilter.all().contract(PAYOUT.name()).code("file_rejected").includingRejected(),
        AuditInfo.reason("fixed"));
    worker.advance(Duration.ofHours(1));
    bank.nextDay();
    readStatuses();

    assertThat(bank.fileSizes()).containsExactly(3);
    assertAgreement();
  }

  @Test
  void fileThatTheBankBooksTwice_opensAConflictForEachPayout() {
    payThreeSellers();
    cutOff();
    bank.repeatLastFile();
    bank.nextDay();

    readStatuses();

    assertThat(operator.conflicts())
        .extracting(conflict -> conflict.kind().name())
        .containsExactly("DUPLICATE_EFFECT", "DUPLICATE_EFFECT", "DUPLICATE_EFFECT");
  }

  @Test
  void schedule_readsTheStatusesEveryDay_evenBeforeTheFirstPayout(@Autowired Schedule schedule) {
    queue.schedule(schedule);

    worker.advance(Duration.ofDays(3));

    assertThat(worker.enqueued(FilePayouts.REPORT))
        .hasSizeBetween(2, 4) // a day can have 23 or 25 hours
        .allMatch(job -> job.state() == WorkState.SUCCEEDED);
  }

  @Test
  @Tag("nightly")
  void job_isSafeInEveryFailureMode() {
    bank.setMode(Mode.PAY_AT_ONCE);
    try (ProviderProxy proxy = ProviderProxy.to(bank.url())) {
      proxy.mayDecline(422, "application/json", "{}");
      // One scenario waits for this timeout.
      worker.register(
          new FilePayouts(new FileBank(proxy.url(), Duration.ofSeconds(10))).paySeller());
      worker.verifyFailureModes(this::newPayout, proxy);
    }
    assertThat(bank.fileSizes()).contains(3);
    assertThat(bank.books()).extracting(Entry::endToEndId).doesNotHaveDuplicates();
  }

  /** Checks that the shop has recorded as paid exactly what the bank has paid. */
  private void assertAgreement() {
    List<Long> paid =
        bank.books().stream()
            .filter(each -> each.status().equals("paid"))
            .map(Entry::cents)
            .toList();
    assertThat(db.queryForList("select cents from seller_payouts where paid = 'YES'", Long.class))
        .containsExactlyInAnyOrderElementsOf(paid);
    assertThat(db.queryForList("select paid from seller_payouts", String.class))
        .isSubsetOf("YES", "NO");
    assertThat(operator.conflicts()).isEmpty();
  }

  private List<String> payThreeSellers() {
    return List.of(
        post("/sellers/1/payouts?cents=100"),
        post("/sellers/2/payouts?cents=200"),
        post("/sellers/3/payouts?cents=300"));
  }

  private void cutOff() {
    Instant due = worker.enqueued(PAYOUT).get(2).dueAt().orElseThrow();
    worker.advance(Duration.between(Instant.now(), due).plusMinutes(1));
  }

  private void readStatuses() {
    var report = FilePayouts.REPORT.request(UUID.randomUUID().toString(), "");
    assertThat(worker.run(report).state()).isEqualTo(WorkState.SUCCEEDED);
  }

  private List<String> payouts() {
    return db.queryForList(
        "select concat_ws(' ', paid, code) from seller_payouts order by seller", String.class);
  }

  private WorkRequest<Payout, Void> newPayout() {
    UUID id = UUID.randomUUID();
    db.update("insert into seller_payouts values (?, 1, 5000)", id);
    return PAYOUT.request(id.toString(), new Payout(id, 1, 5000));
  }

  private String post(String path) {
    return RestClient.create(shop + path).post().retrieve().body(String.class);
  }
}

package shop;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import com.stripe.param.PaymentIntentCreateParams;
import dev.handofffence.Evidence;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.LookupView;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import dev.handofffence.store.RetentionPolicy;
import dev.handofffence.store.WorkStore;
import dev.handofffence.stripe.StripeAccount;
import dev.handofffence.stripe.StripeSettlements;
import dev.handofffence.test.FakeMailServer;
import dev.handofffence.testing.PostgresServer;
import dev.handofffence.worker.Worker;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/**
 * Runs the shop of the guides through days of billing with ordinary mishaps and five incidents, and
 * then until the last debit can have been returned. {@link Mishap} has the fault rates.
 */
final class Month implements AutoCloseable {
  static final Duration OUTAGE = ofMinutes(30);
  static final Duration BAD_RELEASE = ofMinutes(40);

  private static final Duration BILLING_TIME = ofHours(6);
  private static final int DAYS_FOR_RETURNS = 60;
  private static final int PAYOUTS_PER_DAY = 7;
  private static final AuditInfo AUDIT =
      AuditInfo.reason("checked with the provider").actor("on-call");

  /** Tells how far the clock can jump. No verdict depends on the store's tables. */
  private static final String NEXT_DUE =
      """
      SELECT least((SELECT min(CASE state WHEN 'ready' THEN due_at WHEN 'leased' THEN lease_expires_at ELSE reconcile_at END)
                    FROM durable.dispatch),
                   (SELECT min(due_at) FROM durable.completion_event))
      """;

  /** The payload of the bad release, which requires a field that the stored jobs lack. */
  record NewCharge(
      int customerId, String stripeCustomer, String method, long cents, String currency) {}

  /** A job that needed a person, and whether its provider had an operation for it. */
  record Decision(String contract, String reason, boolean providerHasIt, Duration time) {}

  final Providers providers = Providers.start();
  final PayoutBank bank;
  final StripeBackOffice backOffice;
  final DSLContext db;
  final Orders orders;
  final WorkOperator operator;
  final Monitoring monitoring = new Monitoring();
  final List<Decision> decisions = new ArrayList<>();
  final Duration outageAt;
  final Duration badReleaseAt;

  private final String databaseName = PostgresServer.shared().createDatabase();
  private final DataSource database = PostgresServer.shared().superuser(databaseName);
  private final Timeline timeline = new Timeline(database);
  private final HeldAttempts killedAttempts = new HeldAttempts(true);
  private final Mishap.Dice dice;
  private final Path directory;
  private final ShopInstance shop;
  private final WorkQueue queue;
  private Worker.Builder worker;
  private int lastCustomer = 2;
  private int lastPayout;

  Month(int days, int ordersPerDay, Mishap.Dice dice, Path directory) {
    this.dice = dice;
    this.directory = directory;
    bank = new PayoutBank(dice);
    shop =
        ShopInstance.start("first", database, providers, List.of(), "--fence.worker.enabled=false");
    backOffice = new StripeBackOffice(providers.stripe(), timeline, dice, shop.client());
    db = DSL.using(shop.pool(), SQLDialect.POSTGRES);
    db.execute("CREATE TABLE payout (id text PRIMARY KEY, effect text)");
    orders = shop.bean(Orders.class);
    operator = WorkOperator.of(shop.pool());
    queue = shop.bean(WorkQueue.class);
    worker = goodRelease();
    outageAt = ofDays(days * 2 / 3).plus(BILLING_TIME);
    badReleaseAt = ofDays(days * 5 / 6).plus(BILLING_TIME);
    plan(days, ordersPerDay);
  }

  private void plan(int days, int ordersPerDay) {
    timeline.at(ofDays(days / 6).plusHours(15), this::deploy);
    timeline.at(ofDays(days / 3).plusHours(15), this::killWorker);
    timeline.at(ofDays(days / 2).plusHours(15), this::dropConnections);
    timeline.at(outageAt, this::beginOutage);
    timeline.at(outageAt.plus(OUTAGE), () -> setDown(false));
    timeline.at(badReleaseAt, () -> worker = badRelease());
    timeline.at(badReleaseAt.plus(BAD_RELEASE), () -> worker = goodRelease());
    for (int day = 0; day < days; day++) {
      timeline.at(ofDays(day).plus(BILLING_TIME), () -> bill(ordersPerDay, PAYOUTS_PER_DAY));
    }
    for (int day = 1; day <= days + DAYS_FOR_RETURNS; day++) {
      timeline.at(ofDays(day).plusHours(12), this::doDailyChores);
    }
  }

  void run() throws Exception {
    while (!timeline.isOver()) {
      timeline.advance(nextDue());
      runDue();
      monitoring.scrape(timeline.now(), operator, shop.bean(PrometheusMeterRegistry.class));
    }
  }

  private void runDue() throws Exception {
    // A lookup can finish a payment, whose callback enqueues a refund, which has a callback too.
    for (int pass = 0;
        pass < 3 && nextDue().filter(due -> due.compareTo(timeline.now()) <= 0).isPresent();
        pass++) {
      assertThat(worker.runOnce(10_000, ofMinutes(10)).stoppedBy()).isEmpty();
      backOffice.catchUp();
    }
  }

  private Optional<Duration> nextDue() {
    return Optional.ofNullable(db.fetchSingle(NEXT_DUE).get(0, Instant.class))
        .map(timeline::timeOf);
  }

  // Business

  private void bill(int orderCount, int payoutCount) {
    for (int i = 0; i < orderCount; i++) {
      sell();
    }
    for (int i = 0; i < payoutCount; i++) {
      String payout = "payout-" + ++lastPayout;
      db.transaction(tx -> {
        queue.in(tx).enqueue(PayoutBank.TRANSFER.request(payout, 50_000L));
        tx.dsl().execute("INSERT INTO payout VALUES (?)", payout);
      });
    }
  }

  /** Each order has its own customer, by which Stripe's records identify it. */
  private UUID sell() {
    int id = ++lastCustomer;
    String customer = "cus_" + id;
    db.execute(
        "INSERT INTO customer VALUES (?, ?, ?, true)", id, customer, customer + "@example.com");
    String card =
        dice.hits(Mishap.DECLINED_CARD, customer)
            ? "pm_card_chargeDeclinedInsufficientFunds"
            : "pm_card_visa";
    UUID order = orders.create(id, id % 3 == 0 ? "pm_usBankAccount_success" : card, 1999);
    if (dice.hits(Mishap.CANCELED_ORDER, customer)) {
      timeline.after(
          dice.days("cancellation" + customer, 0, 1, 2, 3, 4), () -> orders.cancel(order));
    }
    planNetworkFaults(customer);
    return order;
  }

  private void planNetworkFaults(String customer) {
    if (dice.hits(Mishap.LOST_REQUEST, customer)) {
      providers.stripe().respondNext(504, "Gateway Timeout", Map.of());
    }
    if (dice.hits(Mishap.LOST_RESPONSE, customer)) {
      providers.stripe().dropNextResponse();
    }
    if (dice.hits(Mishap.LOST_REQUEST, "mail" + customer)) {
      providers.mail().disconnectNext(FakeMailServer.Step.DATA);
    }
    if (dice.hits(Mishap.LOST_RESPONSE, "mail" + customer)) {
      providers.mail().disconnectNext(FakeMailServer.Step.END_OF_DATA);
    }
  }

  private void doDailyChores() throws Exception {
    long yesterday = timeline.now().toDays() - 1;
    Instant from = timeline.instantOf(ofDays(yesterday));
    Path report = Files.writeString(directory.resolve("report.csv"), backOffice.report(yesterday));
    StripeSettlements.of(
            operator,
            shop.bean(StripeAccount.class),
            List.of(shop.definition("chargeCard"), shop.definition("refundPayment")))
        .applyReport(report, from, from.plus(ofDays(1)), AUDIT);
    WorkStore.of(shop.pool()).purge(documentedRetention(), ofMinutes(10));
    List<WorkView> waiting = operator.list(WorkFilter.all().needingAttention(), 1_000);
    waiting.forEach(this::countDecision);
    for (String contract : waiting.stream().map(WorkView::contract).distinct().toList()) {
      followRunbook(contract);
    }
  }

  private static RetentionPolicy documentedRetention() throws IOException {
    Matcher days =
        Pattern.compile("RetentionPolicy.of\\(Duration.ofDays\\((\\d+)\\)\\)")
            .matcher(Files.readString(Path.of("../../docs/operations/setup.md")));
    assertThat(days.find()).isTrue();
    return RetentionPolicy.of(ofDays(Long.parseLong(days.group(1))));
  }

  /** Follows "Provider outages". The providers queue nothing, and their searches have caught up. */
  private void followRunbook(String contract) throws Exception {
    WorkFilter waiting = WorkFilter.all().contract(contract).needingAttention();
    WorkFilter notFound = waiting.code("not_found");
    assertThat(operator.retryCalls(waiting, AUDIT).refused()).isEmpty();
    assertThat(operator.resolve(notFound, Evidence.ruledOut(), AUDIT).changed())
        .as("jobs that are resolved before their lookup")
        .isZero();
    runDue();
    assertThat(operator.list(notFound, 1_000))
        .allMatch(job -> job.lastLookup().orElseThrow().result() == LookupView.Result.NOT_FOUND);
    assertThat(operator.resolve(notFound, Evidence.ruledOut(), AUDIT).refused()).isEmpty();
  }

  private void countDecision(WorkView job) {
    boolean providerHasIt =
        bank.transfers.stream().anyMatch(each -> each.providerKey().equals(job.providerKey()))
            || Stream.concat(
                    providers.stripe().payments().stream(), providers.stripe().refunds().stream())
                .anyMatch(each -> each.params().containsValue(job.providerKey().toString()));
    boolean isCanceled = job.cancelRequestedAt().isPresent();
    decisions.add(
        new Decision(
            (isCanceled ? "canceled " : "") + job.contract(),
            job.code().orElse(""),
            providerHasIt,
            timeline.timeOf(job.enqueuedAt()).truncatedTo(ChronoUnit.MINUTES)));
  }

  // Incidents

  private void beginOutage() {
    setDown(true);
    UUID impatient = sell();
    timeline.at(outageAt.plusMinutes(10), () -> orders.cancel(impatient));
  }

  private void setDown(boolean isDown) {
    providers.stripe().setDown(isDown);
    bank.isDown = isDown;
  }

  private Worker.Builder goodRelease() {
    return release(shop.definition("chargeCard"), bank.definition("effect"));
  }

  private Worker.Builder badRelease() {
    var charge =
        WorkDefinition.of(StripeAccount.contract(Payments.CHARGE.name(), NewCharge.class))
            .alwaysAuthorized()
            .sendWith(
                shop.bean(StripeAccount.class)
                    .payment(payload ->
                        PaymentIntentCreateParams.builder().setCurrency(payload.currency())))
            .onCompletion((tx, work) -> orders.recordPayment(UUID.fromString(work.key()), work));
    return release(charge, bank.definition("missing_column"));
  }

  private Worker.Builder release(WorkDefinition<?, ?> charge, WorkDefinition<?, ?> transfer) {
    return Worker.builder(queue)
        .register(
            charge, transfer, shop.definition("refundPayment"), shop.definition("sendReceipt"));
  }

  private void deploy() throws Exception {
    var attempts = new HeldAttempts(false);
    try (ShopInstance old = startBusyInstance(attempts)) {
      assertThat(old.bean(Worker.class).drain(Duration.ZERO)).isFalse();
      attempts.release();
    }
  }

  /** The instance loses its sessions permanently, and its attempts never continue. */
  private void killWorker() throws Exception {
    try (ShopInstance killed =
        startBusyInstance(
            killedAttempts, "--fence.worker.drain-timeout=0s", "--fence.worker.stop-timeout=0s")) {
      killed.pool().close();
    }
  }

  private void dropConnections() throws Exception {
    var attempts = new HeldAttempts(false);
    ShopInstance instance = startBusyInstance(attempts);
    try (instance) {
      assertThat(
              db.fetch(
                  "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'second'"))
          .isNotEmpty();
      attempts.release();
    }
  }

  /**
   * Starts an instance whose worker is in the middle of six charges, two payouts and four mails.
   */
  private ShopInstance startBusyInstance(HeldAttempts attempts, String... settings)
      throws Exception {
    bill(6, 2);
    for (int i = 0; i < 4; i++) {
      queue.enqueueAndCommit(
          Receipts.RECEIPT.request(UUID.randomUUID().toString(), "ada@example.com"));
    }
    var instance =
        ShopInstance.start(
            "second", database, providers, List.of(attempts, bank.definition("effect")), settings);
    attempts.awaitHeld(12);
    timeline.at(timeline.now(), backOffice::catchUp);
    return instance;
  }

  @Override
  public void close() {
    shop.close();
    providers.close();
    killedAttempts.release();
    PostgresServer.shared().dropDatabase(databaseName);
  }
}

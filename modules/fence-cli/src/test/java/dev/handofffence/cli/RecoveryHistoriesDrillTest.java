package dev.handofffence.cli;

import static dev.handofffence.cli.Outage.Cause.FAILOVER;
import static dev.handofffence.cli.Outage.Cause.RESTORE;
import static dev.handofffence.cli.Recovery.command;
import static dev.handofffence.cli.Shop.CARD;
import static dev.handofffence.cli.Shop.PAYOUT;
import static dev.handofffence.cli.Shop.TRANSFER;
import static dev.handofffence.cli.Shop.WALLET;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Outcome;
import dev.handofffence.WorkContract;
import dev.handofffence.cli.Bank.Handling;
import dev.handofffence.cli.Bank.Status;
import dev.handofffence.cli.Recovery.Report;
import dev.handofffence.cli.Shop.Order;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows docs/operations/recovery.md in incidents that each need one rule of the library, or one
 * sentence of the page. The bank's records decide.
 */
@Tag("slow")
@Tag("nightly")
class RecoveryHistoriesDrillTest {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration DAY = Duration.ofDays(1);

  @AutoClose private final Drill drill = new Drill();

  private final Recovery recovery;

  RecoveryHistoriesDrillTest(@TempDir Path directory) {
    recovery = new Recovery(drill, directory);
    recovery.contracts = List.of(PAYOUT);
    drill.startShop();
  }

  @Test
  void fileThatEndsBeforeTheLoss_isRefused_whateverEndIsPassed() throws IOException {
    pay(orders(PAYOUT, "yesterday", 1));
    drill.pass(DAY);
    var lastFile = new Report(drill.bank.statement(), null, drill.now());
    pay(orders(PAYOUT, "today", 1));
    drill.order(orders(PAYOUT, "salary", 10), HOUR);
    loseAnHour(FAILOVER);

    recovery.wrongReports.add(lastFile);
    recovery.wrongReports.add(new Report(lastFile.lines(), null, drill.now()));
    recover(FAILOVER, "DUR143", "DUR144");
  }

  @Test
  void reportThatMissesAnEarlierFailover_isRefusedForItsPeriod() throws IOException {
    pay(orders(PAYOUT, "earlier", 1));
    drill.order(orders(PAYOUT, "salary", 10), HOUR);
    loseAnHour(FAILOVER);
    drill.pass(Duration.ofDays(3));
    drill.stopShop();

    Instant yesterday = drill.now().minus(DAY);
    recovery.wrongReports.add(new Report(List.of(), yesterday, null));
    recover(RESTORE, "DUR143");
  }

  @Test
  void emptyRecordOfAnotherAccount_isRefused() throws IOException {
    pay(orders(PAYOUT, "last-month", 1));
    pay(orders(CARD, "last-month", 1));
    drill.pass(Duration.ofDays(3));
    awaitHeartbeat();
    drill.order(orders(PAYOUT, "salary", 10), HOUR);
    drill.order(orders(CARD, "fee", 10), HOUR);
    loseAnHour(RESTORE);
    drill.pass(DAY);

    recovery.contracts = List.of(PAYOUT, CARD);
    recovery.wrongReports.add(new Report(List.of(), null, null));
    recover(RESTORE, "DUR147");
  }

  @Test
  void contractsThatHaveNeverPaid_areReleasedWithoutARecord() throws IOException {
    drill.order(orders(PAYOUT, "first", 2), HOUR.plusMinutes(30));
    drill.order(orders(CARD, "first", 2), HOUR.plusMinutes(30));
    loseAnHour(RESTORE);
    drill.pass(DAY);

    recovery.contracts = List.of(PAYOUT, CARD);
    recover(RESTORE, "DUR147");
  }

  @Test
  void debitThatWasRequestedBeforeTheRecord_needsOnlyALongerOne() throws IOException {
    List<Order> debits = orders(PAYOUT, "debit", 1);
    drill.place(debits, Handling.ACCEPT);
    drill.pass(Duration.ofDays(2));
    drill.owed.addAll(debits);
    drill
        .bank
        .change(each -> each.status() == Status.PENDING, Status.APPLIED)
        .forEach(each -> drill.shop().receiveWebhook(each, Outcome.applied("receipt")));
    drill.order(orders(PAYOUT, "salary", 2), HOUR);
    drill.order(orders(PAYOUT, "unsent", 2), HOUR.plusMinutes(30));
    loseAnHour(FAILOVER);

    List<Bank.Operation> recent =
        drill.bank.statement().stream().filter(each -> !debits.contains(each.order())).toList();
    recovery.wrongReports.add(new Report(recent, null, drill.now()));
    recover(FAILOVER, "DUR144");
  }

  @Test
  void declinedAndPendingPayouts_areNotSentAgain() throws IOException {
    pay(orders(PAYOUT, "earlier", 1));
    List<Order> declined = orders(PAYOUT, "declined", 3);
    List<Order> pending = orders(PAYOUT, "pending", 3);
    drill.bank.handle(declined, Handling.DECLINE);
    drill.bank.handle(pending, Handling.ACCEPT);
    drill.shop().place(concat(declined, pending), HOUR);
    loseAnHour(FAILOVER);
    drill.bank.handle(concat(declined, pending), Handling.PAY);

    recovery.hasProviderKeys = false;
    recovery.toFinish.put(
        "apply a newer record",
        () -> {
          drill.pass(Duration.ofDays(2));
          drill.bank.change(each -> each.order().equals(pending.get(0)), Status.APPLIED);
          drill.owed.add(pending.get(0));
          drill.bank.change(each -> each.status() == Status.PENDING, Status.REJECTED);
          recovery.applyCompleteRecord();
        });
    recover(FAILOVER, "DUR146");
  }

  @Test
  void pendingPayoutsThatAWebhookDeclinesLater_needANewerRecord() throws IOException {
    pay(orders(PAYOUT, "earlier", 1));
    List<Order> bounced = orders(PAYOUT, "bounced", 1);
    drill.bank.handle(bounced, Handling.ACCEPT);
    drill.shop().place(bounced, HOUR);
    loseAnHour(FAILOVER);
    drill.bank.handle(bounced, Handling.PAY);

    recovery.toFinish.put(
        "Pending jobs",
        () -> {
          drill.pass(Duration.ofDays(2));
          drill
              .bank
              .change(each -> each.status() == Status.PENDING, Status.REJECTED)
              .forEach(each -> drill.shop().receiveWebhook(each, Outcome.rejected("bounced")));
          if (recovery.lastOutput.contains("even if webhooks report")) {
            recovery.applyCompleteRecord();
          }
        });
    recover(FAILOVER);
  }

  @Test
  void ordersThatTheFormerServerTakesUntilItIsStopped_areRepeated() throws IOException {
    pay(orders(PAYOUT, "earlier", 1));
    List<Order> canceled = orders(PAYOUT, "canceled", 1);
    drill.shop().place(canceled, Drill.WEEK);
    loseAnHour(FAILOVER);
    drill.original.start();

    List<Order> loggedOrders = new ArrayList<>();
    List<String> loggedCommands = new ArrayList<>();
    Shop forgottenHost = drill.startHostOnOriginal();
    try {
      Consumer<String> takeOrders =
          name -> {
            List<Order> orders = orders(PAYOUT, name, 1);
            forgottenHost.place(orders, Drill.WEEK);
            drill.owedNextWeek.addAll(orders);
            loggedOrders.addAll(orders);
          };
      takeOrders.accept("first");
      recovery.onThePage.put(
          "Stop the former server",
          () -> {
            takeOrders.accept("last");
            canceled.forEach(forgottenHost::cancel);
            canceled.forEach(order -> loggedCommands.add(command("cancel", order)));
            forgottenHost.close();
            drill.original.stop();
          });
      List<Order> lostOrders = new ArrayList<>();
      recovery.onThePage.put(
          "take that from your logs",
          () -> {
            lostOrders.addAll(loggedOrders);
            recovery.commands.addAll(loggedCommands);
          });
      recovery.enqueues = () -> drill.shop().place(lostOrders, Drill.WEEK);
      recover(FAILOVER);
    } finally {
      forgottenHost.close();
    }
  }

  @Test
  void payoutsOfASecondAccount_areNeverReportedAsUnpaid() throws IOException {
    pay(List.of(Order.of("shop-1", PAYOUT, "earlier")));
    List<Order> payouts = orders(PAYOUT, "salary", 3);
    drill.order(payouts, HOUR);
    loseAnHour(FAILOVER);
    payouts.forEach(drill.shop()::cancel); // they look stuck, although they were paid

    // Each tenant has its own account. The first one's record alone would be accepted.
    List<Bank.Operation> ofFirstAccount =
        drill.bank.statement().stream()
            .filter(each -> each.order().scope().equals("shop-1"))
            .toList();
    recovery.wrongReports.add(new Report(ofFirstAccount, null, drill.now()));
    recovery.onThePage.put("all of its accounts and days into one", recovery.wrongReports::clear);
    recover(FAILOVER);
  }

  @Test
  void lostJobsThatCallbacksEnqueue_areLookedUp() throws IOException {
    List<Order> sales = orders(TRANSFER, Shop.WITH_A_FEE, 5);
    drill.order(sales, HOUR);
    sales.forEach(sale -> drill.owed.add(sale.fee()));
    loseAnHour(RESTORE);

    recovery.contracts = List.of(); // this provider has a lookup, but no file
    recovery.onThePage.put("Ask the providers", () -> drill.pass(HOUR.multipliedBy(2)));
    recover(RESTORE);
  }

  @Test
  void retryAfterALostCancellation_isRepeatedInTheLastStep() throws IOException {
    pay(orders(PAYOUT, "earlier", 1));
    List<Order> held = concat(orders(PAYOUT, "held", 1), orders(TRANSFER, "held", 1));
    drill.order(held, HOUR.plusMinutes(30));
    var outage = new Outage(drill);
    for (Order order : held) {
      recovery.commands.add(command("cancel", order));
      recovery.commands.add(command("retry --include-canceled", order));
    }
    drill.fence("flow pause --all --reason backlog");
    recovery.commands.forEach(command -> drill.fence(command + " --reason requested"));
    outage.happen(RESTORE);

    recover(RESTORE);
  }

  @Test
  void failoverThatNobodyAcknowledges_holdsOnlyManualJobsWhileTheKeysLast() throws IOException {
    pay(concat(orders(PAYOUT, "earlier", 1), orders(WALLET, "earlier", 1)));
    drill.order(orders(CARD, "lost", 1), HOUR);
    loseAnHour(FAILOVER);
    drill.pass(DAY.dividedBy(2));
    awaitHeartbeat();

    List<Order> keyed = orders(WALLET, "new", 1);
    List<Order> manual = orders(PAYOUT, "new", 1);
    pay(concat(keyed, manual));
    assertThat(drill.bank.payments())
        .map(Bank.Operation::order)
        .containsAll(keyed)
        .doesNotContainAnyElementsOf(manual);

    recovery.contracts = List.of();
    recovery.contractsWithoutARecord = List.of(PAYOUT);
    recover(FAILOVER);
  }

  @Test
  void recordThatComesADayLate_releasesKeyedJobsWhoseWindowHasPassed() throws IOException {
    drill.order(orders(CARD, "paid", 10), HOUR);
    drill.order(orders(CARD, "unpaid", 15), HOUR.plusMinutes(30));
    loseAnHour(RESTORE);

    recovery.contracts = List.of(CARD);
    recovery.onThePage.put("Ask the providers", () -> drill.pass(DAY));
    recover(RESTORE);
  }

  @Test
  void fiveThousandLostJobs_needFewerThanTenCommands() throws IOException {
    pay(concat(orders(CARD, "earlier", 1), orders(PAYOUT, "earlier", 1)));
    var outage = new Outage(drill);
    List<Order> lost = concat(orders(CARD, "lost", 1_250), orders(PAYOUT, "lost", 1_250));
    pay(lost);
    outage.happen(FAILOVER);

    recovery.contracts = List.of(CARD, PAYOUT);
    recovery.enqueues = () -> drill.shop().place(lost, Duration.ZERO);
    drill.commands.clear();
    recovery.follow(FAILOVER);

    assertThat(drill.commands).hasSizeLessThan(10);
    assertRecovered();
  }

  /** Returns as many orders for each of two tenants. */
  private static List<Order> orders(WorkContract<?, ?> contract, String name, int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> Order.ofBothTenants(contract, i + "-" + name))
        .flatMap(List::stream)
        .toList();
  }

  private static List<Order> concat(List<Order> first, List<Order> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  private void pay(List<Order> orders) {
    drill.order(orders, Duration.ZERO);
    drill.awaitIdle();
  }

  /** A loss interval begins at the last heartbeat, which a jump of the clock leaves behind. */
  private void awaitHeartbeat() {
    Drill.await().until(() -> drill.count("durable.live_worker") > 0);
  }

  private void loseAnHour(Outage.Cause cause) throws IOException {
    drill.awaitIdle();
    var outage = new Outage(drill);
    drill.pass(HOUR);
    drill.awaitIdle();
    outage.happen(cause);
  }

  private void recover(Outage.Cause cause, String... refusals) {
    recovery.follow(cause);
    assertRecovered();
    assertThat(recovery.refusals).containsExactly(refusals);
    assertThat(drill.commands)
        .as("decisions about single jobs")
        .noneMatch(each -> each.startsWith("work resolve"));
  }

  private void assertRecovered() {
    drill.assertPaymentsAreRight();
    assertThat(drill.query("work list --effect unknown")).isEmpty();
    assertThat(drill.query("conflicts list")).isEmpty();
  }
}

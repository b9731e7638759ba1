package shop;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.test.FakeStripe.Created;
import dev.handofffence.testing.Seed;
import dev.handofffence.tools.WorkStatistics;
import jakarta.mail.internet.MimeMessage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import shop.Monitoring.Alert;

/**
 * Checks what a {@link Month} costs its operators, and compares the shop's tables with the
 * providers' records.
 */
@ExtendWith(Seed.class)
@Timeout(value = 1, unit = TimeUnit.HOURS)
class MonthTest {
  /** The longest backoff or cooldown, the lookup delay, and the time that the page lingers. */
  private static final Duration RECOVERY = ofMinutes(15 + 5 + 5);

  @Test
  @Tag("nightly")
  void sixUnluckyDays_needNoNeedlessDecision(@TempDir Path directory) throws Exception {
    check(6, 12, new Mishap.Dice(Seed.value(), 5), directory);
  }

  @Test
  @Tag("nightly")
  void wholeMonth_needsNoNeedlessDecision(@TempDir Path directory) throws Exception {
    check(30, 60, new Mishap.Dice(Seed.value(), 1), directory);
  }

  private static void check(int days, int ordersPerDay, Mishap.Dice dice, Path directory)
      throws Exception {
    try (Month month = new Month(days, ordersPerDay, dice, directory)) {
      month.run();
      List<Alert> alerts = month.monitoring.alerts(directory);
      List<String> subjects = new ArrayList<>();
      for (MimeMessage message : month.providers.mail().messages()) {
        subjects.add(message.getSubject());
      }
      print(month, alerts, subjects);

      assertThat(month.backOffice.returned).isNotEmpty();
      assertThat(month.orders.list()).allSatisfy(order -> checkOrder(month, order, subjects));
      checkPayouts(month);
      checkDecisions(month);
      checkLateRejections(month, alerts);
      checkPages(month, alerts.stream().filter(Alert::isPage).toList());
    }
  }

  private static void checkOrder(Month month, ShopOrder order, List<String> subjects) {
    String customer = "cus_" + order.customerId;
    List<Created> payments =
        month.providers.stripe().payments().stream()
            .filter(payment -> customer.equals(payment.params().get("customer")))
            .toList();
    assertThat(payments).as(customer).hasSizeBetween(order.canceled ? 0 : 1, 1);
    if (payments.isEmpty()) {
      assertThat(order.payment).as(customer).isEqualTo("canceled");
      return;
    }
    Created payment = payments.get(0);
    List<Created> refunds = month.backOffice.refundsOf(payment);
    assertThat(refunds).as(customer).hasSizeLessThanOrEqualTo(order.canceled ? 1 : 0);
    assertThat(order.payment).as(customer).isIn(truthfulStatuses(month, order, payment, refunds));
    if (order.payment.equals("paid")) {
      assertThat(order.reference).isEqualTo(payment.id());
      assertThat(subjects).contains("Receipt for order " + order.id);
    }
  }

  private static List<String> truthfulStatuses(
      Month month, ShopOrder order, Created payment, List<Created> refunds) {
    boolean isRefunded = refunds.stream().anyMatch(refund -> refund.status().equals("succeeded"));
    if (!payment.status().equals("succeeded")) {
      String code =
          payment.params().containsValue("pm_usBankAccount_success")
              ? "account_closed"
              : "insufficient_funds";
      return order.canceled ? List.of(code, "canceled") : List.of(code);
    } else if (month.backOffice.returned.contains(payment.id())) {
      String unpaid = order.canceled ? "canceled" : "debit_not_authorized";
      return List.of(isRefunded ? "repaid_twice" : unpaid);
    } else if (!order.canceled) {
      return List.of("paid");
    }
    assertThat(refunds).as("refunds of a canceled order").hasSize(1);
    return List.of(isRefunded ? "refunded" : "refund_failed");
  }

  private static void checkPayouts(Month month) {
    Map<String, String> effects =
        month
            .db
            .fetch("SELECT id, effect FROM payout")
            .intoMap(row -> row.get(0, String.class), row -> row.get(1, String.class));
    assertThat(effects.values()).containsOnly("YES");
    assertThat(month.bank.transfers)
        .map(PayoutBank.Transfer::payout)
        .containsExactlyInAnyOrderElementsOf(effects.keySet());
  }

  /** No retry with a key can settle a transfer, which has none, or a charge that was canceled. */
  private static void checkDecisions(Month month) {
    assertThat(month.operator.conflicts()).isEmpty();
    assertThat(month.operator.tools().statistics(WorkStatistics.Period.HOUR).unfinished())
        .isEmpty();
    assertThat(month.decisions)
        .allSatisfy(decision -> {
          assertThat(decision.contract()).isIn("transfer", "canceled charge-card");
          assertThat(decision.reason()).isEqualTo("not_found");
          assertThat(decision.providerHasIt()).isFalse();
        });
  }

  /** Failed and returned debits are visible, but are no incident. */
  private static void checkLateRejections(Month month, List<Alert> alerts) {
    assertThat(month.monitoring.series())
        .contains(
            "fence_late_rejections{contract=\"charge-card\"}",
            "fence_late_rejections_consecutive{contract=\"charge-card\"}");
    assertThat(alerts).map(Alert::name).doesNotContain("FenceJobsRejectedLater");
  }

  private static void checkPages(Month month, List<Alert> pages) {
    List<Alert> outage = lastingThrough(pages, month.outageAt, Month.OUTAGE);
    List<Alert> release = lastingThrough(pages, month.badReleaseAt, Month.BAD_RELEASE);

    assertThat(outage)
        .map(Alert::contract)
        .contains("charge-card", "transfer")
        .doesNotHaveDuplicates();
    assertThat(release)
        .map(page -> page.name() + " " + page.contract())
        .containsExactlyInAnyOrder(
            "FenceAttemptsFailing charge-card", "FenceCallbacksFailing transfer");
    assertThat(pages).hasSize(outage.size() + release.size());
  }

  /** Returns the pages that begin during an incident, and end soon after it. */
  private static List<Alert> lastingThrough(List<Alert> pages, Duration start, Duration length) {
    return pages.stream()
        .filter(page ->
            isWithin(page.from(), start, length)
                && isWithin(page.until(), start.plus(length), RECOVERY))
        .toList();
  }

  private static boolean isWithin(Duration time, Duration start, Duration length) {
    return time.compareTo(start) >= 0 && time.compareTo(start.plus(length)) <= 0;
  }

  private static void print(Month month, List<Alert> alerts, List<String> subjects) {
    System.out.printf(
        Locale.ROOT,
        "Month: %s jobs, %d returned debits (%d after a refund, %d repaid twice), %d mails (%d duplicates), outage at %s, bad release at %s%n",
        month.db.fetchValue("SELECT count(*) FROM durable.all_work"),
        month.backOffice.returned.size(),
        month.backOffice.returnedAfterRefund.size(),
        month.orders.list().stream().filter(order -> order.payment.equals("repaid_twice")).count(),
        subjects.size(),
        subjects.size() - Set.copyOf(subjects).size(),
        month.outageAt,
        month.badReleaseAt);
    alerts.forEach(System.out::println);
    month.decisions.forEach(System.out::println);
  }
}

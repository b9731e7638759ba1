package shop;

import static java.time.Duration.ofDays;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.stripe.StripeSettlements;
import dev.handofffence.test.FakeStripe;
import dev.handofffence.test.FakeStripe.Created;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * What Stripe does after a request: it settles and returns debits, and sends events and reports.
 */
final class StripeBackOffice {
  /** This customer's debit always succeeds and is returned as late as possible. */
  static final String LATE_RETURNER = "cus_3";

  private static final int LAST_RETURN_DAY = 50;
  private static final DateTimeFormatter REPORT_TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);

  /** The IDs of the payments that the bank has taken back. */
  final Set<String> returned = new HashSet<>();

  /** Those of them that had been refunded before. */
  final Set<String> returnedAfterRefund = new HashSet<>();

  private final FakeStripe stripe;
  private final Timeline timeline;
  private final Mishap.Dice dice;
  private final ShopClient shop;
  private final Map<String, String> customersByOperation = new HashMap<>();
  private final Map<Long, List<String>> rowsByDay = new HashMap<>();

  StripeBackOffice(FakeStripe stripe, Timeline timeline, Mishap.Dice dice, ShopClient shop) {
    this.stripe = stripe;
    this.timeline = timeline;
    this.dice = dice;
    this.shop = shop;
  }

  /** Plans the future of the payments and refunds that are new. */
  void catchUp() throws Exception {
    for (Created payment : stripe.payments()) {
      String customer = requireNonNull(payment.params().get("customer"));
      if (customersByOperation.put(payment.id(), customer) == null) {
        beginPayment(payment, customer);
      }
    }
    for (Created refund : stripe.refunds()) {
      String customer =
          requireNonNull(customersByOperation.get(refund.params().get("payment_intent")));
      if (customersByOperation.put(refund.id(), customer) == null) {
        beginRefund(refund, customer);
      }
    }
  }

  private void beginPayment(Created payment, String customer) throws Exception {
    if (!payment.status().equals("requires_payment_method")) {
      addRow("charge", payment);
    }
    if (payment.status().equals("processing")) {
      timeline.after(dice.days("settlement" + customer, 3, 4, 5), () -> settle(payment, customer));
    } else {
      announce(stripe.update(payment.id(), payment.status()), "payment" + customer);
    }
  }

  private void settle(Created debit, String customer) throws Exception {
    boolean isLate = customer.equals(LATE_RETURNER);
    if (!isLate && dice.hits(Mishap.FAILED_DEBIT, customer)) {
      addRow("charge_failure", debit);
      announce(stripe.decline(debit.id(), "account_closed"), "payment" + customer);
      return;
    }
    announce(stripe.update(debit.id(), "succeeded"), "payment" + customer);
    if (isLate || dice.hits(Mishap.RETURNED_DEBIT, customer)) {
      Duration delay =
          isLate
              ? ofDays(LAST_RETURN_DAY)
              : dice.days("return" + customer, 0, 1, 2, 3, 4, 5, 12, 20, 35, LAST_RETURN_DAY);
      timeline.after(delay, () -> takeBack(debit, customer));
    }
  }

  private void takeBack(Created debit, String customer) throws Exception {
    returned.add(debit.id());
    if (refundsOf(debit).stream().anyMatch(refund -> refund.status().equals("succeeded"))) {
      returnedAfterRefund.add(debit.id());
    }
    addRow("dispute", debit);
    announce(stripe.dispute(debit.id(), "debit_not_authorized"), "return" + customer);
  }

  private void beginRefund(Created refund, String customer) throws Exception {
    addRow("refund", refund);
    announce(stripe.update(refund.id(), refund.status()), "refund" + customer);
    if (dice.hits(Mishap.FAILED_REFUND, customer)) {
      timeline.after(
          ofDays(3),
          () -> {
            addRow("refund_failure", refund);
            announce(stripe.update(refund.id(), "failed"), "failed refund" + customer);
          });
    }
  }

  List<Created> refundsOf(Created payment) {
    return stripe.refunds().stream()
        .filter(refund -> payment.id().equals(refund.params().get("payment_intent")))
        .toList();
  }

  private void announce(FakeStripe.Event event, String subject) throws Exception {
    if (dice.hits(Mishap.MISSING_WEBHOOK, subject)) {
      return;
    }
    if (dice.hits(Mishap.LATE_WEBHOOK, subject)) {
      timeline.after(dice.days("webhook" + subject, 0, 1, 2), () -> deliver(event));
    } else {
      deliver(event);
    }
    if (dice.hits(Mishap.REPEATED_WEBHOOK, subject)) {
      timeline.after(Duration.ZERO, () -> deliver(event));
    }
  }

  /** Like Stripe, signs each delivery anew and repeats one that has failed. */
  private void deliver(FakeStripe.Event event) throws Exception {
    if (post(event) != 200) {
      timeline.after(Duration.ZERO, () -> assertThat(post(event)).isEqualTo(200));
    }
  }

  private int post(FakeStripe.Event event) throws Exception {
    return shop.webhook(event.body(), stripe.sign(event.body(), Instant.now()).signature())
        .statusCode();
  }

  private void addRow(String category, Created operation) {
    Map<String, String> row = new HashMap<>();
    String prefix = category.startsWith("refund") ? "refund_" : "payment_";
    operation.params().forEach((name, value) -> row.put(prefix + name, value));
    boolean isCard = operation.params().getOrDefault("payment_method", "").startsWith("pm_card");
    row.put("created_utc", REPORT_TIME.format(timeline.instantOf(timeline.now())));
    row.put("reporting_category", category);
    row.put("source_id", operation.id());
    row.put("payment_intent_id", operation.params().getOrDefault("payment_intent", operation.id()));
    row.put("payment_method_type", isCard ? "card" : "us_bank_account");
    rowsByDay
        .computeIfAbsent(timeline.now().toDays(), day -> new ArrayList<>())
        .add(
            StripeSettlements.columns().stream()
                .map(column -> row.getOrDefault(column, ""))
                .collect(joining(",")));
  }

  /** Returns the itemized report of a day as CSV. */
  String report(long day) {
    return String.join(",", StripeSettlements.columns())
        + "\n"
        + String.join("\n", rowsByDay.getOrDefault(day, List.of()));
  }
}

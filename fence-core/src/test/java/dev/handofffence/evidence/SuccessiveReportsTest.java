package dev.handofffence.evidence;

import static dev.handofffence.evidence.Shop.ORDER;
import static dev.handofffence.operator.WorkConflict.Kind.AMOUNT_DIFFERS;
import static dev.handofffence.operator.WorkConflict.Kind.DUPLICATE_EFFECT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Amount;
import dev.handofffence.Effect;
import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.evidence.Bank.Reply;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.SettlementResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.testing.Seed;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests reports that each know only something about a payout of EUR 10, whose call has timed out.
 * Semicolons separate the reports. A line is its kind, followed by the bank's ID if it has one.
 */
@ExtendWith(Seed.class)
class SuccessiveReportsTest {

  private static final List<String> KINDS =
      List.of("paid", "pending", "declined", "credit", "reversed", "small", "rur");

  @AutoClose private final Shop shop = new Shop();

  @BeforeEach
  void timeOut() {
    shop.deploy(Shop.contract(ProviderSafety.MANUAL_RESOLUTION).amount(order -> euros(1000)));
    shop.attempt(ORDER, Reply.PAY_THEN_TIME_OUT, Reply.PAY_THEN_TIME_OUT);
  }

  @ParameterizedTest
  @CsvSource({
    "paid; paid:A; paid; paid:A, YES, false",
    "pending; paid:A, YES, false",
    "paid; pending:A; paid:A, YES, false",
    "paid; small:F; paid:A, YES, false",
    "paid; paid:A; reversed:A; paid, UNKNOWN, false",
    "paid; reversed; paid:A, UNKNOWN, false",
    "paid; paid:A; paid:B, YES, true",
    "paid; paid:A paid:B, YES, true",
    "paid; paid paid:A, YES, true",
    "paid paid:A, YES, true",
    "paid paid, YES, true",
    "paid paid credit, YES, true",
    "paid credit paid paid, YES, true",
    "paid:A small:F; reversed:A, UNKNOWN, false"
  })
  void paymentWhoseIdArrivesLater_isOnePayment(String reports, Effect effect, boolean isDuplicate) {
    SettlementResult last = apply(reports);

    assertThat(last.duplicates()).hasSize(isDuplicate ? 1 : 0);
    assertThat(shop.conflicts(ORDER).contains(DUPLICATE_EFFECT)).isEqualTo(isDuplicate);
    assertThat(shop.effect(ORDER)).isEqualTo(effect);
  }

  @Test
  void webhook_namesThePaymentOfAStatementWithoutIds() {
    apply("paid");

    shop.webhook(shop.bank.first(ORDER));

    assertThat(shop.work(ORDER).reference()).contains(shop.bank.first(ORDER).reference);
    shop.reconcile(false); // another account's statement, which opens no conflict for a listed job
    assertThat(apply("paid").agrees()).isTrue();
    assertThat(shop.conflicts(ORDER)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"paid credit paid, YES", "paid credit, UNKNOWN", "paid, UNKNOWN"})
  void returnedPayment_isNeitherTheRetry_norItsDuplicate(String month, Effect effect) {
    apply("credit");
    shop.resolve(WorkFilter.byKey(ORDER), Outcome.rejected("AC04"));
    shop.retry(WorkFilter.byKey(ORDER).includingRejected());
    shop.run();
    assertThat(shop.bank.requests(ORDER)).isEqualTo(2);

    assertThat(apply(month + "; " + month).duplicates()).isEmpty();
    assertThat(shop.conflicts(ORDER)).doesNotContain(DUPLICATE_EFFECT);
    assertThat(shop.effect(ORDER)).isEqualTo(effect);
  }

  @ParameterizedTest
  @CsvSource({
    "rur, paid, YES",
    "small, paid; small; paid, YES",
    "small:A, paid:A, YES",
    "small, paid:A, YES",
    "small:F, paid:A, YES",
    "small, small, UNKNOWN",
    "small:A, declined:A; paid:A, UNKNOWN",
    "small, credit; paid, UNKNOWN"
  })
  void exactLine_endsTheDoubtAboutAnAmount(String first, String later, Effect effect) {
    assertThat(apply(first).contradicted()).isEmpty();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);
    assertThat(shop.conflicts(ORDER)).containsExactly(AMOUNT_DIFFERS);

    SettlementResult last = apply(later);

    assertThat(shop.effect(ORDER)).isEqualTo(effect);
    if (effect == Effect.YES) {
      assertThat(last.agrees()).isTrue();
      assertThat(shop.state(ORDER)).isEqualTo(WorkState.SUCCEEDED);
      assertThat(shop.conflicts(ORDER)).containsExactly(AMOUNT_DIFFERS);
    }
  }

  @ParameterizedTest
  @CsvSource({"paid:A small:F, reversed:A", "small:A paid:A, reversed:A", "paid small, reversed"})
  void feeBesideThePayment_doesNotOutliveItsReturn(String first, String later) {
    shop.attempt("accepted", Reply.ACCEPT);
    String id = ":" + shop.bank.first("accepted").reference;
    assertThat(apply("accepted", first.replace(":A", id)).agrees()).isTrue();
    assertThat(shop.effect("accepted")).isEqualTo(Effect.YES);

    assertThat(apply("accepted", later.replace(":A", id)).agrees()).isTrue();
    apply("accepted", first.replace(":A", id));

    assertThat(shop.effect("accepted")).isEqualTo(Effect.NO);
    assertThat(shop.conflicts("accepted")).isEmpty();
  }

  /** Copies of lines change nothing, but carry the report past the 40,000 that fit in memory. */
  @Test
  @Tag("slow")
  void anyReport_hasOneResult_inMemoryAndOnDisk() {
    Random random = new Random(Seed.value());
    List<SettlementLine> small = new ArrayList<>();
    for (int n = 0; n < 40; n++) {
      String order = "order" + n;
      shop.enqueue(order, random.nextBoolean() ? Reply.PAY_THEN_TIME_OUT : Reply.ACCEPT);
      UUID key = shop.work(order).providerKey();
      for (int lines = random.nextInt(6); lines > 0; lines--) {
        String kind = KINDS.get(random.nextBoolean() ? 0 : random.nextInt(KINDS.size()));
        SettlementLine line = line(kind + (random.nextInt(4) > 0 ? "" : ":" + order + lines), key);
        small.add(random.nextBoolean() ? line : line.originalAmount(euros(1000)));
      }
      small.addAll(n % 4 == 0 ? List.of(line("credit", key), line("paid", key)) : List.of());
    }
    shop.settle();
    Collections.shuffle(small, random);
    List<SettlementLine> copies = new ArrayList<>();
    for (int n = 0; n < 820; n++) {
      shop.enqueue("filler" + n);
      SettlementLine line = line("declined", shop.work("filler" + n).providerKey()).lineId("1");
      copies.addAll(Collections.nCopies(100, line));
    }
    List<SettlementLine> large = new ArrayList<>(copies);
    int[] places = random.ints(small.size(), 0, copies.size()).sorted().toArray();
    for (int i = 0; i < places.length; i++) {
      large.add(places[i] + i, small.get(i));
    }
    copies.stream().distinct().forEach(small::add);

    SettlementResult inMemory = shop.reconcile(true, small.toArray(SettlementLine[]::new));
    SettlementResult onDisk = shop.reconcile(false, large.toArray(SettlementLine[]::new));

    assertThat(inMemory.resolved()).isPositive();
    assertThat(contentOf(onDisk)).isEqualTo(contentOf(inMemory));
  }

  private static List<Object> contentOf(SettlementResult result) {
    return List.of(
        result.resolved(),
        result.duplicates(),
        result.withoutJob(),
        result.missing(),
        result.contradicted(),
        result.keyNotRead(),
        result.amountDifferences(),
        result.compared(),
        result.uncompared(),
        result.totals());
  }

  private SettlementResult apply(String reports) {
    return apply(ORDER, reports);
  }

  /** Returns the result of the last report. */
  private SettlementResult apply(String order, String reports) {
    UUID key = shop.work(order).providerKey();
    List<SettlementResult> results = new ArrayList<>();
    for (String report : reports.split("; ", -1)) {
      Stream<SettlementLine> lines = Stream.of(report.split(" ", -1)).map(each -> line(each, key));
      results.add(shop.reconcile(false, lines.toArray(SettlementLine[]::new)));
    }
    return results.getLast();
  }

  private static SettlementLine line(String text, UUID key) {
    String[] parts = text.split(":", -1);
    String id = parts.length > 1 ? parts[1] : key.toString();
    SettlementLine line =
        switch (parts[0]) {
          case "paid" -> SettlementLine.applied(id).amount(euros(-1000));
          case "pending" -> SettlementLine.pending(id).amount(euros(-1000));
          case "declined" -> SettlementLine.rejected("AC04", id);
          case "credit" -> SettlementLine.opposite(id).amount(euros(1000));
          case "reversed" -> SettlementLine.reversed("AC04", id).amount(euros(1000));
          case "small" -> SettlementLine.applied(id).amount(euros(-100));
          case "rur" -> SettlementLine.applied(id).amount(Amount.ofMinorUnits(-1000, "RUR"));
          default -> throw new IllegalArgumentException(text);
        };
    return line.providerKey(key);
  }

  private static Amount euros(long cents) {
    return Amount.ofMinorUnits(cents, "EUR");
  }
}

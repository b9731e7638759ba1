package dev.handofffence.evidence;

import static dev.handofffence.evidence.Shop.ORDER;
import static dev.handofffence.operator.WorkConflict.Kind.AMOUNT_DIFFERS;
import static dev.handofffence.operator.WorkConflict.Kind.DUPLICATE_EFFECT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.handofffence.Amount;
import dev.handofffence.Effect;
import dev.handofffence.Outcome;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.evidence.Bank.Reply;
import dev.handofffence.fixture.Keys;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.Settlement;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.SettlementResult;
import dev.handofffence.operator.SettlementResult.AmountDifference;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests reports whose outcomes are right, but which book too much, too little or too often. */
class SettlementAmountTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("daily report").actor("anna");
  private static final Settlement PAST =
      Settlement.of(Shop.CONTRACT, Instant.EPOCH, Instant.ofEpochSecond(1));

  @AutoClose private final Shop shop = new Shop();
  private final WorkOperator operator = shop.store.operator();

  @BeforeEach
  void declareAmounts() {
    shop.deploy(Shop.contract(ProviderSafety.MANUAL_RESOLUTION).amount(order -> euros(1000)));
  }

  @ParameterizedTest
  @CsvSource({"1000, EUR, true", "-1000, EUR, true", "10000, EUR, false"})
  void otherAmount_isAConflict_thatChangesNoEffect(long cents, String currency, boolean agrees) {
    shop.attempt(ORDER, Reply.PAY_THEN_TIME_OUT);
    Amount reported = Amount.ofMinorUnits(cents, currency);
    SettlementLine line = applied(ORDER).amount(reported);

    SettlementResult preview = shop.reconcile(true, line);
    SettlementResult result = shop.reconcile(false, line);

    assertThat(result).isEqualTo(preview);
    assertThat(result.agrees()).isEqualTo(agrees);
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    assertThat(shop.conflicts(ORDER)).isEqualTo(agrees ? List.of() : List.of(AMOUNT_DIFFERS));
    assertThat(result.amountDifferences())
        .extracting(
            each -> each.job().key(), AmountDifference::expected, AmountDifference::reported)
        .isEqualTo(agrees ? List.of() : List.of(tuple(ORDER, euros(1000), reported)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anotherWrongAmount_opensANewConflict(boolean isEncrypted) throws Exception {
    shop.attempt(ORDER);
    Keys keys = new Keys();
    WorkOperator own = isEncrypted ? operator.encryption(keys.original()) : operator;
    SettlementLine first = applied(ORDER).amount(euros(950));
    SettlementLine stranger = SettlementLine.applied("x").amount(euros(777));
    own.settlements().applyReport(PAST, Stream.of(first, stranger), AUDIT);
    own.acknowledge(own.conflicts().getFirst(), AUDIT);
    if (isEncrypted) {
      shop.store.workStore().encrypt(keys.original(), AUDIT);
    }

    for (long cents : List.of(-950L, 99_900L, 99_900L)) {
      SettlementLine other = stranger.reference("y");
      own.settlements().applyReport(PAST, Stream.of(first.amount(euros(cents)), other), AUDIT);
    }

    assertThat(own.conflicts())
        .map(each -> each.reportedAmount().orElseThrow())
        .containsExactly(euros(99_900));
    assertThat(own.settlements().foreignOperations())
        .map(each -> each.amount().orElseThrow())
        .containsExactly(euros(777), euros(777));
    assertThat(operator.conflicts().getFirst().reportedAmount().isEmpty()).isEqualTo(isEncrypted);
    assertThat(operator.settlements().foreignOperations())
        .allMatch(each -> each.amount().isEmpty() == isEncrypted);
  }

  @Test
  void reportedAmount_isNoResult_andIsPurged() {
    shop.attempt(ORDER, Reply.PAY_THEN_TIME_OUT);
    shop.reconcile(false, applied(ORDER).amount(euros(5000)));
    operator.acknowledge(operator.conflicts().getFirst(), AUDIT);
    shop.run();
    String amounts = "SELECT count(amount) FROM durable.outcome";
    assertThat(shop.store.database.queryValue(amounts)).isEqualTo("1");
    assertThat(shop.work(ORDER).result()).isEmpty();

    shop.purge();

    assertThat(shop.store.database.queryValue(amounts)).isEqualTo("0");
  }

  @Test
  void amountOfALineWithoutAJob_doesNotBecomeItsResult() throws Exception {
    shop.attempt("other");
    UUID key = shop.futureProviderKey(ORDER);
    shop.reconcileLine(SettlementLine.applied("early").providerKey(key).amount(euros(1000)));

    shop.attempt(ORDER);

    assertThat(shop.conflicts(ORDER)).isNotEmpty();
    assertThat(shop.store.database.queryValue("SELECT count(result) FROM durable.outcome"))
        .isEqualTo("0");
  }

  @Test
  void conflicts_areAcknowledgedTogether_exceptThoseOfAnUnknownEffect() {
    List.of("a", "b", "c").forEach(shop::attempt);
    shop.attempt("unknown", Reply.PAY_THEN_TIME_OUT);
    shop.reconcile(
        false,
        Stream.of("a", "b", "c", "unknown")
            .map(order -> returned(order).amount(euros(1)))
            .toArray(SettlementLine[]::new));
    List<WorkConflict> all =
        operator.conflicts().stream().filter(each -> each.kind() == AMOUNT_DIFFERS).toList();

    CommandResult preview = operator.dryRun().tools().conflictGroups().acknowledge(all, AUDIT);
    CommandResult result = operator.tools().conflictGroups().acknowledge(all, AUDIT);

    for (CommandResult each : List.of(preview, result)) {
      assertThat(each.changed()).isEqualTo(3);
      assertThat(each.refused()).isEqualTo(Map.of(Problem.EVIDENCE_REQUIRED, 1L));
    }
    assertThat(operator.tools().conflictGroups().acknowledge(all, AUDIT).changed()).isZero();
    assertThat(shop.conflicts("unknown")).contains(AMOUNT_DIFFERS);
    assertThat(shop.conflicts("a")).doesNotContain(AMOUNT_DIFFERS);
    assertThat(
            shop.store.database.queryValue(
                "SELECT count(DISTINCT xmin::text) = 1 FROM durable.work_event WHERE event = 'acknowledge'"))
        .startsWith("t");
  }

  @Test
  void statusReport_isNoProofThatAStatementListsAPayment() {
    shop.attempt("known");
    shop.attempt(ORDER, Reply.PAY_THEN_TIME_OUT);
    List<String> orders = List.of("known", ORDER);
    operator
        .settlements()
        .applyReport(
            Settlement.ofStatuses(Shop.CONTRACT), orders.stream().map(this::applied), AUDIT);

    assertThat(shop.reconcile(false).missing()).hasSize(2);
    assertThat(orders).map(shop::conflicts).containsOnly(List.of(WorkConflict.Kind.MISSING_EFFECT));

    assertThat(shop.reconcile(false, applied("known"), applied(ORDER)).agrees()).isTrue();
    assertThat(operator.conflicts()).isEmpty();
  }

  @Test
  void acknowledgedDifference_staysClosed_butAShortReturnIsNews() {
    shop.attempt(ORDER);
    SettlementLine tenfold = applied(ORDER).amount(euros(10_000));
    shop.reconcile(false, tenfold);
    assertThat(operator.tools().conflictGroups().jobsInConflict(List.of(shop.view(ORDER))))
        .hasSize(1);
    assertThat(operator.conflicts().get(0).reference()).contains(tenfold.reference());
    assertThat(operator.acknowledge(operator.conflicts().get(0), AUDIT)).isTrue();

    assertThat(shop.reconcile(false, tenfold).amountDifferences()).hasSize(1);
    assertThat(shop.conflicts(ORDER)).isEmpty();

    shop.reconcile(false, SettlementLine.reversed("AC04", tenfold.reference()).amount(euros(700)));
    assertThat(shop.conflicts(ORDER)).containsExactly(AMOUNT_DIFFERS);
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
  }

  @ParameterizedTest
  @CsvSource({"100, EUR", "0, USD", "1000, USD", "1001, EUR"})
  void returnOfAnotherAmount_isLeftToAnOperator(long cents, String currency) {
    shop.attempt(ORDER);
    SettlementLine line = returned(ORDER).amount(Amount.ofMinorUnits(cents, currency));

    assertThat(shop.reconcile(false, applied(ORDER), line).amountDifferences()).hasSize(1);
    var details = shop.details(ORDER);
    shop.reconcile(false, applied(ORDER), line);
    shop.run();

    assertThat(shop.details(ORDER).history()).isEqualTo(details.history());
    assertThat(shop.conflicts(ORDER)).containsExactly(AMOUNT_DIFFERS);
    assertThat(shop.callbacks(ORDER)).map(Shop.Notification::effect).containsExactly(Effect.YES);

    shop.correct(WorkFilter.byKey(ORDER), Outcome.reversed("AC04", reference(ORDER)));
    operator.acknowledge(operator.conflicts().get(0), AUDIT);
    shop.reconcile(false, applied(ORDER), line);
    shop.run();

    assertThat(shop.conflicts(ORDER)).isEmpty();
    assertThat(shop.callbacks(ORDER))
        .map(Shop.Notification::effect)
        .containsExactly(Effect.YES, Effect.NO);
  }

  @Test
  void partialReturn_leavesAnUnknownEffectUnknown() {
    shop.attempt(ORDER, Reply.PAY_THEN_TIME_OUT);

    shop.reconcile(false, returned(ORDER).amount(euros(100)));

    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);
    assertThat(shop.conflicts(ORDER)).containsExactly(AMOUNT_DIFFERS);
    shop.resolve(WorkFilter.byKey(ORDER), Outcome.applied("receipt", reference(ORDER)));
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
  }

  @ParameterizedTest
  @CsvSource({
    "-1000, 1, false, NO",
    "-1000, 1, true, NO",
    "10000, 1, false, YES",
    "10000, 1, true, YES",
    "1000, 2, false, YES",
    "1000, 2, true, YES"
  })
  void returnOfTheJobsAmount_countsOnlyIfThatWasPaid(
      long paid, int times, boolean isLater, Effect effect) {
    shop.attempt(ORDER);
    List<SettlementLine> lines =
        new ArrayList<>(Collections.nCopies(times, applied(ORDER).amount(euros(paid))));
    if (isLater) {
      shop.reconcile(false, lines.toArray(SettlementLine[]::new));
      lines.clear();
    }
    lines.add(0, returned(ORDER).amount(euros(1000)));

    SettlementResult result = shop.reconcile(false, lines.toArray(SettlementLine[]::new));

    assertThat(shop.effect(ORDER)).isEqualTo(effect);
    assertThat(result.agrees()).isEqualTo(effect == Effect.NO);
  }

  @ParameterizedTest
  @CsvSource({"100, YES", "1000, NO"})
  void jobWithoutAnAmount_hasItsReturnComparedWithItsPayment(long cents, Effect effect) {
    shop.deploy(ProviderSafety.MANUAL_RESOLUTION);
    shop.attempt(ORDER);

    SettlementResult result =
        shop.reconcile(
            false, applied(ORDER).amount(euros(1000)), returned(ORDER).amount(euros(cents)));

    assertThat(shop.effect(ORDER)).isEqualTo(effect);
    assertThat(result.agrees()).isEqualTo(effect == Effect.NO);
  }

  @Test
  void returnWithNothingToCompare_isLeftToAnOperator() {
    shop.deploy(ProviderSafety.MANUAL_RESOLUTION);
    shop.attempt(ORDER);
    SettlementLine line = returned(ORDER).amount(euros(100));

    assertThat(shop.reconcile(false, applied(ORDER), line).contradicted()).hasSize(1);
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    assertThat(shop.conflicts(ORDER)).containsExactly(AMOUNT_DIFFERS);

    shop.correct(WorkFilter.byKey(ORDER), Outcome.reversed("AC04", reference(ORDER)));
    assertThat(shop.reconcile(false, line).agrees()).isTrue();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.NO);
  }

  @ParameterizedTest
  @CsvSource({"100, false", "1000, true"})
  void returnThatPrecedesItsJobsReference_countsOnlyOnceItIsCompared(
      long cents, boolean endsDispute) {
    shop.attempt(ORDER, Reply.PAY_THEN_TIME_OUT);
    SettlementLine keyless = SettlementLine.reversed("AC04", reference(ORDER)).amount(euros(cents));
    shop.reconcile(false, keyless);

    shop.reconcile(false, applied(ORDER).amount(euros(1000)));
    shop.settle();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);
    assertThat(shop.conflicts(ORDER)).isNotEmpty();

    shop.reconcile(false, keyless);
    assertThat(shop.conflicts(ORDER).isEmpty()).isEqualTo(endsDispute);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void oppositeLine_isNeitherAPaymentNorAReversal(boolean hasPayment) {
    shop.attempt(ORDER, Reply.PAY_THEN_TIME_OUT);
    SettlementLine credit =
        SettlementLine.opposite(reference(ORDER))
            .providerKey(shop.work(ORDER).providerKey())
            .amount(euros(1000));
    SettlementLine[] report =
        hasPayment
            ? new SettlementLine[] {applied(ORDER).amount(euros(1000)), credit}
            : new SettlementLine[] {credit};

    SettlementResult result = shop.reconcile(false, report);
    shop.reconcile(false, report);

    assertThat(shop.effect(ORDER)).isEqualTo(hasPayment ? Effect.YES : Effect.UNKNOWN);
    assertThat(shop.conflicts(ORDER)).containsExactly(AMOUNT_DIFFERS);
    assertThat(result.contradicted()).hasSize(1);
    assertThat(result.totals().get(0).applied()).isEqualTo(euros(hasPayment ? 1000 : 0));
    assertThat(result.totals().get(0).reversed()).isEqualTo(euros(1000));
  }

  @ParameterizedTest
  @CsvSource({
    "decline; fee, UNKNOWN",
    "fee; decline, UNKNOWN",
    "decline fee, UNKNOWN",
    "fee; fee, UNKNOWN",
    "pendingFee; fee; decline, UNKNOWN",
    "foreignFee; decline, UNKNOWN",
    "payment; return fee, UNKNOWN",
    "payment; return; fee, UNKNOWN",
    "payment; fee, YES",
    "fee; payment, YES"
  })
  void feeWithTheJobsKey_isNotItsPayment(String reports, Effect effect) {
    shop.deploy(Shop.contract(ProviderSafety.RECONCILE_BEFORE_RETRY).amount(order -> euros(1000)));
    shop.enqueue(ORDER);
    shop.runAndReport(Bank.Status.DECLINED, Outcome.accepted(Duration.ofDays(5)));
    UUID key = shop.work(ORDER).providerKey();
    Map<String, SettlementLine> lines =
        Map.of(
            "payment", applied(ORDER).amount(euros(-1000)),
            "return", returned(ORDER).amount(euros(1000)),
            "decline", SettlementLine.rejected("AC04", reference(ORDER)),
            "fee", SettlementLine.applied("fee").amount(euros(-30)),
            "pendingFee", SettlementLine.pending("fee").amount(euros(-30)),
            "foreignFee", SettlementLine.applied("fee").amount(Amount.ofMinorUnits(5000, "JPY")));

    for (String report : reports.split("; ", -1)) {
      Stream<SettlementLine> listed = Stream.of(report.split(" ", -1)).map(lines::get);
      shop.reconcile(
          false, listed.map(line -> line.providerKey(key)).toArray(SettlementLine[]::new));
    }
    shop.settle();

    assertThat(shop.effect(ORDER)).isEqualTo(effect);
    assertThat(shop.conflicts(ORDER)).contains(AMOUNT_DIFFERS);
    assertThat(shop.bank.charges(ORDER)).isZero();
  }

  @ParameterizedTest
  @CsvSource({"30, true, 0", "30, false, 0", "1000, true, 1", "1000, false, 1", "1001, true, 1"})
  void smallerLineBesideThePayment_isAFee(long cents, boolean hasItsReference, int duplicates) {
    shop.attempt(ORDER);
    SettlementLine payment = applied(ORDER).amount(euros(-1000));
    SettlementLine other =
        (hasItsReference ? payment : payment.reference("other")).amount(euros(-cents));

    SettlementResult result = shop.reconcile(false, other, payment);

    assertThat(result.duplicates()).hasSize(duplicates);
    assertThat(shop.conflicts(ORDER).isEmpty()).isEqualTo(duplicates == 0);
    assertThat(result.totals().getFirst().fees()).isEqualTo(euros(duplicates == 0 ? cents : 0));
  }

  @Test
  void feeBesideAPendingPayment_doesNotSettleIt() {
    shop.attempt(ORDER, Reply.ACCEPT);
    SettlementLine pending = SettlementLine.pending(reference(ORDER)).amount(euros(1000));

    shop.reconcile(false, pending, applied(ORDER).amount(euros(30)));

    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void oldLineWithoutAnId_doesNotDecideTheRetry(boolean wasReturned) {
    shop.attempt(ORDER, wasReturned ? Reply.ACCEPT : Reply.DECLINE, Reply.ACCEPT);
    UUID key = shop.work(ORDER).providerKey();
    if (wasReturned) {
      shop.reconcile(false, returned(ORDER).reference(key.toString()));
      shop.run();
    }
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.NO);
    shop.retry(WorkFilter.byKey(ORDER).includingRejected());
    shop.run();
    assertThat(shop.bank.requests(ORDER)).isEqualTo(2);

    SettlementLine old =
        wasReturned ? applied(ORDER) : SettlementLine.rejected("AC04", "x").providerKey(key);
    shop.reconcile(false, old.reference(key.toString()));

    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);
  }

  @Test
  void monthThatLacksPayments_namesThem_althoughTheDaysListedThem() {
    shop.attempt("earlier", Reply.PAY_THEN_TIME_OUT);
    shop.advance(Duration.ofDays(2));
    List<String> orders = List.of("listed", "lacking", "lacking too");
    orders.forEach(order -> shop.attempt(order, Reply.PAY_THEN_TIME_OUT));
    Instant from = shop.view("listed").enqueuedAt().minus(Duration.ofDays(1));
    Settlement month = Settlement.of(Shop.CONTRACT, from, from.plus(Duration.ofDays(31)));
    Stream<String> all = Stream.concat(Stream.of("earlier"), orders.stream());
    operator.settlements().applyReport(PAST, all.map(this::applied), AUDIT);

    SettlementResult result =
        operator.settlements().applyReport(month, Stream.of(applied("listed")), AUDIT);

    assertThat(result.agrees()).isFalse();
    assertThat(result.missing())
        .map(SettlementResult.Job::key)
        .containsExactlyInAnyOrder("lacking", "lacking too");
    assertThat(result.totals().getFirst().missing()).isEqualTo(euros(2000));
  }

  @Test
  @Tag("slow")
  void reportOfOtherPeoplesLines_isRefused() {
    shop.attempt(ORDER);
    Stream<SettlementLine> lines =
        IntStream.range(0, Integer.MAX_VALUE).mapToObj(n -> SettlementLine.applied("x" + n));

    assertThatThrownBy(() -> operator.settlements().applyReport(PAST, lines, AUDIT))
        .hasMessageContaining("at most 100,000 lines without a job");
    assertThat(storedLines()).isEqualTo("0");
  }

  @ParameterizedTest
  @CsvSource({"30, EUR, true", "30, EUR, false", "1000, USD, true"})
  void lineThatMayBeAFee_waitsForAnOperator(long cents, String currency, boolean isPayment) {
    shop.attempt(ORDER, Reply.PAY_THEN_TIME_OUT);
    SettlementLine line = applied(ORDER).amount(Amount.ofMinorUnits(cents, currency));

    SettlementResult preview = shop.reconcile(true, line);
    assertThat(shop.reconcile(false, line)).isEqualTo(preview);
    shop.settle();
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);
    assertThat(shop.conflicts(ORDER)).contains(AMOUNT_DIFFERS);

    shop.resolve(
        WorkFilter.byKey(ORDER),
        isPayment ? Outcome.applied("receipt", reference(ORDER)) : Outcome.rejected("fee"));
    shop.reconcile(false, line);
    assertThat(shop.effect(ORDER)).isEqualTo(isPayment ? Effect.YES : Effect.NO);
  }

  @ParameterizedTest
  @ValueSource(strings = {"paid", "paid without a reference", "pending", "listed"})
  void smallerAmount_ofTheJobsOwnOperation_changesNoEffect(String known) {
    shop.deploy(Shop.contract(ProviderSafety.RECONCILE_BEFORE_RETRY).amount(order -> euros(1000)));
    switch (known) {
      case "paid" -> shop.attempt(ORDER);
      case "pending" -> shop.attempt(ORDER, Reply.ACCEPT);
      case "listed" -> {
        shop.attempt(ORDER, Reply.PAY_THEN_TIME_OUT);
        shop.reconcile(false, applied(ORDER));
      }
      default -> {
        shop.enqueue(ORDER);
        shop.runAndReport(Bank.Status.PAID, Outcome.applied("receipt"));
      }
    }

    shop.reconcile(false, applied(ORDER).amount(euros(970)));

    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
    assertThat(shop.conflicts(ORDER)).containsExactly(AMOUNT_DIFFERS);
  }

  @Test
  void oppositeLineWithoutAJob_isOnlyListed() {
    shop.attempt(ORDER, Reply.PAY_THEN_TIME_OUT);
    SettlementLine credit = SettlementLine.opposite("customer").amount(euros(5));

    SettlementResult result = shop.reconcile(false, credit);

    assertThat(result.withoutJob()).containsExactly(credit);
    assertThat(result.totals())
        .map(each -> List.of(each.reversed(), each.withoutJob(), each.oppositeWithoutJob()))
        .containsExactly(List.of(euros(0), euros(0), euros(5)));
    assertThat(storedLines()).isEqualTo("0");
  }

  @Test
  void totals_haveEachLineOnce_andTheUncomparedAreCounted() {
    Stream.of("paid", "blank", "returned").forEach(shop::attempt);
    shop.attempt("pending", Reply.ACCEPT);
    shop.attempt("declined", Reply.DECLINE);
    shop.deploy(ProviderSafety.MANUAL_RESOLUTION);
    shop.attempt("undeclared");
    SettlementLine paid = applied("paid").amount(euros(-1000)).lineId("1");
    SettlementLine fee = SettlementLine.applied("fee").amount(euros(-410));

    SettlementResult result =
        shop.reconcile(
            false,
            paid,
            paid,
            fee,
            fee,
            applied("blank"),
            applied("returned").amount(euros(-1000)),
            SettlementLine.reversed("AC04", reference("returned")).amount(euros(1000)),
            SettlementLine.pending(reference("pending")).amount(euros(-1000)),
            SettlementLine.rejected("no", reference("declined")).amount(euros(1)),
            applied("undeclared").amount(Amount.ofMinorUnits(1500, "JPY")));

    assertThat(result.totals())
        .map(each -> List.of(each.applied(), each.pending(), each.reversed(), each.withoutJob()))
        .map(Object::toString)
        .containsExactly(
            "[EUR 28.20, EUR 10.00, EUR 10.00, EUR 8.20]", "[JPY 1500, JPY 0, JPY 0, JPY 0]");
    assertThat(result.compared()).isEqualTo(4);
    assertThat(result.uncompared()).isEqualTo(2);
    assertThat(operator.conflicts()).isEmpty();
  }

  @Test
  void encryptedAmounts_needTheKeys() throws Exception {
    shop.attempt(ORDER, Reply.PAY_THEN_TIME_OUT);
    SettlementLine line = applied(ORDER).amount(euros(1));
    Keys keys = new Keys();
    shop.store.workStore().encrypt(keys.original(), AUDIT);

    assertThatThrownBy(() -> operator.settlements().applyReport(PAST, Stream.of(line), AUDIT))
        .hasMessageContaining("DUR435");
    assertThat(shop.view(ORDER).effect()).isEqualTo(Effect.UNKNOWN);
    assertThat(
            operator
                .encryption(keys.original())
                .settlements()
                .applyReport(PAST, Stream.of(line), AUDIT)
                .amountDifferences())
        .hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({",, false", "1, 2, false", "1,, false", "1, 1, true"})
  void twoAppliedLines_areTwoPayments_unlessTheirIdShowsACopy(
      String firstId, String secondId, boolean isCopy) {
    shop.attempt(ORDER);
    SettlementLine[] report =
        Stream.of(firstId, secondId)
            .map(id -> id == null ? applied(ORDER) : applied(ORDER).lineId(id))
            .toArray(SettlementLine[]::new);

    assertThat(shop.reconcile(false, report).duplicates()).hasSize(isCopy ? 0 : 1);
    assertThat(shop.reconcile(false, report).agrees()).isEqualTo(isCopy);

    assertThat(shop.conflicts(ORDER)).isEqualTo(isCopy ? List.of() : List.of(DUPLICATE_EFFECT));
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.YES);
  }

  @Test
  void idempotentEffect_mayBeListedTwice() {
    shop.deploy(ProviderSafety.IDEMPOTENT);
    shop.attempt(ORDER);

    assertThat(shop.reconcile(false, applied(ORDER), applied(ORDER)).agrees()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void keyThatIsFilledDown_isRefused_andLaterReportsAddNoMore(boolean hasJob) {
    shop.attempt(ORDER, Reply.PAY_THEN_TIME_OUT);
    UUID key = hasJob ? shop.work(ORDER).providerKey() : new UUID(1, 1);

    assertThatThrownBy(() -> shop.reconcile(false, lines(key, 0, 101)))
        .hasMessageContainingAll("DUR100", "at most 100 lines");
    assertThat(storedLines()).isEqualTo("0");

    shop.reconcile(false, lines(key, 0, 100));
    assertThat(shop.reconcile(false, lines(key, 100, 200)).agrees()).isFalse();
    assertThat(storedLines()).isEqualTo("100");
  }

  @Test
  void progress_countsTheCheckedJobs() {
    shop.attempt(ORDER);
    List<Long> progress = new ArrayList<>();

    operator
        .onProgress(total -> progress.add(total.changed()))
        .settlements()
        .applyReport(PAST, Stream.of(applied(ORDER)), AUDIT);

    assertThat(progress).containsExactly(1L);
  }

  private String storedLines() {
    return shop.store.database.queryValue(
        "SELECT (SELECT count(*) FROM durable.outcome) + (SELECT count(*) FROM durable.unmatched_outcome)");
  }

  private static SettlementLine[] lines(UUID key, int from, int to) {
    return IntStream.range(from, to)
        .mapToObj(n -> SettlementLine.applied("line_" + n).providerKey(key))
        .toArray(SettlementLine[]::new);
  }

  private SettlementLine applied(String order) {
    return SettlementLine.applied(reference(order)).providerKey(shop.work(order).providerKey());
  }

  private SettlementLine returned(String order) {
    return SettlementLine.reversed("AC04", reference(order))
        .providerKey(shop.work(order).providerKey());
  }

  private String reference(String order) {
    return shop.bank.first(order).reference;
  }

  private static Amount euros(long cents) {
    return Amount.ofMinorUnits(cents, "EUR");
  }
}

package dev.handofffence.evidence;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.WorkState.FAILED;
import static dev.handofffence.WorkState.PENDING;
import static dev.handofffence.WorkState.SUCCEEDED;
import static dev.handofffence.WorkState.SUSPENDED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.handofffence.Amount;
import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import dev.handofffence.evidence.Bank.Reply;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.Consequence;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.RecoveryTask;
import dev.handofffence.operator.RecoveryTask.Kind;
import dev.handofffence.operator.Settlement;
import dev.handofffence.operator.SettlementAdmin;
import dev.handofffence.operator.SettlementFormat;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.SettlementResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.tools.NextStep;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@link SettlementAdmin#release}. */
class ReportReleaseTest {
  private static final AuditInfo AUDIT = AuditInfo.reason("recovering");

  @AutoClose private final Shop shop = new Shop();
  private final WorkOperator operator = shop.store.operator();

  @BeforeEach
  void deploy() {
    shop.deploy(MANUAL_RESOLUTION);
  }

  @Test
  void completeReport_sendsOnlyWhatTheBankHasNeverSeen() {
    shop.attempt("failed-earlier", Reply.DECLINE);
    shop.attempt("timed-out", Reply.TIME_OUT);
    shop.disconnectStandby();
    shop.attempt("paid");
    shop.attempt("declined", Reply.DECLINE);
    shop.attempt("pending", Reply.ACCEPT);
    shop.failOver();
    List<String> lost = List.of("paid", "declined", "pending", "unsent");
    lost.forEach(shop::attempt);
    SettlementResult report = apply(line("paid"), line("declined"), line("pending"));
    assertThat(tasks())
        .containsExactly(
            Kind.UNRELEASED_JOBS,
            Kind.FINISHED_JOBS,
            Kind.CALLBACKS,
            Kind.DECISIONS,
            Kind.PENDING_JOBS);

    CommandResult preview = operator.dryRun().settlements().release(report, AUDIT);
    assertThat(preview.preview().consequences())
        .isEqualTo(Map.of(Consequence.SENT, 1L, Consequence.ENDED, 2L));
    assertThat(shop.state("unsent")).isEqualTo(SUSPENDED);
    CommandResult result = release(report);
    shop.runLater();

    assertThat(result.changed()).isEqualTo(3);
    assertThat(result.refused())
        .isEqualTo(Map.of(Problem.EVIDENCE_REQUIRED, 1L, Problem.OUTCOME_PENDING, 1L));
    assertThat(lost).map(shop::state).containsExactly(SUCCEEDED, FAILED, PENDING, SUCCEEDED);
    assertThat(lost).map(shop.bank::requests).containsOnly(1);
    assertThat(shop.view("failed-earlier").effect()).isEqualTo(Effect.NO);
    assertThat(release(report).changed()).isZero();
    assertThat(operator.failovers().remainingTasks())
        .extracting(RecoveryTask::kind, RecoveryTask::count)
        .containsExactly(tuple(Kind.DECISIONS, 1L), tuple(Kind.PENDING_JOBS, 1L));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void keyWithinTheText_keepsALostPaymentFromRepeating(boolean isEnqueuedLater) throws IOException {
    shop.attempt("known");
    shop.disconnectStandby();
    shop.attempt("lost");
    StringBuilder csv = new StringBuilder("reference,provider_key\nTR900,Office rent\n");
    for (String order : List.of("known", "lost")) {
      csv.append(
          "%s,Payout EREF+%s thank you\n"
              .formatted(shop.bank.first(order).reference, shop.work(order).providerKey()));
    }
    shop.failOver();
    (isEnqueuedLater ? List.of("unsent") : List.of("lost", "unsent")).forEach(shop::attempt);
    SettlementResult report =
        apply(
            SettlementFormat.csv()
                .read(new ByteArrayInputStream(csv.toString().getBytes(UTF_8)))
                .lines()
                .toArray(SettlementLine[]::new));
    shop.foreignOperations().forEach(each -> operator.settlements().acknowledge(each, AUDIT));
    if (isEnqueuedLater) {
      shop.attempt("lost");
    }

    release(report);
    shop.runLater();

    assertThat(List.of("known", "lost", "unsent")).map(shop.bank::requests).containsOnly(1);
    assertThat(List.of("known", "lost", "unsent")).map(shop::effect).containsOnly(Effect.YES);
  }

  @Test
  void jobWhoseMoneyCameBack_isNotReleasedAsUnpaid() {
    shop.disconnectStandby();
    shop.attempt("paid");
    shop.failOver();
    List.of("paid", "unsent").forEach(shop::attempt);
    SettlementLine credit =
        SettlementLine.opposite("credit").providerKey(shop.work("paid").providerKey());

    assertRefused(apply(credit), Problem.INVALID_REQUEST, "AMOUNT_DIFFERS");

    assertThat(release(apply(credit, line("paid"))).changed()).isOne();
    shop.runLater();
    assertThat(List.of("paid", "unsent")).map(shop.bank::requests).containsOnly(1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "B7,Processing,KEY,",
        ",Processing,'KEY,",
        "B7,Processing,a,b,KEY",
        "B7,Processing,EREF+KEYa,"
      })
  void jobInAnIgnoredLine_isNotReleased_evenIfItIsEnqueuedLater(String row) throws IOException {
    shop.disconnectStandby();
    List.of("paid", "processing").forEach(shop::attempt);
    UUID key = shop.work("processing").providerKey();
    shop.failOver();
    List.of("paid", "unsent").forEach(shop::attempt);
    String csv = "reference,status,provider_key,name\n" + row.replace("KEY", key.toString());
    Stream<SettlementLine> ignored =
        SettlementFormat.csv()
            .trustStatuses()
            .status("Processing", SettlementFormat.Status.IGNORE)
            .read(new ByteArrayInputStream(csv.getBytes(UTF_8)))
            .lines();
    SettlementResult report =
        apply(Stream.concat(ignored, Stream.of(line("paid"))).toArray(SettlementLine[]::new));
    shop.attempt("processing");

    CommandResult result = release(report);
    shop.runLater();

    assertThat(report.lines()).isOne();
    assertThat(result.changed()).isOne();
    assertThat(result.refused()).isEqualTo(Map.of(Problem.LINE_IGNORED, 1L));
    assertThat(List.of("paid", "processing", "unsent")).map(shop.bank::requests).containsOnly(1);
    assertThat(shop.effect("processing")).isEqualTo(Effect.UNKNOWN);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "-,Payout January KEY,x   | 0 | 24 | false",
        ",KEY,x                   | 0 | 35 | false",
        ",KEY,                    | 0 | 35 | true",
        ",Invoice 17 KEY 2027,    | 0 | 13 | false",
        ",,abcKEY123              | 11 | 31 | true",
        "B7,KEY Dec,              | 0 | 35 | true",
        "B7,KEYf,                 | 0 | 35 | true",
        "PAID KEY                 | 0 | 36 | true"
      })
  void jobWithAPartOfItsKeyInARow_isNotReleased(
      String row, int from, int to, boolean isEnqueuedLater) throws IOException {
    shop.disconnectStandby();
    List.of("paid", "cut").forEach(shop::attempt);
    String key = shop.work("cut").providerKey().toString();
    shop.failOver();
    (isEnqueuedLater ? List.of("paid", "unsent") : List.of("paid", "unsent", "cut"))
        .forEach(shop::attempt);
    String paid = line("paid").reference() + "," + shop.work("paid").providerKey();
    // A wrong last digit makes the cell look like another key.
    String cells = key.endsWith("f") ? row.replace("KEYf", "KEY0") : row;
    String csv =
        "reference,provider_key,more\n"
            + (row.startsWith("PAID") ? "" : paid + ",\n")
            + cells
                .replace(" Dec", key.endsWith("d") ? " Feb" : " Dec")
                .replace("PAID ", paid + ",")
                .replace("KEY", key.substring(from, to));
    SettlementResult report =
        apply(
            SettlementFormat.csv()
                .allApplied()
                .trustStatuses()
                .read(new ByteArrayInputStream(csv.getBytes(UTF_8)))
                .lines()
                .toArray(SettlementLine[]::new));
    shop.foreignOperations().forEach(each -> operator.settlements().acknowledge(each, AUDIT));
    if (isEnqueuedLater) {
      shop.attempt("cut");
    }

    CommandResult result = release(report);
    shop.runLater();

    assertThat(List.of("paid", "cut", "unsent")).map(shop.bank::requests).containsOnly(1);
    assertThat(result.refused()).isEqualTo(Map.of(Problem.LINE_IGNORED, 1L));
  }

  @Test
  void futureJobInAnIgnoredLine_isReported_althoughItNeedsNoRelease() {
    shop.enqueue("later", request -> request.delay(Duration.ofDays(7)));
    loseAPayout();
    SettlementLine ignored =
        SettlementLine.ignored("B7").providerKey(shop.work("later").providerKey());

    assertThat(release(apply(line("lost"), ignored)).refused())
        .isEqualTo(Map.of(Problem.LINE_IGNORED, 1L));
  }

  @Test
  void ignoredLineWithAKnownReference_keepsItsJobUnknown() {
    shop.attempt("declined", Reply.DECLINE);
    loseAPayout();

    CommandResult result =
        release(apply(line("lost"), SettlementLine.ignored(line("declined").reference())));

    assertThat(result.refused()).isEqualTo(Map.of(Problem.LINE_IGNORED, 1L));
    assertThat(shop.effect("declined")).isEqualTo(Effect.UNKNOWN);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void returnThatPrecedesItsLostJob_doesNotShowThatItIsUnpaid(boolean isReversal) {
    shop.disconnectStandby();
    List.of("paid", "returned").forEach(shop::attempt);
    SettlementLine payment = line("returned");
    shop.failOver();
    shop.attempt("paid");
    SettlementLine part =
        (isReversal
                ? SettlementLine.reversed("AC04", payment.reference())
                : SettlementLine.opposite(payment.reference()))
            .providerKey(payment.providerKey().orElseThrow())
            .amount(Amount.ofMinorUnits(1, "EUR"));
    SettlementResult report = apply(line("paid"), part);
    shop.attempt("returned");

    assertThat(release(report).changed()).isZero();
    shop.runLater();

    assertThat(shop.effect("returned")).isEqualTo(Effect.UNKNOWN);
    assertThat(shop.bank.requests("returned")).isOne();
  }

  @Test
  void periodMustCoverTheFailover_andEndInThePast() {
    loseAPayout();
    FailoverView failover = operator.failovers().list().get(0);
    Instant from = failover.reportFrom().orElseThrow();

    assertRefused(
        apply(from.plusSeconds(1), now()),
        Problem.REPORT_PERIOD_TOO_SHORT,
        "failover 1",
        from.toString());
    assertThatThrownBy(() -> release(apply(from, failover.detectedAt().minusSeconds(1))))
        .hasMessageContainingAll("DUR143", "ends before failover 1")
        .message()
        .as("an end that would pass")
        .doesNotContainPattern("\\d\\d:\\d\\d");
    assertRefused(
        apply(from, now().plusSeconds(120), line("lost")),
        Problem.REPORT_PERIOD_TOO_SHORT,
        "future");

    shop.acknowledgeFailover();
    assertThat(release(apply(Instant.EPOCH, Instant.ofEpochSecond(1))).refused())
        .containsOnlyKeys(Problem.REPORT_PERIOD_TOO_SHORT);
    assertThat(release(apply(from, failover.detectedAt(), line("lost"))).changed()).isOne();
  }

  @Test
  void missingPayment_stopsTheReleaseUntilItIsAcknowledged() {
    shop.attempt("known");
    loseAPayout();
    SettlementResult report = apply(line("lost"));

    assertRefused(report, Problem.REPORT_LACKS_PAYMENTS, "1 in all");
    operator.conflicts().forEach(conflict -> operator.acknowledge(conflict, AUDIT));

    assertThat(release(report).changed()).isOne();
  }

  @Test
  void paymentThatOnlyAnEarlierReportLists_stopsTheRelease() {
    shop.attempt("first");
    shop.attempt("second");
    assertThat(apply(line("first"), line("second")).agrees()).isTrue();
    loseAPayout();

    assertRefused(
        apply(line("first")),
        Problem.REPORT_LACKS_PAYMENTS,
        "an earlier report",
        shop.work("second").workId().toString());

    assertThat(release(apply(line("first"), line("second"), line("lost"))).changed()).isOne();
  }

  @Test
  void operationWithoutAJob_stopsTheRelease_evenIfItsWebhookHasJustArrived() {
    loseAPayout();
    shop.attempt("other");
    shop.webhook(shop.bank.first("lost"), Shop.Match.BY_REFERENCE);
    Settlement settlement = Settlement.of(Shop.CONTRACT, Instant.EPOCH, now()).inScope(Store.SCOPE);
    Stream<SettlementLine> lines =
        Stream.of(
            SettlementLine.applied(shop.bank.first("lost").reference),
            SettlementLine.applied("elsewhere").providerKey(shop.work("other").providerKey()));

    SettlementResult report = operator.settlements().applyReport(settlement, lines, AUDIT);

    assertRefused(report, Problem.OPERATIONS_WITHOUT_JOB, "1 in all");
  }

  @Test
  void jobsThatAreEnqueuedAfterTheReport_keepTheirLinesAndStartTimes() {
    shop.attempt("known");
    shop.disconnectStandby();
    shop.attempt("lost");
    shop.attempt("pending", Reply.ACCEPT);
    shop.failOver();
    SettlementResult report = apply(line("known"), line("lost"), line("pending"));
    SettlementAdmin settlements = operator.settlements();
    settlements.foreignOperations().forEach(each -> settlements.acknowledge(each, AUDIT));
    shop.enqueue("lost");
    shop.enqueue("pending");
    shop.enqueue("later", request -> request.delay(Duration.ofDays(7)));
    shop.run();

    assertThat(release(report).changed()).isOne();
    shop.settle();
    assertThat(List.of("lost", "pending", "later"))
        .map(shop::state)
        .containsExactly(SUCCEEDED, PENDING, WorkState.READY);
    shop.advance(Duration.ofDays(7));
    shop.settle();

    assertThat(List.of("lost", "pending", "later")).map(shop.bank::requests).containsOnly(1);
  }

  @Test
  void operationWithoutAJob_stopsTheReleaseUntilItIsAcknowledged_whateverItsStatus() {
    loseAPayout();
    SettlementResult report =
        apply(
            line("lost"),
            SettlementLine.applied("a"),
            SettlementLine.pending("b"),
            SettlementLine.rejected("declined", "c"));

    assertRefused(report, Problem.OPERATIONS_WITHOUT_JOB, "3 in all");
    assertThat(tasks()).contains(Kind.CONFLICTS);
    SettlementAdmin settlements = operator.settlements();
    settlements.foreignOperations().forEach(each -> settlements.acknowledge(each, AUDIT));

    assertThat(release(report).changed()).isOne();
  }

  @Test
  void reportWithOnlyBookedPayments_stopsTheRelease() {
    shop.attempt("booked");
    shop.attempt("pending", Reply.ACCEPT);
    loseAPayout();

    assertRefused(
        apply(line("booked")),
        Problem.REPORT_LACKS_PAYMENTS,
        "pending",
        shop.work("pending").workId().toString());

    assertThat(release(apply(line("booked"), line("pending"), line("lost"))).changed()).isOne();
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void deletingTheLinesWithoutAJob_doesNotClearTheRefusal(
      boolean firstInScope, boolean thenInScope) {
    shop.attempt("known");
    loseAPayout();
    SettlementLine keyless = SettlementLine.applied(shop.bank.first("lost").reference);
    apply(firstInScope ? Store.SCOPE : null, line("known"), keyless);

    assertRefused(
        apply(thenInScope ? Store.SCOPE : null, line("known")),
        Problem.OPERATIONS_WITHOUT_JOB,
        "1 in all");

    assertThat(release(apply(line("known"), line("lost"))).changed()).isOne();
  }

  @Test
  void futurePayoutsThatBecomeDueBeforeTheRecovery_waitForTheRecord() {
    List<String> payouts = List.of("brought-forward", "unsent");
    payouts.forEach(order -> shop.enqueue(order, request -> request.delay(Duration.ofDays(3))));
    shop.disconnectStandby();
    operator.reschedule(WorkFilter.byKey("brought-forward"), Instant.EPOCH, AUDIT);
    shop.runLater();
    shop.failOver();
    shop.run();
    assertThat(shop.view("unsent").repeatUntil()).isEmpty();
    shop.advance(Duration.ofDays(3));
    shop.settle();
    assertThat(payouts).map(shop.bank::requests).containsExactly(1, 0);

    assertThat(release(apply(line("brought-forward"))).changed()).isOne();
    shop.settle();

    assertThat(payouts).map(shop.bank::requests).containsOnly(1);
    assertThat(payouts).map(shop::state).containsOnly(SUCCEEDED);
  }

  @Test
  void futurePayoutsThatAreCanceledBeforeTheRecovery_waitForTheRecord() {
    List<String> payouts = List.of("brought-forward", "unsent");
    payouts.forEach(order -> shop.enqueue(order, request -> request.delay(Duration.ofDays(3))));
    shop.disconnectStandby();
    operator.reschedule(WorkFilter.byKey("brought-forward"), Instant.EPOCH, AUDIT);
    shop.runLater();
    shop.failOver();
    shop.run();

    payouts.forEach(shop::cancel);
    shop.settle();
    assertThat(payouts).map(shop::effect).containsOnly(Effect.UNKNOWN);

    release(apply(line("brought-forward")));
    shop.settle();
    assertThat(payouts).map(shop::effect).containsExactly(Effect.YES, Effect.NO);
    assertThat(payouts).map(shop.bank::requests).containsExactly(1, 0);
  }

  @Test
  void futurePayoutThatBecomesDueAfterTheAcknowledgment_needsNoRelease() {
    shop.enqueue("later", request -> request.delay(Duration.ofDays(3)));
    shop.disconnectStandby();
    shop.failOver();
    shop.run();
    shop.acknowledgeFailover();

    shop.advance(Duration.ofDays(3));
    shop.settle();

    assertThat(shop.state("later")).isEqualTo(SUCCEEDED);
  }

  @Test
  void correctingAWrongProviderKey_clearsTheRefusal() {
    loseAPayout();
    assertRefused(
        apply(line("lost").providerKey(UUID.randomUUID())), Problem.OPERATIONS_WITHOUT_JOB);

    assertThat(release(apply(line("lost"))).changed()).isOne();
  }

  @Test
  void bulkResolution_isNoWayAroundTheRelease() {
    shop.attempt("timed-out", Reply.TIME_OUT);
    loseAPayout();

    CommandResult result =
        operator.resolve(WorkFilter.all().contract(Shop.CONTRACT), Evidence.ruledOut(), AUDIT);

    assertThat(result.refused()).containsEntry(Problem.RELEASE_REQUIRED, 2L);
    assertThat(operator.tools().nextStep(shop.view("lost"))).contains(NextStep.RELEASE);
    assertThat(shop.view("lost").effect()).isEqualTo(Effect.UNKNOWN);
  }

  @Test
  void bulkResolutionOfFailedJobs_isNoWayAroundTheRelease() {
    shop.fail("failed");
    loseAPayout();

    CommandResult result = operator.resolve(WorkFilter.byState(FAILED), Evidence.ruledOut(), AUDIT);

    assertThat(result.refused()).containsEntry(Problem.RELEASE_REQUIRED, 1L);
    assertThat(shop.effect("failed")).isEqualTo(Effect.UNKNOWN);

    release(apply(line("lost")));
    assertThat(shop.effect("failed")).isEqualTo(Effect.NO);
  }

  @Test
  void reportWhoseKeysAreTooShortToNotice_releasesNothing() throws IOException {
    loseAPayout();
    String csv = "provider_key\n" + shop.work("lost").providerKey().toString().substring(0, 10);
    Stream<SettlementLine> lines =
        SettlementFormat.csv().read(new ByteArrayInputStream(csv.getBytes(UTF_8))).lines();

    assertRefused(apply(lines.toArray(SettlementLine[]::new)), Problem.CONTRACT_NOT_IN_REPORT);
  }

  @Test
  void emptyReport_releasesNothing() {
    loseAPayout();

    assertRefused(apply(), Problem.CONTRACT_NOT_IN_REPORT, Shop.CONTRACT, "without a record");
  }

  @Test
  void resultOfADryRun_releasesNothing() {
    loseAPayout();

    assertRefused(shop.reconcile(true, line("lost")), Problem.INVALID_REQUEST);
  }

  @Test
  void resultFromAnotherStore_releasesNothing() {
    loseAPayout();
    SettlementResult report = apply(line("lost"));
    shop.store.database.executeWithoutTriggers(
        "UPDATE durable.store SET store_id = gen_random_uuid()");

    assertThatThrownBy(() -> operator.settlements().release(report, AUDIT))
        .hasMessageContaining("for this store");
  }

  @Test
  void failoverThatLosesTheReportsLines_keepsItFromReleasing() {
    loseAPayout();
    shop.disconnectStandby();
    SettlementResult report = apply(line("lost"));
    shop.failOver();

    assertRefused(report, Problem.REPORT_PERIOD_TOO_SHORT, "after the report was applied");
  }

  @Test
  void withoutAFailover_aReportReleasesNothing() {
    shop.attempt("timed-out", Reply.TIME_OUT);

    assertThat(release(apply()).changed()).isZero();
    assertThat(shop.state("timed-out")).isEqualTo(SUSPENDED);
  }

  /** Leaves the jobs "lost" and "unsent" suspended. The bank has paid the first. */
  private void loseAPayout() {
    shop.disconnectStandby();
    shop.attempt("lost");
    shop.failOver();
    shop.attempt("lost");
    shop.attempt("unsent");
  }

  private SettlementLine line(String order) {
    Bank.Operation operation = shop.bank.first(order);
    SettlementLine line =
        switch (operation.status) {
          case PAID -> SettlementLine.applied(operation.reference);
          case DECLINED -> SettlementLine.rejected("card_declined", operation.reference);
          case PROCESSING -> SettlementLine.pending(operation.reference);
        };
    return line.providerKey(operation.providerKey);
  }

  private SettlementResult apply(SettlementLine... lines) {
    return apply(Instant.EPOCH, now(), lines);
  }

  private Instant now() {
    return Instant.EPOCH.plusSeconds(
        Long.parseLong(
            shop.store.database.queryValue(
                "SELECT extract(epoch FROM clock_timestamp())::bigint + 1")));
  }

  private SettlementResult apply(Instant from, Instant to, SettlementLine... lines) {
    return operator
        .settlements()
        .applyReport(Settlement.of(Shop.CONTRACT, from, to), Stream.of(lines), AUDIT);
  }

  private SettlementResult apply(String scope, SettlementLine... lines) {
    Settlement all = Settlement.of(Shop.CONTRACT, Instant.EPOCH, now());
    return operator
        .settlements()
        .applyReport(scope == null ? all : all.inScope(scope), Stream.of(lines), AUDIT);
  }

  private CommandResult release(SettlementResult report) {
    return operator.settlements().release(report, AUDIT);
  }

  private List<Kind> tasks() {
    return operator.failovers().remainingTasks().stream().map(RecoveryTask::kind).toList();
  }

  private void assertRefused(SettlementResult report, Problem problem, String... details) {
    assertThatThrownBy(() -> release(report))
        .isInstanceOf(FenceException.class)
        .hasMessageStartingWith(problem.code())
        .satisfies(thrown ->
            Stream.of(details).forEach(each -> assertThat(thrown).hasMessageContaining(each)));
    assertThat(shop.state("unsent")).isEqualTo(SUSPENDED);
  }
}

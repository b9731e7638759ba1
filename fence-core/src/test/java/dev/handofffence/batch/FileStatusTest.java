package dev.handofffence.batch;

import static dev.handofffence.TransferStatus.fileAccepted;
import static dev.handofffence.TransferStatus.fileRejected;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Effect;
import dev.handofffence.Outcome;
import dev.handofffence.TransferStatus;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Background;
import dev.handofffence.operator.FailoverAdmin;
import dev.handofffence.operator.Settlement;
import dev.handofffence.operator.WorkFilter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a bank's statuses settle. */
class FileStatusTest extends FileFixture {

  private static final String PENDING = "PENDING/UNKNOWN";
  private static final String SUSPENDED = "SUSPENDED/UNKNOWN";
  private static final String DECLINED = "FAILED/NO";
  private static final String RETURNED = "SUCCEEDED/NO";

  @Test
  void finalDecline_endsAtOnce_andAnyOtherAtTheTimeout() {
    send(4, ACCEPTS);

    report(paid(1, "a"), declined(2, "AC04", "b"), declined(3, "AM04", "c"));
    assertJobs(PAID, DECLINED, PENDING, PENDING);
    assertThat(job(2).code()).contains("AC04");

    passDays(4);
    assertJobs(PAID, DECLINED, PENDING, PENDING);

    passDays(1);
    assertJobs(PAID, DECLINED, DECLINED, SUSPENDED);
    assertThat(job(3).code()).contains("AM04");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void refusedCopy_doesNotEndItsOriginal(boolean isHeldFirst) {
    String file = send(1, ACCEPTS);
    if (isHeldFirst) {
      report(status(1, Outcome.pending("copy", FIVE_DAYS)).inFile(file));
    }

    report(declined(1, "AM05", "copy").inFile(file));
    found = Outcome.rejected("AM05", "copy");
    passDays(1);
    assertJobs(PENDING);

    report(paid(1, "original").inFile(file));
    assertJobs(PAID);
  }

  @Test
  void finalReasonThatNoDeclineCanHave_isRefused() {
    Set<String> reasons = Set.of("AC01 AC04");

    assertThatThrownBy(() -> store.queue().reportStatuses(contract, reasons, List.of()))
        .hasMessageContaining("a final reason must");
    assertThatThrownBy(() -> Settlement.ofStatuses(contract.name()).finalReasons(reasons))
        .hasMessageContaining("a final reason must");
  }

  @Test
  void afterARefusedCall_aFinalDeclineNeedsItsFile_orWaitsForTheTimeout() {
    String first = send(3, REFUSES_THE_CONNECTION);
    String second = upload(ACCEPTS);

    report(
        declined(1, "AC04", "a").inFile(second.toUpperCase(Locale.ROOT)),
        declined(2, "AC04", "b"),
        declined(3, "AC04", "c").inFile(first));
    assertJobs(DECLINED, PENDING, PENDING);

    passDays(5);
    assertJobs(DECLINED, DECLINED, SUSPENDED);
  }

  @Test
  void finalDeclineOfAnUnknownFile_endsNothing() {
    send(2, ACCEPTS);

    report(
        declined(1, "AC04", "a").inFile("0".repeat(32)),
        declined(2, "AC04", "b").inFile("ours-17"));

    assertJobs(PENDING, PENDING);
  }

  @Test
  void finalDeclineWithoutAFile_endsNothingAfterAFailover() {
    send(1, ACCEPTS);
    store.rotateEpoch();
    store.review();

    store.queue().reportStatuses(contract, Set.of("AC04"), List.of(declined(1, "AC04", "a")));

    assertThat(job(1).effect()).isEqualTo(Effect.UNKNOWN);
  }

  @Test
  void finalDeclineThatPrecedesItsJob_isNotThatOfTheJobsCall() {
    queue.enqueueAndCommit(contract.request("1", 1));
    report(declined(1, "AC04", "old"));
    upload(ACCEPTS);

    report(declined(1, "AC04", "old"));
    passDays(5);

    assertJobs(SUSPENDED);
  }

  @Test
  void lostResponse_isSettledByPaymentsDeclinesAndReturns() {
    String file = send(3, TIMES_OUT);

    report(paid(1, "a"), paid(2, "b"), declined(3, "AC04", "c").inFile(file));
    report(returned(2, "MD07", "b"));

    assertJobs(PAID, RETURNED, DECLINED);
  }

  @Test
  void statusesThatOvertakeTheResponse_count() {
    send(
        2,
        () -> {
          Background.run(
                  () -> report(fileAccepted(files.getLast(), FIVE_DAYS), declined(1, "AC04", "a")))
              .join();
          return TIMES_OUT.call();
        });

    assertJobs(DECLINED, PENDING);
  }

  @Test
  void longerAcceptance_extendsTheWait() {
    String file = send(1, ACCEPTS);
    report(fileAccepted(file, Duration.ofDays(9)), declined(1, "AM05", "copy"));

    passDays(8);
    assertJobs(PENDING);

    report(fileAccepted(file, Duration.ofDays(9)));
    passDays(1);
    assertJobs(DECLINED);
  }

  @Test
  void acceptanceThatOvertakesTheResponse_keepsItsTimeout() {
    Callable<WorkExit<Void>> bank =
        () -> {
          Background.run(() -> report(fileAccepted(files.getLast(), Duration.ofDays(30)))).join();
          return TIMES_OUT.call();
        };
    send(2, bank);
    report(declined(1, "AM05", "copy"), declined(2, "AM04", "b"));

    passDays(29);
    assertJobs(PENDING, PENDING);

    report(paid(1, "original"));
    passDays(1);
    assertJobs(PAID, DECLINED);
  }

  @Test
  void returnUnderItsOwnReference_needsAFinalReasonAndTheWholeAmount() {
    send(4, ACCEPTS);
    report(paid(1, "a"), paid(2, "b"), paid(3, "c"), paid(4, "d"), paid(4, "d2"));

    report(
        returned(1, "AC04", "r1"), returned(2, "AM05", "r2"),
        returned(3, "AC04", "r3").amount(euros(9)), returned(4, "AC04", "r4"));

    assertThat(Stream.of(1, 2, 3, 4).map(key -> job(key).effect()))
        .containsExactly(Effect.NO, Effect.YES, Effect.YES, Effect.YES);
    assertThat(store.operator().conflicts().stream().map(it -> it.work().key()).distinct())
        .containsExactlyInAnyOrder("2", "3", "4");
  }

  @Test
  void oldStatuses_changeNothingAfterARetry() {
    String file = send(2, ACCEPTS);
    TransferStatus[] old = {
      fileAccepted(file, FIVE_DAYS),
      status(1, Outcome.pending("a", FIVE_DAYS)),
      declined(1, "AC04", "a"),
      paid(2, "b"),
      returned(2, "AC04", "r").inFile(file)
    };
    report(old);
    assertJobs(DECLINED, DECLINED);
    retry();
    upload(ACCEPTS);
    String facts = facts();

    report(old);
    report(fileRejected(file, "FF01"));
    assertThat(facts()).isEqualTo(facts);
    passDays(5);
    assertJobs(SUSPENDED, SUSPENDED);

    report(paid(1, "a2"), paid(2, "b2"));
    report(old);
    assertJobs(PAID, PAID);
  }

  @Test
  void rejectedFile_isNeverFinal() {
    String file = send(2, TIMES_OUT);

    report(fileAccepted(file, FIVE_DAYS), fileRejected(file, "AC04"));
    passDays(4);
    assertJobs(PENDING, PENDING);

    report(paid(1, "a"));
    passDays(1);
    assertJobs(PAID, DECLINED);
  }

  @Test
  void acceptedFile_overrulesItsRulingOut() {
    String file = send(2, TIMES_OUT);
    store.operator().files().ruleOut(file, AUDIT);

    report(fileAccepted(file, FIVE_DAYS));
    runDue(ACCEPTS);

    assertJobs(PENDING, PENDING);
    assertThat(files).containsExactly(file);
  }

  /** Each word is one report, of payments (p) and returns. Only r is final and whole. */
  @ParameterizedTest
  @CsvSource({
    "p r, NO, false", "r p, NO, false", "pr, NO, false", "rp, NO, false", "r rp, NO, false",
    "r p r p, NO, false", "p n, YES, true", "n p, YES, true", "np, YES, true", "p h, YES, true",
    "h p, YES, true", "pP r, YES, true", "r pP, YES, true", "w r, YES, true", "r w, YES, true"
  })
  void returnUnderItsOwnReference_hasOneResultInAnyOrder(
      String reports, Effect expected, boolean hasConflict) {
    send(1, ACCEPTS);
    Map<Character, TransferStatus> statuses =
        Map.of(
            'p', paid(1, "payment"),
            'P', paid(1, "second"),
            'w', paid(1, "payment").amount(euros(19)),
            'r', returned(1, "AC04", "return"),
            'n', returned(1, "AM05", "return"),
            'h', returned(1, "AC04", "return").amount(euros(5)));

    for (String each : reports.split(" ", -1)) {
      report(each.chars().mapToObj(it -> statuses.get((char) it)).toArray(TransferStatus[]::new));
    }

    assertThat(job(1).effect()).isEqualTo(expected);
    assertThat(!store.operator().conflicts().isEmpty()).isEqualTo(hasConflict);
  }

  @Test
  void earlyReturn_reversesAPaymentFromAnySource_butNotThatOfARetry() {
    send(2, ACCEPTS);
    report(returned(1, "AC04", "r1"), returned(2, "AC04", "r2"));
    assertJobs(PENDING, PENDING);

    queue.reportOutcome(contract, job(1).providerKey(), "a", Outcome.applied(null));
    passDays(5);
    assertJobs(DECLINED, DECLINED);
    assertThat(job(1).code()).contains("AC04");

    retry();
    upload(ACCEPTS);
    report(paid(1, "a2"), paid(2, "b2"), returned(1, "AC04", "r1"), returned(2, "AC04", "r2"));
    assertThat(Stream.of(1, 2).map(key -> job(key).effect())).containsOnly(Effect.YES);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void afterAFailover_aDeclineNeedsOnlyItsTimeoutAndTheRelease(boolean isFound) {
    send(2, ACCEPTS);
    found = isFound ? Outcome.rejected("AM04", "a") : found;
    store.rotateEpoch();
    store.review();
    store
        .queue()
        .reportStatuses(contract, Set.of(), List.of(declined(1, "AM04", "a"), paid(2, "b")));
    FailoverAdmin failovers = store.operator().failovers();
    WorkFilter all = WorkFilter.all().contract(contract.name());

    passDays(4);
    assertThat(failovers.release(all, AUDIT).changed()).isZero();
    passDays(1);
    assertThat(job(1).effect()).isEqualTo(Effect.UNKNOWN);
    passDays(0); // A release needs the lookup that follows at once.
    assertThat(failovers.release(all, AUDIT).changed()).isEqualTo(1);

    runDue(ACCEPTS);
    assertJobs(DECLINED, PAID);
    assertThat(files).hasSize(1);
  }

  @Test
  void memberOfALostFile_thatIsReportedAsPaid_isNotReleased() {
    queue.enqueueAllAndCommit(List.of(contract.request("1", 1), contract.request("2", 2)));
    store.rotateEpoch();
    store.review();

    store.queue().reportStatuses(contract, Set.of(), List.of(paid(1, "lost_file_1")));
    store.operator().failovers().release(WorkFilter.all().contract(contract.name()), AUDIT);
    upload(ACCEPTS);

    assertJobs(PAID, PENDING);
    assertThat(fileSizes).containsExactly(1);
  }

  @Test
  void rejectedFileAfterALostResponse_endsOnceItHasATimeout() {
    String file = send(1, TIMES_OUT);
    report(fileRejected(file, "FF01"));
    assertThat(store.operator().files().find(file).orElseThrow().nextStep())
        .contains("report the file as accepted");

    report(fileAccepted(file, FIVE_DAYS));
    passDays(5);

    assertJobs(DECLINED);
  }

  @Test
  void paidStatus_isNoProofThatAStatementListsThePayment() {
    send(1, ACCEPTS);
    report(paid(1, "a"));
    Instant now = Instant.now();
    Settlement month = Settlement.of(contract.name(), now.minus(FIVE_DAYS), now.plusSeconds(30));

    store.operator().settlements().applyReport(month, Stream.of(), AUDIT);

    assertThat(store.operator().conflicts())
        .extracting(it -> it.kind().name())
        .containsExactly("MISSING_EFFECT");
  }

  @Test
  void wrongAmount_isShownInItsConflict() {
    send(1, ACCEPTS);

    report(paid(1, "a").amount(euros(19)));

    assertThat(store.operator().conflicts())
        .singleElement()
        .satisfies(it -> assertThat(it.reportedAmount()).contains(euros(19)));
  }

  @Test
  void statusesThatCannotBeApplied_areReturned_andStopNoOther() {
    send(2, ACCEPTS);
    TransferStatus unknown = status(1, Outcome.unknown());
    TransferStatus foreign = TransferStatus.of("NOTPROVIDED", Outcome.applied(null, "rent"));
    TransferStatus ofNoFile = fileAccepted("other", FIVE_DAYS);

    assertThat(report(unknown, foreign, paid(2, "b"), ofNoFile))
        .containsExactly(unknown, foreign, ofNoFile);
    assertThat(report(TransferStatus.of("", Outcome.reversed("AC06", "b")))).isEmpty();

    assertJobs(PENDING, RETURNED);
  }

  /** Schema version 2 has failed such a job, and has stored why only in its permit's state. */
  @Test
  void firstCallThatAnEarlierVersionHasEnded_staysEnded_andCanBeRetried() {
    send(1, ACCEPTS);
    report(declined(1, "AC04", "a"));
    store.database.executeWithoutTriggers(
        "DELETE FROM durable.outcome WHERE source = 'store' AND reference IS NOT NULL");
    assertJobs(DECLINED);

    retry();
    upload(ACCEPTS);
    report(paid(1, "b"), returned(1, "AC06", "b"));

    assertJobs(DECLINED);
  }
}

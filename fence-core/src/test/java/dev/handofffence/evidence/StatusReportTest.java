package dev.handofffence.evidence;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Outcome;
import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.CountingConnections;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.Settlement;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.SettlementResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A bank's status report settles the members of one file. */
class StatusReportTest {
  private static final AuditInfo AUDIT = AuditInfo.reason("statuses");
  private static final Callable<WorkExit<String>> ACCEPTS =
      () -> Outcome.accepted(Duration.ofDays(4));
  private static final Callable<WorkExit<String>> TIMES_OUT =
      () -> {
        throw new SocketTimeoutException();
      };

  @AutoClose private final Store store = new Store();
  private final WorkOperator operator = store.operator();

  /** Single sends stand in for a file, so their timeouts must not open the circuit. */
  private final WorkContract<String, String> contract =
      Store.testContract(ProviderSafety.MANUAL_RESOLUTION)
          .provider(Provider.named("bank").circuitBreaker(10_000, Duration.ofSeconds(1)));

  private final Settlement statuses = Settlement.ofStatuses(contract.name());
  private final Settlement withFinalReasons = statuses.finalReasons(Set.of("closed", "bad_file"));

  @Test
  void afterAnAcknowledgment_everyMemberIsSettled() {
    List<UUID> file = upload("a", 6, ACCEPTS);

    SettlementResult result = apply(withFinalReasons, file, StatusReportTest::mixed);

    assertThat(result.agrees()).isTrue();
    assertThat(result.resolved()).isEqualTo(4);
    assertThat(jobs())
        .isEqualTo(Map.of("SUCCEEDED YES", 2L, "FAILED NO", 2L, "PENDING UNKNOWN", 2L));

    apply(withFinalReasons, file, i -> SettlementLine.reversed("closed", "tx-" + i));

    assertThat(jobs()).isEqualTo(Map.of("SUCCEEDED NO", 2L, "FAILED NO", 4L));
    assertThat(operator.conflicts()).isEmpty();
  }

  @Test
  void afterALostResponse_declinesNeedAFinalReason() {
    List<UUID> file = upload("a", 6, TIMES_OUT);

    apply(statuses, file, StatusReportTest::mixed);
    assertThat(jobs())
        .isEqualTo(Map.of("SUCCEEDED YES", 2L, "SUSPENDED UNKNOWN", 2L, "PENDING UNKNOWN", 2L));

    SettlementResult result = apply(withFinalReasons, file, StatusReportTest::mixed);
    assertThat(result.resolved()).isEqualTo(2);
    assertThat(jobs())
        .isEqualTo(Map.of("SUCCEEDED YES", 2L, "FAILED NO", 2L, "PENDING UNKNOWN", 2L));

    apply(withFinalReasons, file, i -> SettlementLine.reversed("closed", "tx-" + i));
    assertThat(jobs()).isEqualTo(Map.of("SUCCEEDED NO", 2L, "FAILED NO", 4L));
    assertThat(operator.conflicts()).isEmpty();
  }

  @Test
  void rejectedFile_failsItsMembers_butNotTheirRetries() {
    List<UUID> file = upload("a", 3, TIMES_OUT);
    apply(withFinalReasons, file, i -> SettlementLine.rejected("bad_file", "file-1"));
    assertThat(operator.list(WorkFilter.all(), 10))
        .allSatisfy(job -> assertThat(job.code()).contains("bad_file"));
    assertThat(operator.retry(WorkFilter.all().includingRejected(), AUDIT).changed()).isEqualTo(3);
    send(TIMES_OUT);

    apply(withFinalReasons, file, i -> SettlementLine.rejected("bad_file", "file-1"));
    assertThat(jobs()).isEqualTo(Map.of("SUSPENDED UNKNOWN", 3L));

    apply(withFinalReasons, file, i -> SettlementLine.rejected("bad_file", "file-2"));
    assertThat(jobs()).as("a line names no file").isEqualTo(Map.of("SUSPENDED UNKNOWN", 3L));
  }

  @Test
  void lateDeclinesOfARejectedFile_doNotFailItsAcceptedRetry() {
    List<UUID> file = upload("a", 3, () -> Outcome.rejected("bad_file", "file-1"));
    operator.retry(WorkFilter.all().includingRejected(), AUDIT);
    send(ACCEPTS);

    apply(statuses, file, i -> SettlementLine.rejected("bad_file", "first-" + i));
    assertThat(jobs()).isEqualTo(Map.of("PENDING UNKNOWN", 3L));

    apply(statuses, file, i -> SettlementLine.applied("second-" + i));
    assertThat(jobs()).isEqualTo(Map.of("SUCCEEDED YES", 3L));
    assertThat(operator.conflicts()).isEmpty();
  }

  /** The report has both files, and the mapping ignores the status of the second one's lines. */
  @Test
  void jobInAnIgnoredLine_isNotFailedByAFinalReason() {
    List<UUID> file = upload("a", 3, () -> Outcome.rejected("bad_file", "file-1"));
    operator.retry(WorkFilter.all().includingRejected(), AUDIT);
    send(TIMES_OUT);
    Stream<SettlementLine> report =
        Stream.concat(
            lines(file, i -> SettlementLine.rejected("bad_file", "first-" + i)),
            lines(file, i -> SettlementLine.ignored("second-" + i)));

    operator.settlements().applyReport(withFinalReasons, report, AUDIT);

    assertThat(jobs()).isEqualTo(Map.of("SUSPENDED UNKNOWN", 3L));
  }

  @Test
  void ignoredLineOfAnotherJob_leavesTheReasonFinal() {
    List<UUID> file = upload("a", 2, TIMES_OUT);

    apply(
        withFinalReasons,
        file,
        i -> i == 0 ? SettlementLine.ignored("tx-0") : SettlementLine.rejected("closed", "tx-1"));

    assertThat(jobs()).isEqualTo(Map.of("SUSPENDED UNKNOWN", 1L, "FAILED NO", 1L));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void declineWithoutAKey_isFinal_onlyIfNoLineIsIgnored(boolean hasIgnoredLine) {
    List<UUID> file = upload("a", 1, TIMES_OUT);
    apply(statuses, file, i -> SettlementLine.pending("tx"));
    Stream<SettlementLine> ignored =
        hasIgnoredLine ? lines(file, i -> SettlementLine.ignored("other")) : Stream.of();
    SettlementLine decline = SettlementLine.rejected("closed", "tx");
    operator.settlements().applyReport(statuses, Stream.of(decline), AUDIT);

    operator
        .settlements()
        .applyReport(withFinalReasons, Stream.concat(Stream.of(decline), ignored), AUDIT);

    assertThat(jobs()).containsOnlyKeys(hasIgnoredLine ? "SUSPENDED UNKNOWN" : "FAILED NO");
  }

  @Test
  void jobsOfOtherFiles_areNeitherMissingNorChanged() {
    upload("paid", 2, () -> Outcome.applied("paid"));
    upload("accepted", 2, ACCEPTS);
    upload("unanswered", 2, TIMES_OUT);
    List<UUID> file = upload("a", 1, ACCEPTS);

    SettlementResult result =
        apply(withFinalReasons, file, i -> SettlementLine.rejected("closed", "tx"));

    assertThat(result.agrees()).isTrue();
    assertThat(operator.conflicts()).isEmpty();
    assertThat(jobs())
        .isEqualTo(
            Map.of(
                "SUCCEEDED YES",
                2L,
                "PENDING UNKNOWN",
                2L,
                "SUSPENDED UNKNOWN",
                2L,
                "FAILED NO",
                1L));
  }

  @Test
  void statusReport_releasesNothing() {
    List<UUID> file = upload("a", 1, ACCEPTS);
    store.enqueue(contract);
    store.rotateEpoch();
    store.review();
    SettlementResult result = apply(statuses, file, StatusReportTest::mixed);

    assertThatThrownBy(() -> operator.settlements().releaseInAllScopes(result, AUDIT))
        .hasMessageContaining("DUR143");
  }

  /** Such a record also lacks the accepted payments that the failover has lost. */
  @Test
  void recordWithoutAnAcceptedPayment_releasesNothing() {
    List<UUID> file = upload("a", 2, ACCEPTS);
    store.enqueue(contract);
    store.rotateEpoch();
    store.review();
    Instant now = Instant.now();
    Settlement period =
        Settlement.of(contract.name(), now.minus(Duration.ofDays(2)), now.plusSeconds(30));
    SettlementResult result = apply(period, file.subList(0, 1), StatusReportTest::mixed);

    assertThatThrownBy(() -> operator.settlements().releaseInAllScopes(result, AUDIT))
        .hasMessageContaining("DUR144");
  }

  /** A reconciler's lookup takes 39 statements for each member. */
  @Tag("slow")
  @Test
  void report_takesFewStatements() {
    assertFewStatements(500);
  }

  @Tag("nightly")
  @Test
  void largeReport_takesFewStatements() {
    assertFewStatements(5_000);
  }

  private void assertFewStatements(int members) {
    List<UUID> file = upload("a", members, TIMES_OUT);
    var counted = new CountingConnections(store.database.pool(DurableDatabase.OPERATOR));

    WorkOperator.of(counted)
        .settlements()
        .applyReport(withFinalReasons, lines(file, StatusReportTest::mixed), AUDIT);

    assertThat(counted.statements()).isLessThan(members / 10 + 30);
    assertThat(operator.tools().counts())
        .noneMatch(count -> count.state() == WorkState.SUSPENDED && count.count() > 0);
  }

  private static SettlementLine mixed(int member) {
    String id = "tx-" + member;
    return switch (member % 3) {
      case 0 -> SettlementLine.applied(id);
      case 1 -> SettlementLine.rejected("closed", id);
      default -> SettlementLine.pending(id);
    };
  }

  /** Enqueues and sends jobs, and returns their provider keys. */
  private List<UUID> upload(String name, int members, Callable<WorkExit<String>> bank) {
    var requests =
        IntStream.range(0, members).mapToObj(i -> contract.request(name + i, "")).toList();
    for (int i = 0; i < members; i += 1_000) {
      store.queue().enqueueAllAndCommit(requests.subList(i, Math.min(members, i + 1_000)));
    }
    List<UUID> keys = send(bank);
    assertThat(keys).hasSize(members);
    return keys;
  }

  private List<UUID> send(Callable<WorkExit<String>> bank) {
    List<UUID> keys = new CopyOnWriteArrayList<>();
    store
        .builder()
        .register(
            WorkDefinition.of(contract)
                .authorize((tx, job) -> true)
                .send(job -> {
                  keys.add(job.providerKey());
                  return bank.call();
                }))
        .runOnce(10_000, Duration.ofMinutes(5));
    return keys;
  }

  private SettlementResult apply(
      Settlement settlement, List<UUID> file, IntFunction<SettlementLine> status) {
    return operator.settlements().applyReport(settlement, lines(file, status), AUDIT);
  }

  private static Stream<SettlementLine> lines(List<UUID> file, IntFunction<SettlementLine> status) {
    return IntStream.range(0, file.size()).mapToObj(i -> status.apply(i).providerKey(file.get(i)));
  }

  private Map<String, Long> jobs() {
    return operator.list(WorkFilter.all(), 100).stream()
        .collect(groupingBy(job -> job.state() + " " + job.effect(), counting()));
  }
}

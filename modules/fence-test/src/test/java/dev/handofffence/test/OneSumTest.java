package dev.handofffence.test;

import static dev.handofffence.Effect.NO;
import static dev.handofffence.Effect.UNKNOWN;
import static dev.handofffence.Effect.YES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Amount;
import dev.handofffence.Effect;
import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.TransferStatus;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FileView;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkRevision;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Follows "A bank that books one sum" in docs/guides/paying-by-file.md. All four payouts have the
 * same amount, so a sum is counted in payouts.
 */
@FenceTest
class OneSumTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("compared with the account");
  private static final Amount TEN = Amount.ofMinorUnits(1000, "EUR");
  private static final Duration TIMEOUT = Duration.ofDays(5);

  private static final WorkContract<String, Void> PAYOUT =
      WorkContract.of("payout", String.class, Void.class, ProviderSafety.MANUAL_RESOLUTION)
          .amount(_ -> TEN);

  private final List<String> files = new ArrayList<>();
  private final List<UUID> uploaded = new ArrayList<>();

  /** The members for which the bank has reported a decline or a return. */
  private final Set<UUID> reported = new HashSet<>();

  private boolean losesResponse;
  private TestWorker worker;
  private WorkQueue queue;
  private WorkOperator operator;
  private List<UUID> keys;

  @BeforeEach
  void enqueue(TestWorker testWorker, WorkQueue testQueue, DataSource database) {
    queue = testQueue;
    worker = testWorker.register(payout());
    operator = WorkOperator.of(database);
    for (int i = 0; i < 4; i++) {
      queue.enqueueAndCommit(PAYOUT.request("" + i, ""));
    }
    keys = worker.enqueued(PAYOUT).stream().map(Work::providerKey).toList();
  }

  private WorkDefinition<String, Void> payout() {
    return WorkDefinition.of(PAYOUT)
        .alwaysAuthorized()
        .sendBatch(
            100,
            Duration.ZERO,
            (fileId, jobs) -> {
              files.add(fileId);
              jobs.forEach(job -> uploaded.add(job.providerKey()));
              return _ -> losesResponse ? null : Outcome.accepted(TIMEOUT);
            });
  }

  @Test
  void equalSums_settleEveryMember_alsoAfterALostResponse() {
    losesResponse = true;
    worker.runDue();
    String file = files.getFirst();
    fail(file, 0, Outcome.rejected("AM04", "decline"));
    report(TransferStatus.fileAccepted(file, TIMEOUT));
    fail(file, 1, Outcome.reversed("AC04", "early-return"));
    worker.advance(TIMEOUT.plusHours(1));

    assertThat(settle(file, members(file), /* debits= */ 3, /* credits= */ 1)).isTrue();
    assertThat(effects()).containsExactly(NO, NO, YES, YES);

    fail(file, 2, Outcome.reversed("AC04", "late-return"));
    assertThat(effects()).containsExactly(NO, NO, NO, YES);
    assertThat(operator.conflicts()).isEmpty();
    assertThat(uploaded).hasSize(4);
  }

  @Test
  void refusedCopyOfAPaidTransfer_makesTheSumsDiffer_andGivesNoNo() {
    worker.runDue();
    String file = files.getFirst();
    fail(file, 0, Outcome.rejected("AM05", "copy"));
    fail(file, 1, Outcome.rejected("AM04", "decline"));
    worker.advance(TIMEOUT.plusHours(1));

    assertThat(settle(file, members(file), /* debits= */ 3, /* credits= */ 0)).isFalse();
    assertThat(effects()).containsOnly(UNKNOWN);
  }

  /** The bank may be holding the original, and nothing would equal nothing. */
  @Test
  void refusedCopyOfAFileWithoutADebit_givesNoNo() {
    worker.runDue();
    String file = files.getFirst();
    report(TransferStatus.fileRejected(file, "DU01"));
    reported.addAll(keys);
    worker.advance(TIMEOUT.plusHours(1));

    assertThat(settle(file, members(file), /* debits= */ 0, /* credits= */ 0)).isFalse();
    assertThat(effects()).containsOnly(UNKNOWN);
  }

  @Test
  void fileThatAFailoverHasLost_isSettledFromItsCopy_andOnlyTheOthersAreReleased(DataSource pool) {
    String file = UUID.randomUUID().toString().replace("-", "");
    List<UUID> copy = keys.subList(0, 3);
    // The server has been promoted.
    DSL.using(pool, SQLDialect.POSTGRES).execute("UPDATE durable.server SET timeline = 0");
    worker.runDue();
    fail(file, 0, Outcome.rejected("AM04", "decline"));
    worker.advance(TIMEOUT.plusHours(1));
    assertThat(operator.files().find(file)).isEmpty();

    assertThat(settle(file, copy, /* debits= */ 2, /* credits= */ 0)).isTrue();
    operator.failovers().release(WorkFilter.all().contract(PAYOUT.name()), AUDIT);
    worker.runDue();

    assertThat(effects()).containsExactly(NO, YES, YES, UNKNOWN);
    assertThat(uploaded).containsExactly(keys.get(3));
  }

  private List<UUID> members(String file) {
    return operator.files().find(file).orElseThrow().members().stream()
        .map(FileView.Entry::providerKey)
        .toList();
  }

  /** Takes steps 5 to 7, and returns whether the sums were equal. */
  private boolean settle(String file, List<UUID> members, int debits, int credits) {
    List<UUID> paid = members.stream().filter(key -> !reported.contains(key)).toList();
    if (debits == 0 || paid.size() != debits - credits) {
      return false;
    }
    for (UUID key : paid) {
      report(
          TransferStatus.of(key.toString(), Outcome.applied(null, file + "/" + key)).amount(TEN));
    }
    List<WorkRevision> open =
        operator.list(WorkFilter.all().effect(UNKNOWN), 10).stream()
            .filter(job -> members.contains(job.providerKey()))
            .map(job -> WorkRevision.of(job.scope(), job.workId(), job.revision()))
            .toList();
    var result = operator.resolve(WorkFilter.exactly(open), Outcome.rejected("not_paid"), AUDIT);
    assertThat(result.refused()).isEmpty();
    return true;
  }

  private void fail(String file, int member, Outcome<Void> outcome) {
    reported.add(keys.get(member));
    report(TransferStatus.of(keys.get(member).toString(), outcome).amount(TEN).inFile(file));
  }

  private void report(TransferStatus status) {
    assertThat(queue.reportStatuses(PAYOUT, Set.of("AC04"), List.of(status))).isEmpty();
  }

  private List<Effect> effects() {
    return worker.enqueued(PAYOUT).stream().map(Work::effect).toList();
  }
}

package dev.handofffence.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.internal.claim.Backlog;
import dev.handofffence.internal.claim.ClaimedWork;
import dev.handofffence.internal.claim.ClaimedWorkFixture;
import dev.handofffence.internal.claim.Partition;
import dev.handofffence.internal.claim.PartitionCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests the round-robin order in which a worker claims jobs from partitions. A partition's quota is
 * the maximum number of jobs that one claim query may fetch from that partition. The query reads
 * jobs in order of due time. A partition's cursor is the due time from which the next query
 * continues.
 *
 * <p>The numbers passed to {@code recordClaims} are the number of jobs requested and the quota.
 */
class FairSchedulerTest {

  private static final short NORMAL_RANK = 4;
  private static final short URGENT_RANK = 0;

  /** An arbitrary due time, in microseconds since 1970. */
  private static final long DUE = TimeUnit.DAYS.toMicros(20_000);

  private long now = 1;
  private final FairScheduler scheduler =
      new FairScheduler(
          each -> new Backlog("contract-" + each.contractKey(), each.scopeKey()), () -> now);

  @Test
  void partitionThatFilledItsQuota_movesToTheBack() {
    List<Partition> partitions = partitions(10);
    scheduler.add(partitions);
    assertThat(selectPartitions()).isEqualTo(partitions.subList(0, 8));
    scheduler.recordClaims(oneOfEach(partitions.subList(0, 8)), 100, 1);
    assertThat(selectPartitions().subList(0, 4))
        .containsExactly(
            partitions.get(8), partitions.get(9), partitions.get(0), partitions.get(1));
  }

  @Test
  void unreachedPartition_keepsItsPosition() {
    List<Partition> partitions = partitions(3);
    scheduler.add(partitions);
    selectPartitions();
    scheduler.recordClaims(List.of(work(partitions.get(0)), work(partitions.get(0))), 2, 2);
    assertThat(selectPartitions())
        .containsExactly(partitions.get(1), partitions.get(2), partitions.get(0));
  }

  @Test
  void emptyPartition_isDroppedUntilTheNextPoll() {
    List<Partition> partitions = partitions(2);
    scheduler.add(partitions);
    selectPartitions();
    scheduler.recordClaims(List.of(work(partitions.get(1))), 10, 1);
    assertThat(selectPartitions()).containsExactly(partitions.get(1));
    scheduler.add(partitions);
    assertThat(selectPartitions())
        .as("new partitions go first")
        .containsExactly(partitions.get(0), partitions.get(1));
  }

  @Test
  void partitionBelowItsQuota_isDropped() {
    Partition partition = new Partition(1, 1, NORMAL_RANK);
    scheduler.add(List.of(partition));
    selectPartitions();
    scheduler.recordClaims(List.of(work(partition)), 8, 8);
    assertThat(scheduler.isEmpty()).isTrue();
  }

  /**
   * The claim query skips locked jobs, so a partition can appear empty although it has a due job.
   * The scheduler must drop that partition from the round-robin order. Otherwise, the scheduler
   * would keep selecting that partition instead of those with a lower priority.
   */
  @Test
  void emptyPartition_isDroppedEvenIfOthersFillAllSlots() {
    List<Partition> partitions = partitions(2);
    scheduler.add(partitions);
    selectPartitions();
    scheduler.recordClaims(List.of(work(partitions.get(1))), 1, 1);
    assertThat(selectPartitions()).containsExactly(partitions.get(1));
  }

  @Test
  void recentlyEmptiedPartitions_canBeTriedWithoutAPoll() {
    Partition partition = new Partition(1, 1, NORMAL_RANK);
    scheduler.add(List.of(partition));
    selectPartitions();
    scheduler.recordClaims(List.of(work(partition)), 8, 8);
    scheduler.retryRecent();
    assertThat(scheduler.next(contract -> true))
        .containsExactly(new PartitionCursor(partition, DUE));
  }

  @Test
  void highestPriority_isClaimedUntilEmpty() {
    Partition normal = new Partition(1, 1, NORMAL_RANK);
    Partition urgent = new Partition(1, 1, URGENT_RANK);
    Partition other = new Partition(1, 2, NORMAL_RANK);
    scheduler.add(List.of(normal, urgent, other));
    assertThat(selectPartitions()).containsExactly(urgent, other);
    scheduler.recordClaims(oneOfEach(List.of(urgent, other)), 10, 1);
    assertThat(selectPartitions()).containsExactly(urgent, other);
    scheduler.recordClaims(oneOfEach(List.of(other)), 10, 1);
    assertThat(selectPartitions()).containsExactlyInAnyOrder(normal, other);
  }

  @Test
  void claim_combinesOnlyCompatibleContracts() {
    Partition first = new Partition(1, 1, NORMAL_RANK);
    Partition second = new Partition(1, 2, NORMAL_RANK);
    Partition other = new Partition(2, 1, NORMAL_RANK);
    scheduler.add(List.of(first, second, other));
    assertThat(scheduler.nextContract()).isEqualTo(1);
    assertThat(scheduler.next(contract -> contract == 1))
        .extracting(PartitionCursor::partition)
        .containsExactly(first, second);
  }

  @Test
  void claim_resumesAtTheCursor() {
    Partition partition = new Partition(1, 1, NORMAL_RANK);
    scheduler.add(List.of(partition));
    assertThat(nextPosition()).isEqualTo(PartitionCursor.FIRST);
    scheduler.recordClaims(
        List.of(ClaimedWorkFixture.of(partition, DUE), ClaimedWorkFixture.of(partition, DUE - 1)),
        2,
        2);
    assertThat(nextPosition()).isEqualTo(DUE);
  }

  /**
   * A job can become available after the cursor has passed the job's due time. This happens if the
   * enqueuing transaction commits late, or if a worker releases the job. To find such jobs, the
   * query regularly starts one second before the cursor (a rewind) or at the beginning of the
   * partition (a rescan).
   */
  @Test
  void claim_rewindsEvery100MillisAndRescansEverySecond() {
    Partition partition = new Partition(1, 1, NORMAL_RANK);
    scheduler.add(List.of(partition));
    List<Long> starts = new ArrayList<>();
    for (int i = 0; i <= 100; i++) {
      scheduler.add(List.of(partition));
      starts.add(nextPosition());
      scheduler.recordClaims(List.of(ClaimedWorkFixture.of(partition, DUE)), 1, 1);
      now += TimeUnit.MILLISECONDS.toNanos(20);
    }
    assertThat(starts).filteredOn(start -> start == PartitionCursor.FIRST).hasSize(3);
    assertThat(starts).filteredOn(start -> start == DUE - 1_000_000).hasSizeBetween(16, 20);
    assertThat(starts).filteredOn(start -> start == DUE).hasSizeBetween(78, 82);
  }

  /** A rescan reads the partition's dead rows, so it must follow a poll, which has a budget. */
  @Test
  void emptiedPartition_keepsItsCursorAndIsRescannedOnlyAfterAPoll() {
    Partition partition = new Partition(1, 1, NORMAL_RANK);
    scheduler.add(List.of(partition));
    nextPosition();
    scheduler.recordClaims(List.of(work(partition)), 8, 8);

    scheduler.add(List.of(partition));
    assertThat(nextPosition()).isEqualTo(PartitionCursor.FIRST);
    scheduler.recordClaims(List.of(), 8, 8);
    now += TimeUnit.HOURS.toNanos(1);
    scheduler.retryRecent();

    assertThat(nextPosition()).isEqualTo(DUE - 1_000_000);
  }

  @Test
  void jobsThatCommitLate_getEveryClaimUntilNoneIsLeft() {
    Partition partition = new Partition(1, 1, NORMAL_RANK);
    scheduler.add(List.of(partition));
    nextPosition();
    scheduler.recordClaims(List.of(work(partition)), 1, 1);
    now += TimeUnit.SECONDS.toNanos(1);
    scheduler.add(List.of(partition));
    long older = DUE - TimeUnit.HOURS.toMicros(1);

    assertThat(nextPosition()).isEqualTo(PartitionCursor.FIRST);
    scheduler.recordClaims(List.of(ClaimedWorkFixture.of(partition, older)), 1, 1);
    assertThat(nextPosition()).isLessThanOrEqualTo(older);

    scheduler.recordClaims(List.of(), 1, 1);
    scheduler.retryRecent();
    assertThat(nextPosition()).isEqualTo(DUE);
  }

  private long nextPosition() {
    return scheduler.next(contract -> true).get(0).position();
  }

  private List<Partition> selectPartitions() {
    return scheduler.next(contract -> true).stream().map(PartitionCursor::partition).toList();
  }

  private static List<Partition> partitions(int count) {
    return IntStream.range(0, count)
        .mapToObj(scope -> new Partition(1, scope, NORMAL_RANK))
        .toList();
  }

  private static List<ClaimedWork> oneOfEach(List<Partition> partitions) {
    return partitions.stream().map(FairSchedulerTest::work).toList();
  }

  private static ClaimedWork work(Partition partition) {
    return ClaimedWorkFixture.of(partition, DUE);
  }
}

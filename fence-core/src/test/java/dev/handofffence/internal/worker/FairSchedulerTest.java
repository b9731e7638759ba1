package dev.handofffence.internal.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.internal.dispatch.ClaimedWork;
import dev.handofffence.internal.dispatch.ClaimedWorkFixture;
import dev.handofffence.internal.dispatch.Partition;
import dev.handofffence.internal.dispatch.PartitionCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Whose turn it is, without a database and without a clock. */
class FairSchedulerTest {

  private static final short USUAL = 4;
  private static final short URGENT = 0;
  private static final long DUE = TimeUnit.DAYS.toMicros(20_000);

  private long now = 1;
  private final FairScheduler turns = new FairScheduler(() -> now);

  @Test
  void laneThatGave_goesToTheEnd() {
    List<Partition> lanes = lanes(10);
    turns.add(lanes);
    assertThat(asked()).isEqualTo(lanes.subList(0, 8));
    turns.recordClaims(oneOfEach(lanes.subList(0, 8)), 100, 1, 1);
    assertThat(asked().subList(0, 4))
        .containsExactly(lanes.get(8), lanes.get(9), lanes.get(0), lanes.get(1));
  }

  @Test
  void laneThatWasNotReached_keepsItsTurn() {
    List<Partition> lanes = lanes(3);
    turns.add(lanes);
    asked();
    turns.recordClaims(List.of(work(lanes.get(0)), work(lanes.get(0))), 2, 2, 1);
    assertThat(asked()).containsExactly(lanes.get(1), lanes.get(2), lanes.get(0));
  }

  @Test
  void laneThatGaveNothing_isForgottenUntilALookFindsItAgain() {
    List<Partition> lanes = lanes(2);
    turns.add(lanes);
    asked();
    turns.recordClaims(List.of(work(lanes.get(1))), 10, 1, 1);
    assertThat(asked()).containsExactly(lanes.get(1));
    turns.add(lanes);
    assertThat(asked()).as("new lanes go first").containsExactly(lanes.get(0), lanes.get(1));
  }

  @Test
  void laneThatGaveLessThanItMight_isDry() {
    Partition lane = new Partition(1, 1, USUAL);
    turns.add(List.of(lane));
    asked();
    turns.recordClaims(List.of(work(lane)), 8, 8, 1);
    assertThat(turns.isEmpty()).isTrue();
  }

  /** Its first Work was locked, and hid what was behind it as long as others had Work. */
  @Test
  void laneThatGaveNothing_isDryAlsoWhenOthersFillThePlaces() {
    List<Partition> lanes = lanes(2);
    turns.add(lanes);
    asked();
    turns.recordClaims(List.of(work(lanes.get(1))), 1, 1, 1);
    assertThat(asked()).containsExactly(lanes.get(1));
  }

  /** A notification says that there may be Work, and not where. */
  @Test
  void laneThatRanDryLately_isTriedFirst_whenWorkIsExpected() {
    Partition lane = new Partition(1, 1, USUAL);
    turns.add(List.of(lane));
    asked();
    turns.recordClaims(List.of(work(lane)), 8, 8, 1);
    turns.expectWork();
    assertThat(turns.next(contract -> true)).containsExactly(new PartitionCursor(lane, DUE));
  }

  @Test
  void mostUrgentLane_goesFirst_andTheOthersWhenItIsDry() {
    Partition usual = new Partition(1, 1, USUAL);
    Partition urgent = new Partition(1, 1, URGENT);
    Partition other = new Partition(1, 2, USUAL);
    turns.add(List.of(usual, urgent, other));
    assertThat(asked()).containsExactly(urgent, other);
    turns.recordClaims(oneOfEach(List.of(urgent, other)), 10, 1, 1);
    assertThat(asked()).containsExactly(urgent, other);
    turns.recordClaims(oneOfEach(List.of(other)), 10, 1, 1);
    assertThat(asked()).containsExactlyInAnyOrder(usual, other);
  }

  @Test
  void take_hasLanesOfOneKindOfContract() {
    Partition first = new Partition(1, 1, USUAL);
    Partition second = new Partition(1, 2, USUAL);
    Partition other = new Partition(2, 1, USUAL);
    turns.add(List.of(first, second, other));
    assertThat(turns.nextContract()).isEqualTo(1);
    assertThat(turns.next(contract -> contract == 1))
        .extracting(PartitionCursor::partition)
        .containsExactly(first, second);
  }

  @Test
  void take_beginsWhereTheLastOneEnded() {
    Partition lane = new Partition(1, 1, USUAL);
    turns.add(List.of(lane));
    assertThat(start()).isEqualTo(PartitionCursor.FIRST);
    turns.recordClaims(
        List.of(ClaimedWorkFixture.of(lane, DUE), ClaimedWorkFixture.of(lane, DUE - 1)), 2, 2, 1);
    assertThat(start()).isEqualTo(DUE);
  }

  /** An acceptance may commit late; a Work that was handed back keeps its time. */
  @Test
  void take_stepsBackTenTimesASecond_andBeginsAtTheStartOnceASecond() {
    Partition lane = new Partition(1, 1, USUAL);
    turns.add(List.of(lane));
    List<Long> starts = new ArrayList<>();
    for (int i = 0; i <= 100; i++) {
      starts.add(start());
      turns.recordClaims(List.of(ClaimedWorkFixture.of(lane, DUE)), 1, 1, 1);
      now += TimeUnit.MILLISECONDS.toNanos(20);
    }
    assertThat(starts).filteredOn(start -> start == PartitionCursor.FIRST).hasSize(3);
    assertThat(starts).filteredOn(start -> start == DUE - 1_000_000).hasSizeBetween(16, 20);
    assertThat(starts).filteredOn(start -> start == DUE).hasSizeBetween(78, 82);
  }

  /**
   * With a long transaction open, the start of a lane is full of rows that are not cleaned away.
   */
  @Test
  void startOfALane_isTakenFromLessOften_whenThatIsSlow() {
    Partition lane = new Partition(1, 1, USUAL);
    turns.add(List.of(lane));
    start();
    turns.recordClaims(
        List.of(ClaimedWorkFixture.of(lane, DUE)), 1, 1, TimeUnit.MILLISECONDS.toNanos(100));
    now += TimeUnit.SECONDS.toNanos(9);
    assertThat(start()).isNotEqualTo(PartitionCursor.FIRST);
    turns.recordClaims(List.of(ClaimedWorkFixture.of(lane, DUE)), 1, 1, 1);
    now += TimeUnit.SECONDS.toNanos(2);
    assertThat(start()).isEqualTo(PartitionCursor.FIRST);
  }

  private long start() {
    return turns.next(contract -> true).get(0).position();
  }

  private List<Partition> asked() {
    return turns.next(contract -> true).stream().map(PartitionCursor::partition).toList();
  }

  private static List<Partition> lanes(int count) {
    return IntStream.range(0, count).mapToObj(scope -> new Partition(1, scope, USUAL)).toList();
  }

  private static List<ClaimedWork> oneOfEach(List<Partition> lanes) {
    return lanes.stream().map(FairSchedulerTest::work).toList();
  }

  private static ClaimedWork work(Partition lane) {
    return ClaimedWorkFixture.of(lane, DUE);
  }
}

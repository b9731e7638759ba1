package dev.handofffence.internal.completion;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.internal.completion.CompletionEvent.EventBacklog;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Tests the limits of a worker with the default concurrency and a pool of ten connections. */
class BackPressureTest {

  private static final long SECOND = 1_000_000_000;
  private static final long SLOW = SECOND / 10;
  private static final int UNLIMITED = Integer.MAX_VALUE;
  private static final EventBacklog SCOPE = new EventBacklog("charge", 1, 1);
  private static final EventBacklog OTHER_SCOPE = new EventBacklog("charge", 1, 2);

  private final AtomicLong now = new AtomicLong();
  private final BackPressure pressure = new BackPressure(32, 4, "batch"::equals, now::get);

  @Test
  void attemptsAndPendingCallbacks_shareTheLimit() {
    finishJobs(SCOPE, 30);

    assertThat(pressure.room(Collections.nCopies(20, SCOPE)).jobsFor(SCOPE)).isEqualTo(14);
  }

  @Test
  void slowScope_leavesRoomForOtherScopesAndContracts() {
    finishJobs(SCOPE, 64);

    assertThat(room(SCOPE)).isZero();
    assertThat(room(OTHER_SCOPE)).isEqualTo(16);
    assertThat(room(new EventBacklog("refund", 2, 1))).isEqualTo(64);
  }

  @Test
  void manyScopes_shareTheLimitOfTheirContract() {
    for (int scope = 10; scope < 90; scope++) {
      finishJobs(new EventBacklog("charge", 1, scope), 1);
    }

    assertThat(room(SCOPE)).isZero();
  }

  @Test
  void fastCallbacks_mayBeASecondBehind() {
    call(SCOPE, 1, SECOND / 1_000, true);

    assertThat(room(SCOPE)).isBetween(3_000, 4_000);
  }

  @Test
  void slowBatchCallbacks_canFillTheirBatches() {
    EventBacklog batches = new EventBacklog("batch", 2, 1);
    call(batches, 1, SECOND, true);

    assertThat(room(batches)).isGreaterThan(32 + 4 * CompletionEvent.MAX_BATCH_SIZE);
  }

  @Test
  void jobsThatStayUnfinished_areNotLimited() {
    pressure.expectNoCallback(SCOPE);
    assertThat(room(SCOPE)).isEqualTo(UNLIMITED);

    finishJobs(SCOPE, 1);
    pressure.expectNoCallback(SCOPE);
    assertThat(room(SCOPE)).isEqualTo(63);
  }

  @Test
  void failingCallbacks_holdBackNoJobEvenAfterTheirRepair() {
    call(SCOPE, 1, SLOW, false);
    finishJobs(SCOPE, 1_000);
    assertThat(room(SCOPE)).isEqualTo(UNLIMITED);

    call(SCOPE, 2, SLOW, true);
    assertThat(room(SCOPE)).isEqualTo(64);
  }

  @Test
  void occasionalFailure_keepsTheLimit() {
    finishJobs(SCOPE, 74);
    call(SCOPE, 9, SLOW, true);
    call(SCOPE, 1, SLOW, false);

    assertThat(room(SCOPE)).isZero();
  }

  @Test
  void hangingScope_isNotLimitedAndTakesNoRoomFromOthers() {
    finishJobs(SCOPE, 64);
    call(OTHER_SCOPE, 1, SLOW, true);

    pressure.running(SCOPE, 6 * SECOND);

    assertThat(room(SCOPE)).isEqualTo(UNLIMITED);
    assertThat(room(OTHER_SCOPE)).isEqualTo(64);
  }

  @Test
  void callbacksThatGetNoSlot_limitClaimsForFiveSeconds() {
    now.addAndGet(3_600 * SECOND);
    finishJobs(SCOPE, 64);
    now.addAndGet(5 * SECOND);
    assertThat(room(SCOPE)).isZero();

    now.incrementAndGet();
    assertThat(room(SCOPE)).isEqualTo(UNLIMITED);
  }

  @Test
  void callbacksThatAlwaysTakeLong_areNotPresumedToHang() {
    finishJobs(SCOPE, 65);
    call(SCOPE, 1, 10 * SECOND, true);

    pressure.running(SCOPE, now.addAndGet(11 * SECOND));

    assertThat(room(SCOPE)).isZero();
  }

  @Test
  void anotherRetryPolicy_givesAScopeNoMoreRoom() {
    finishJobs(SCOPE, 64);

    assertThat(room(new EventBacklog("charge", 3, SCOPE.scopeKey()))).isZero();
  }

  private int room(EventBacklog backlog) {
    return pressure.room(List.of()).jobsFor(backlog);
  }

  private void finishJobs(EventBacklog backlog, int jobs) {
    for (int i = 0; i < jobs; i++) {
      pressure.expectCallback(backlog);
    }
  }

  private void call(EventBacklog backlog, int times, long nanos, boolean commits) {
    for (int i = 0; i < times; i++) {
      pressure.finished(backlog, 1, nanos, commits);
    }
  }
}

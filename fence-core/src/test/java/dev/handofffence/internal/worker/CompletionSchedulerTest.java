package dev.handofffence.internal.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.internal.worker.CompletionEvent.Backlog;
import dev.handofffence.internal.worker.CompletionEvent.Quota;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests completion events that have been claimed but have to wait a long time for a slot. {@link
 * CompletionScheduler} defers such an event: it sets the event aside so that events of other
 * contracts or scopes can go first. The scheduler must keep the deferred event in memory instead of
 * claiming it again, because every claim increases the event's retry delay.
 */
class CompletionSchedulerTest {

  private static final Backlog BACKLOG = new Backlog("charge-card", 1, 1);

  private final CompletionScheduler scheduler = new CompletionScheduler(1, false);

  @Test
  void eventThatWaitedLong_resumesWithoutAnotherClaim() {
    addEventClaimedAMinuteAgo();
    scheduler.start();
    Quota quota = scheduler.nextClaim().get(0);

    assertThat(scheduler.resumeDeferred(quota)).isTrue();
    assertThat(scheduler.hasClaims()).isTrue();
    assertThat(scheduler.resumeDeferred(quota)).isFalse();
  }

  @Test
  void eventThatWaitedLong_letsAnotherBacklogGoFirst() {
    Backlog otherScope = new Backlog("charge-card", 1, 2);
    addEventClaimedAMinuteAgo();
    scheduler.markDue(otherScope);

    assertThat(scheduler.start()).isNull();
    assertThat(scheduler.nextClaim()).extracting(Quota::backlog).containsExactly(otherScope);
  }

  @Test
  void waitingEvent_isNotClaimedAgain() {
    addEventClaimedAMinuteAgo();
    scheduler.markDue(BACKLOG);

    assertThat(scheduler.nextClaim()).isEmpty();
  }

  @Test
  void eventThatWaitedLong_doesNotDelayShutdown() {
    addEventClaimedAMinuteAgo();

    assertThat(scheduler.start()).isNull();
    assertThat(scheduler.hasClaims()).isFalse();
  }

  @SuppressWarnings("NullAway") // the scheduler never reads the event's row
  private void addEventClaimedAMinuteAgo() {
    long claimedAt = System.nanoTime() - Duration.ofMinutes(1).toNanos();
    CompletionEvent event = new CompletionEvent(BACKLOG, null, claimedAt);
    scheduler.claimed(List.of(), List.of(event));
  }
}

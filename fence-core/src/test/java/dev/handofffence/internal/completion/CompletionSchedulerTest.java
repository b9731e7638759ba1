package dev.handofffence.internal.completion;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.internal.completion.CompletionEvent.EventBacklog;
import dev.handofffence.internal.completion.CompletionEvent.Quota;
import dev.handofffence.internal.log.JobEvent;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests which completion events form a batch, and those that wait long for a slot. {@link
 * CompletionScheduler} defers such an event: it sets the event aside so that events of other
 * contracts or scopes can go first. The scheduler must keep the deferred event in memory instead of
 * claiming it again, because every claim increases the event's retry delay.
 */
class CompletionSchedulerTest {

  private static final EventBacklog BACKLOG = new EventBacklog("charge-card", 1, 1);

  /** An event that is queued at this time is never deferred. */
  private static final long FAR_FUTURE = System.nanoTime() + Duration.ofDays(1).toNanos();

  private final BackPressure backPressure = new BackPressure(4, 4, contract -> false, () -> 0);
  private final CompletionScheduler scheduler =
      new CompletionScheduler(1, false, contract -> true, backPressure);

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
    EventBacklog otherScope = new EventBacklog("charge-card", 1, 2);
    addEventClaimedAMinuteAgo();
    scheduler.markDue(otherScope);

    assertThat(scheduler.start()).isEmpty();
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

    assertThat(scheduler.start()).isEmpty();
    assertThat(scheduler.hasClaims()).isFalse();
  }

  @Test
  void eventsOfASplitBatch_stayApartFromNewOnes() {
    CompletionScheduler scheduler =
        new CompletionScheduler(8, false, contract -> true, backPressure);
    for (int i = 0; i < 70; i++) {
      scheduler.add(List.of(event(BACKLOG, UUID.randomUUID(), FAR_FUTURE)));
      if (i < 3) {
        JobEvent call = JobEvent.of(BACKLOG.contract(), "shop", UUID.randomUUID(), 1, Map.of());
        scheduler.add(List.of(new CompletionEvent(BACKLOG, call, 1, "", null, 2, FAR_FUTURE)));
      }
    }

    assertThat(Stream.generate(scheduler::start).limit(4).map(List::size))
        .containsExactly(64, 2, 1, 6);
  }

  @Test
  void twoEventsOfOneJob_areNeitherBatchedNorConcurrent() {
    CompletionScheduler scheduler =
        new CompletionScheduler(8, false, contract -> true, backPressure);
    CompletionEvent event = event(BACKLOG, UUID.randomUUID(), FAR_FUTURE);
    scheduler.finished(List.of(event), 1);
    scheduler.add(List.of(event, event));

    List<CompletionEvent> first = scheduler.start();
    assertThat(first).hasSize(1);
    assertThat(scheduler.start()).isEmpty();
    scheduler.finished(first, 1);
    assertThat(scheduler.start()).hasSize(1);
  }

  @Test
  void newEvents_doNotOvertakeDueOnes() {
    scheduler.markDue(BACKLOG);
    assertThat(scheduler.acceptsEvents()).isFalse();

    scheduler.nextClaim();

    assertThat(scheduler.acceptsEvents()).isTrue();
  }

  @Test
  void backlogThatIsBehind_borrowsIdleSlotsWithoutBlockingAnother() {
    CompletionScheduler scheduler =
        new CompletionScheduler(4, true, contract -> false, backPressure);
    EventBacklog other = new EventBacklog("send-mail", 2, 1);
    for (int i = 0; i < 10; i++) {
      backPressure.expectCallback(BACKLOG);
      scheduler.add(List.of(event(BACKLOG, UUID.randomUUID(), FAR_FUTURE)));
    }
    assertThat(startAll(scheduler)).as("until a callback has committed").hasSize(2);

    backPressure.finished(BACKLOG, 1, Duration.ofSeconds(1).toNanos(), true);
    assertThat(startAll(scheduler)).hasSize(2);

    for (int i = 0; i < 2; i++) {
      scheduler.add(List.of(event(other, UUID.randomUUID(), FAR_FUTURE)));
    }
    assertThat(startAll(scheduler)).containsExactly(other);
  }

  @Test
  void eventsThatAnotherWorkerTook_noLongerLimitClaims() {
    for (int i = 0; i < 10; i++) {
      backPressure.expectCallback(BACKLOG);
    }
    scheduler.markDue(BACKLOG);
    assertThat(backPressure.room(List.of()).jobsFor(BACKLOG)).isZero();

    scheduler.claimed(scheduler.nextClaim(), List.of());

    assertThat(backPressure.room(List.of()).jobsFor(BACKLOG)).isEqualTo(8);
  }

  private static List<EventBacklog> startAll(CompletionScheduler scheduler) {
    return Stream.generate(scheduler::start)
        .takeWhile(events -> !events.isEmpty())
        .map(events -> events.get(0).backlog())
        .toList();
  }

  private void addEventClaimedAMinuteAgo() {
    long claimedAt = System.nanoTime() - Duration.ofMinutes(1).toNanos();
    scheduler.add(List.of(event(BACKLOG, UUID.randomUUID(), claimedAt)));
  }

  private static CompletionEvent event(EventBacklog backlog, UUID job, long claimedAt) {
    JobEvent call = JobEvent.of(backlog.contract(), "shop", job, 1, Map.of());
    return new CompletionEvent(backlog, call, 1, "", null, 64, claimedAt);
  }
}

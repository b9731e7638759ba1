package dev.handofffence.operator;

import static dev.handofffence.fixture.OneDecision.TICKET;
import static dev.handofffence.fixture.OneDecision.assertDone;
import static dev.handofffence.fixture.OneDecision.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.dispatch.Exit;
import dev.handofffence.internal.dispatch.NextState;
import dev.handofffence.operator.OperatorFixture.At;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Running Work again, or now: what waits, what is suspended, and what ended without effect. */
class RetryTest {

  private static OperatorFixture scene;

  private final String scope = Store.newScope();

  @BeforeAll
  static void open() {
    scene = new OperatorFixture();
  }

  @AfterAll
  static void close() {
    scene.close();
  }

  @ParameterizedTest
  @EnumSource(names = {"FAILED", "CANCELED"})
  void workThatEndedWithoutEffect_runsAgain(At at) {
    UUID work = scene.workAt(at, scope, ProviderSafety.MANUAL_RESOLUTION);
    long revision = scene.revision(scope, work);

    assertDone(scene.retry(scope, work));

    assertThat(scene.store.state(work)).isEqualTo("ready");
    assertThat(scene.revision(scope, work)).isEqualTo(revision + 1);
    assertThat(scene.end(scene.lease(scope, work), Exit.SUCCEEDED)).isEqualTo(NextState.SUCCEEDED);
    assertThat(scene.store.state(work)).isEqualTo("succeeded");
  }

  @Test
  void history_keepsTheEndOfWorkThatRunsAgain() {
    UUID work = scene.workAt(At.FAILED, scope, ProviderSafety.IDEMPOTENT);
    String before = scene.store.history(work);

    assertDone(scene.retry(scope, work));

    assertThat(scene.store.history(work)).isEqualTo(before + " retry:ready");
  }

  /** Otherwise a report of the attempt before could pass for one of the next. */
  @Test
  void generation_isAboveThatOfTheLastPermit() {
    UUID work = scene.ready(scope, ProviderSafety.IDEMPOTENT);
    Claim before = scene.lease(scope, work);
    scene.end(before, Exit.NO_EFFECT);

    assertDone(scene.retry(scope, work));

    assertThat(scene.lease(scope, work).leaseGeneration())
        .isGreaterThan(before.leaseGeneration() + 1);
    assertThat(scene.end(before, Exit.SUCCEEDED)).isEqualTo(NextState.LATE);
    assertThat(scene.store.state(work)).isEqualTo("leased");
  }

  /** Otherwise a payment would be made after the day on which it was still wanted. */
  @Test
  void workThatEnded_keepsItsDeadline() {
    UUID work = scene.ready(scope, ProviderSafety.IDEMPOTENT);
    scene.store.change("dispatch", work, "deadline_at = clock_timestamp() + interval '1 hour'");
    assertDone(scene.cancel(scope, work));
    scene.store.change("work", work, "deadline_at = deadline_at - interval '1 hour'");

    assertRefused(scene.retry(scope, work), Problem.DEADLINE_PASSED);

    scene.store.change("work", work, "deadline_at = deadline_at + interval '1 hour'");
    assertDone(scene.retry(scope, work));
    assertThat(scene.store.dispatch(work, "deadline_at > clock_timestamp()")).isEqualTo("t");
  }

  @Test
  void readyWork_runsNow() {
    UUID work = scene.workAt(At.READY_IN_DOUBT, scope, ProviderSafety.PROVIDER_KEYED);
    assertThat(scene.store.dispatch(work, "due_at > clock_timestamp()")).isEqualTo("t");

    assertDone(scene.retry(scope, work));

    assertThat(scene.store.dispatch(work, "due_at <= clock_timestamp()")).isEqualTo("t");
    assertThat(scene.store.dispatch(work, "ambiguous")).isEqualTo("t");
  }

  @Test
  void retry_goesBeyondTheAttemptsOfThePolicy() {
    UUID work =
        scene.store.write(
            scope,
            OperatorFixture.definition(
                ProviderSafety.PROVIDER_KEYED,
                RetryPolicy.maxAttempts(1).backoff(Duration.ofHours(1), Duration.ofHours(1))));
    scene.takeTo(At.SUSPENDED_AMBIGUOUS, scope, work);
    assertThat(scene.store.state(work)).isEqualTo("suspended/ambiguous_outcome");

    assertDone(scene.retry(scope, work));

    scene.end(scene.lease(scope, work), Exit.SUCCEEDED);
    assertThat(scene.store.state(work)).isEqualTo("succeeded");
    assertThat(scene.store.permits(work)).isEqualTo("unresolved applied");
  }

  @ParameterizedTest
  @EnumSource(names = {"LEASED", "SUCCEEDED"})
  void workThatRunsOrSucceeded_isLeftAlone(At at) {
    UUID work = scene.workAt(at, scope, ProviderSafety.IDEMPOTENT);
    String before = scene.store.everythingOf(work);

    assertRefused(
        scene.retry(scope, work),
        at == At.LEASED ? Problem.TRANSITION_REJECTED : Problem.WORK_TERMINAL);

    assertThat(scene.store.everythingOf(work)).isEqualTo(before);
  }

  @Test
  void endedWorkOfADisabledScope_staysAsItIs() {
    UUID work = scene.workAt(At.FAILED, scope, ProviderSafety.IDEMPOTENT);
    scene.operator().disableScope(scope, TICKET);

    assertRefused(scene.retry(scope, work), Problem.SCOPE_DISABLED);
    assertRefused(scene.operator().retry(ofScope(), TICKET), Problem.SCOPE_DISABLED);
    assertThat(scene.store.state(work)).isEqualTo("failed");
  }

  @Test
  void allThatFailed_runAgainOnce() {
    List<UUID> failed =
        Stream.generate(() -> scene.workAt(At.FAILED, scope, ProviderSafety.IDEMPOTENT))
            .limit(5)
            .toList();
    UUID canceled = scene.workAt(At.CANCELED, scope, ProviderSafety.IDEMPOTENT);
    WorkFilter allFailed = ofScope().withState(WorkState.FAILED);
    AuditInfo decision = TICKET.commandId("INC-1");

    assertThat(scene.operator().retry(allFailed, decision)).hasToString("5 changed");
    assertThat(scene.operator().retry(allFailed, decision)).hasToString("5 changed");
    assertThat(scene.operator().retry(allFailed, TICKET)).hasToString("0 changed");

    assertThat(failed).extracting(scene.store::history).allMatch(h -> h.endsWith(" retry:ready"));
    assertThat(failed).extracting(scene.store::state).containsOnly("ready");
    assertThat(scene.store.state(canceled)).isEqualTo("canceled");
  }

  @Test
  void whatMayNotRunAgain_isPassedOver() {
    UUID ready = scene.ready(scope, ProviderSafety.IDEMPOTENT);
    UUID leased = scene.workAt(At.LEASED, scope, ProviderSafety.IDEMPOTENT);
    UUID inDoubt = scene.workAt(At.SUSPENDED_AMBIGUOUS, scope, ProviderSafety.MANUAL_RESOLUTION);

    CommandResult decided = scene.operator().retry(ofScope(), TICKET);

    assertThat(decided.changed()).isEqualTo(1);
    assertThat(decided.refused())
        .containsOnly(
            Map.entry(Problem.TRANSITION_REJECTED, 1L), Map.entry(Problem.EVIDENCE_REQUIRED, 1L));
    assertThat(scene.store.history(ready)).endsWith("retry:ready");
    assertThat(scene.store.state(leased)).isEqualTo("leased");
    assertThat(scene.store.state(inDoubt)).isEqualTo("suspended/manual_resolution");
  }

  private WorkFilter ofScope() {
    return WorkFilter.all().withScope(scope);
  }
}

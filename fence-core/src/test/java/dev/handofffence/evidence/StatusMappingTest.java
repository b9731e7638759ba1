package dev.handofffence.evidence;

import static dev.handofffence.Outcome.applied;
import static dev.handofffence.Outcome.pending;
import static dev.handofffence.Outcome.rejected;
import static dev.handofffence.Outcome.reversed;
import static dev.handofffence.Outcome.unknown;
import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.Outcome;
import dev.handofffence.OutcomeStatus;
import dev.handofffence.Problem;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkFilter;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the one mapping of docs/guides/executors.md and webhooks.md, at a provider that has
 * idempotency keys but does not store declines.
 */
class StatusMappingTest {
  private static final WorkContract<String, String> DEBIT =
      WorkContract.of("debit", String.class, String.class, PROVIDER_KEYED)
          .idempotencyWindow(Duration.ofHours(24))
          .retryPolicy(Store.LONG_BACKOFF);

  record Debit(String id, UUID providerKey, String status, String reason) {}

  private interface Provider {
    Debit debit(UUID key, String account) throws IOException;
  }

  @AutoClose private final Store store = new Store();

  private final WorkQueue queue = store.queue().scope(Store.SCOPE);
  private volatile Provider provider =
      (key, account) -> {
        throw new SocketTimeoutException();
      };

  Outcome<String> outcome(Debit debit) {
    return switch (debit.status()) {
      case "paid" -> applied(debit.id(), debit.id());
      case "processing", "on_hold" -> pending(debit.id(), Duration.ofDays(14));
      case "declined" -> rejected(debit.reason(), debit.id());
      case "returned" -> reversed(debit.reason(), debit.id());
      default -> unknown();
    };
  }

  WorkExit<String> send(Work<String, String> job) throws IOException {
    return outcome(provider.debit(job.providerKey(), job.payload()));
  }

  OutcomeStatus onWebhook(Debit debit) {
    return queue.reportOutcome(DEBIT, debit.providerKey(), debit.id(), outcome(debit));
  }

  @BeforeEach
  void enqueue() {
    queue.enqueueAndCommit(DEBIT.request("invoice", "account"));
  }

  @ParameterizedTest
  @CsvSource({
    "paid,       SUCCEEDED, YES",
    "processing, PENDING,   UNKNOWN",
    "declined,   FAILED,    NO",
    "returned,   FAILED,    NO",
    "recalled,   READY,     UNKNOWN"
  })
  void response_isMapped(String status, WorkState state, Effect effect) {
    attempt(debit("d1", status));

    assertThat(job()).returns(state, Work::state).returns(effect, Work::effect);
  }

  @ParameterizedTest
  @CsvSource({
    "paid,     COMPLETED, YES",
    "on_hold,  IGNORED,   UNKNOWN",
    "declined, COMPLETED, NO",
    "returned, COMPLETED, NO"
  })
  void event_isMapped(String status, OutcomeStatus handling, Effect effect) {
    attempt(debit("d1", "processing"));

    assertThat(onWebhook(debit("d1", status))).isEqualTo(handling);
    assertThat(job().effect()).isEqualTo(effect);
  }

  /** A succeeded job is not looked up, so an acknowledged event would be lost. */
  @Test
  void eventWithAnUnmappedStatus_isRefused() {
    attempt(debit("d1", "paid"));
    Debit event = debit("d1", "recalled");

    assertThatThrownBy(() -> onWebhook(event)).hasMessageContainingAll("DUR100", "unknown()");
    assertThatThrownBy(() -> queue.reportOutcome(DEBIT, event.id(), outcome(event)))
        .hasMessageContainingAll("DUR100", "unknown()");

    onWebhook(debit("d1", "returned")); // the event is repeated after the mapping was completed
    assertThat(job().effect()).isEqualTo(Effect.NO);
  }

  @Test
  void pendingEvent_isValidatedLikeAnyOther() {
    Outcome<String> processing = outcome(debit("d1", "processing"));

    assertThatThrownBy(() -> queue.reportOutcome(DEBIT, "d2", processing))
        .hasMessageContainingAll("DUR100", "another reference");
  }

  @Test
  void unfinishedStatus_keepsAnOperatorFromRulingOutThePayment() {
    attempt(debit("d1", "on_hold"));

    CommandResult result =
        store
            .operator()
            .resolve(
                WorkFilter.byId(job().workId()),
                Evidence.ruledOut(),
                AuditInfo.reason("not on the statement"));

    assertThat(result.refused()).containsOnlyKeys(Problem.OUTCOME_PENDING);
  }

  @Test
  void declinedRetry_leavesTheDelayedRequestOpen() {
    run(); // times out
    store.makeDue(job().workId());

    attempt(debit("d2", "declined"));
    assertThat(job().effect()).isEqualTo(Effect.UNKNOWN);
    onWebhook(debit("d2", "declined"));
    assertThat(job().effect()).isEqualTo(Effect.UNKNOWN);
    onWebhook(debit("d1", "paid")); // the first request has arrived after all

    assertThat(job().effect()).isEqualTo(Effect.YES);
    assertThat(store.operator().conflicts()).isEmpty();
  }

  private void attempt(Debit response) {
    provider = (key, account) -> response;
    run();
  }

  private void run() {
    store
        .builder()
        .register(WorkDefinition.of(DEBIT).alwaysAuthorized().send(this::send))
        .runOnce(1, Duration.ofMinutes(5));
  }

  private Debit debit(String id, String status) {
    return new Debit(id, job().providerKey(), status, "insufficient_funds");
  }

  private Work<String, String> job() {
    return queue.find(DEBIT, "invoice").orElseThrow();
  }
}

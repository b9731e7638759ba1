package dev.handofffence.evidence;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;
import static dev.handofffence.WorkState.SUCCEEDED;
import static dev.handofffence.WorkState.SUSPENDED;
import static dev.handofffence.evidence.Bank.Reply.PAY;
import static dev.handofffence.evidence.Bank.Reply.PAY_THEN_TIME_OUT;
import static dev.handofffence.evidence.Bank.Reply.UNAVAILABLE;
import static dev.handofffence.evidence.Shop.ORDER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.evidence.Bank.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests deployments that change a contract's provider safety or idempotency window while jobs are
 * queued.
 */
class SafetyChangeTest {

  @AutoClose private final Shop shop = new Shop();

  @ParameterizedTest
  @CsvSource({
    "IDEMPOTENT, RECONCILE_BEFORE_RETRY, SUCCEEDED",
    "IDEMPOTENT, MANUAL_RESOLUTION, SUSPENDED",
    "PROVIDER_KEYED, RECONCILE_BEFORE_RETRY, SUCCEEDED",
    "PROVIDER_KEYED, MANUAL_RESOLUTION, SUSPENDED"
  })
  void stricterSafety_appliesToQueuedJobs(
      ProviderSafety before, ProviderSafety after, WorkState state) {
    shop.deploy(before);
    shop.enqueue(ORDER, PAY_THEN_TIME_OUT, PAY_THEN_TIME_OUT);
    shop.deploy(after);
    shop.reconciles = after == RECONCILE_BEFORE_RETRY;

    shop.settle();

    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.state(ORDER)).isEqualTo(state);
  }

  @ParameterizedTest
  @CsvSource({"MANUAL_RESOLUTION, PROVIDER_KEYED", "RECONCILE_BEFORE_RETRY, IDEMPOTENT"})
  void looserSafety_appliesToQueuedJobs(ProviderSafety before, ProviderSafety after) {
    shop.deploy(before);
    shop.enqueue(ORDER, PAY_THEN_TIME_OUT);
    shop.deploy(after);

    shop.settle();

    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.state(ORDER)).isEqualTo(SUCCEEDED);
  }

  static List<Arguments> changes() {
    List<Arguments> changes = new ArrayList<>();
    for (ProviderSafety before : ProviderSafety.values()) {
      for (ProviderSafety after : ProviderSafety.values()) {
        if (before != after) {
          changes.add(Arguments.of(before, after));
        }
      }
    }
    return changes;
  }

  @ParameterizedTest
  @MethodSource("changes")
  void ambiguousAttempt_isNotRepeatedUnderAnotherSafety(
      ProviderSafety before, ProviderSafety after) {
    shop.deploy(before);
    shop.attempt(ORDER, PAY_THEN_TIME_OUT);
    shop.deploy(after);

    shop.runLater();
    shop.retry(shop.byId(ORDER));
    shop.runLater();

    assertThat(shop.bank.requests(ORDER)).isOne();
    assertThat(shop.state(ORDER)).isEqualTo(SUSPENDED);
    assertThat(shop.effect(ORDER)).isEqualTo(Effect.UNKNOWN);
  }

  @ParameterizedTest
  @EnumSource(names = {"IDEMPOTENT", "PROVIDER_KEYED"})
  void ambiguousAttempt_isRepeatedUnderTheSameSafety(ProviderSafety safety) {
    shop.deploy(safety);
    shop.attempt(ORDER, PAY_THEN_TIME_OUT);

    shop.runLater();

    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.state(ORDER)).isEqualTo(SUCCEEDED);
  }

  @Test
  void attemptWithoutAnEffect_isRepeatedUnderAnotherSafety() {
    shop.attempt(ORDER, UNAVAILABLE);
    shop.deploy(MANUAL_RESOLUTION);

    shop.runLater();

    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.state(ORDER)).isEqualTo(SUCCEEDED);
  }

  @Tag("slow")
  @Test
  void lostAttempt_keepsTheSafetyOfItsOwnWorker() {
    shop.enqueue(ORDER);
    shop.deploy(MANUAL_RESOLUTION);
    Consumer<Reply> resume = shop.freezeInSend(ORDER);
    shop.deploy(PROVIDER_KEYED);

    shop.settle();
    resume.accept(PAY);

    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.state(ORDER)).isEqualTo(SUCCEEDED);
  }

  /** The windows and the delay before the repeat are in hours. */
  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "24, 24, 3, 4, SUSPENDED",
    "24, 3, 24, 4, SUSPENDED",
    "24, 3, 3, 4, SUSPENDED",
    "24, 24, 3, 1, SUCCEEDED",
    "24, 3, 24, 1, SUCCEEDED",
    "3, 24, 24, 4, SUCCEEDED"
  })
  void repeat_mustFitTheWindowsOfBothAttempts(
      int enqueued, int first, int second, int delay, WorkState state) {
    deployWindow(enqueued);
    shop.enqueue(ORDER, PAY_THEN_TIME_OUT);
    deployWindow(first);
    shop.run();
    deployWindow(second);

    shop.advance(Duration.ofHours(delay));
    shop.run();

    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.state(ORDER)).isEqualTo(state);
  }

  private void deployWindow(int hours) {
    shop.deploy(Shop.contract(PROVIDER_KEYED).idempotencyWindow(Duration.ofHours(hours)));
  }
}

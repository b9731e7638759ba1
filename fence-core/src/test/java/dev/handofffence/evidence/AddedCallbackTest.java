package dev.handofffence.evidence;

import static dev.handofffence.WorkState.CANCELED;
import static dev.handofffence.WorkState.SUCCEEDED;
import static dev.handofffence.evidence.Bank.Reply.ACCEPT;
import static dev.handofffence.evidence.Shop.ORDER;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.WorkState;
import dev.handofffence.evidence.Bank.Reply;
import dev.handofffence.evidence.Shop.Notification;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a completion callback applies to every job of its contract, wherever the job ends. */
class AddedCallbackTest {

  @AutoClose private final Shop shop = new Shop();

  @ParameterizedTest
  @CsvSource({"PAY, SUCCEEDED, YES", "DECLINE, FAILED, NO"})
  void jobThatWasQueuedEarlier_getsTheCallback(Reply reply, WorkState state, Effect effect) {
    shop.handlesCompletion = false;
    shop.run();
    shop.enqueue(ORDER, reply);
    shop.handlesCompletion = true;

    shop.settle();

    assertThat(shop.callbacks(ORDER)).containsExactly(new Notification(state, effect));
  }

  @Test
  void pendingJobThatAWebhookFinishes_getsTheCallback() {
    shop.handlesCompletion = false;
    shop.attempt(ORDER, ACCEPT);
    shop.handlesCompletion = true;
    shop.run();

    shop.webhook(shop.bank.first(ORDER).pay());
    shop.runLater();

    assertThat(shop.callbacks(ORDER)).containsExactly(new Notification(SUCCEEDED, Effect.YES));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void jobThatEndsBeforeAnyWorkerHasRun_getsTheCallback(boolean byOperator) {
    shop.handlesCompletion = false;
    shop.enqueue(ORDER);
    if (byOperator) {
      shop.cancelAsOperator(shop.byId(ORDER));
    } else {
      shop.cancel(ORDER);
    }
    shop.handlesCompletion = true;

    shop.runLater();

    assertThat(shop.callbacks(ORDER)).containsExactly(new Notification(CANCELED, Effect.NO));
  }

  @Test
  void jobThatEndsDaysAfterTheLastWorkerStopped_getsTheCallback() {
    shop.run();
    shop.advance(Duration.ofDays(3));
    shop.enqueue(ORDER);
    shop.cancel(ORDER);

    shop.runLater();

    assertThat(shop.callbacks(ORDER)).containsExactly(new Notification(CANCELED, Effect.NO));
  }

  @ParameterizedTest
  @CsvSource({"PAY, SUCCEEDED, YES", "DECLINE, FAILED, NO"})
  void jobThatAnOlderWorkerRuns_getsTheCallback(Reply reply, WorkState state, Effect effect) {
    shop.run();
    shop.handlesCompletion = false;
    shop.attempt(ORDER, reply);
    assertThat(shop.state(ORDER)).isEqualTo(state);
    shop.handlesCompletion = true;

    shop.runLater();

    assertThat(shop.callbacks(ORDER)).containsExactly(new Notification(state, effect));
  }

  @Test
  void startedWorker_enablesTheCallbackLikeASingleRun() {
    shop.handlesCompletion = false;
    shop.run();
    shop.enqueue(ORDER);
    shop.handlesCompletion = true;
    CompletableFuture<Void> charged = new CompletableFuture<>();
    shop.bank.beforeResponse = operation -> charged.complete(null);
    Worker worker = shop.startWorker();
    try (worker) {
      assertThat(charged).succeedsWithin(Duration.ofMinutes(5));
    }

    shop.runLater();

    assertThat(shop.callbacks(ORDER)).containsExactly(new Notification(SUCCEEDED, Effect.YES));
  }
}

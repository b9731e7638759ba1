package dev.handofffence.evidence;

import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;
import static dev.handofffence.WorkState.CANCELED;
import static dev.handofffence.WorkState.FAILED;
import static dev.handofffence.WorkState.SUCCEEDED;
import static dev.handofffence.WorkState.SUSPENDED;
import static dev.handofffence.evidence.Bank.Reply.ACCEPT;
import static dev.handofffence.evidence.Bank.Reply.PAY_THEN_TIME_OUT;
import static dev.handofffence.evidence.Bank.Reply.UNAVAILABLE;
import static dev.handofffence.evidence.Shop.ORDER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import dev.handofffence.Effect;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.evidence.Bank.Reply;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.Preview;
import dev.handofffence.operator.WorkFilter;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a cancellation stays with its job, and that only an explicit option overrides it. */
class StoredCancellationTest {

  @AutoClose private final Shop shop = new Shop();

  enum Caller {
    APPLICATION,
    APPLICATION_IN_A_TRANSACTION,
    OPERATOR,
    OPERATOR_IN_BULK
  }

  @ParameterizedTest
  @EnumSource
  void cancellationOfAFailedJob_isStoredAndStopsABulkRetry(Caller caller) throws SQLException {
    shop.fail(ORDER);
    switch (caller) {
      case APPLICATION -> assertThat(shop.cancel(ORDER).state()).isEqualTo(FAILED);
      case APPLICATION_IN_A_TRANSACTION -> shop.cancelInTransaction(ORDER);
      case OPERATOR -> assertThat(shop.cancelAsOperator(shop.byId(ORDER)).changed()).isOne();
      case OPERATOR_IN_BULK ->
          assertThat(shop.cancelAsOperator(Shop.byContract()).changed()).isOne();
    }
    shop.fail("other");

    CommandResult result = shop.retry(Shop.byContract().code("provider_503"));
    shop.runLater();

    assertThat(shop.bank.charges(ORDER)).isZero();
    assertThat(shop.bank.charges("other")).isOne();
    assertThat(result.refused()).containsExactly(entry(Problem.NOT_REQUESTED, 1L));
    assertThat(shop.state(ORDER)).isEqualTo(FAILED);
    assertThat(shop.view(ORDER).cancelRequestedAt()).isPresent();
    assertThat(shop.details(ORDER).history()).anyMatch(each -> each.event().startsWith("cancel"));
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "IDEMPOTENT, true",
    "PROVIDER_KEYED, true",
    "PROVIDER_KEYED, false",
    "RECONCILE_BEFORE_RETRY, true",
    "MANUAL_RESOLUTION, true",
    "MANUAL_RESOLUTION, false"
  })
  void canceledJob_isRetriedOnlyWithItsOwnOption(ProviderSafety safety, boolean failedFirst) {
    shop.deploy(safety);
    if (failedFirst) {
      shop.fail(ORDER);
    } else {
      shop.enqueue(ORDER);
    }
    shop.cancel(ORDER);
    shop.advance(Duration.ofDays(3));

    for (WorkFilter filter : shop.filtersMatching(ORDER)) {
      assertThat(shop.retry(filter).refused())
          .as("%s", filter)
          .containsOnlyKeys(Problem.NOT_REQUESTED);
      assertThat(shop.retry(filter.includingRejected()).changed()).as("%s", filter).isZero();
    }
    shop.run();
    assertThat(shop.bank.charges(ORDER)).isZero();

    assertThat(shop.retry(Shop.byContract().includingCanceled()).changed()).isOne();
    shop.run();
    assertThat(shop.bank.charges(ORDER)).isOne();
    assertThat(shop.state(ORDER)).isEqualTo(SUCCEEDED);
  }

  @ParameterizedTest
  @CsvSource({
    "PAY, SUCCEEDED",
    "DECLINE, FAILED",
    "ACCEPT, PENDING",
    "TIME_OUT, SUSPENDED",
    "UNAVAILABLE, CANCELED"
  })
  void cancellation_isStoredInEveryState(Reply reply, WorkState state) {
    shop.deploy(RECONCILE_BEFORE_RETRY);
    shop.attempt(ORDER, reply);

    assertThat(shop.cancel(ORDER).state()).isEqualTo(state);
    shop.runLater();

    assertThat(shop.bank.requests(ORDER)).isOne();
    assertThat(shop.view(ORDER).cancelRequestedAt()).isPresent();
  }

  @Test
  void cancellationDuringASend_outlastsTheAttempt() {
    shop.enqueue(ORDER);
    Consumer<Reply> resume = shop.freezeInSend(ORDER);
    shop.cancel(ORDER);
    resume.accept(UNAVAILABLE);

    shop.retry(shop.byId(ORDER));
    shop.runLater();

    assertThat(shop.bank.charges(ORDER)).isZero();
    assertThat(shop.view(ORDER).cancelRequestedAt()).isPresent();
  }

  @Test
  void cancellationAfterAPreview_stopsTheConfirmedRetry() {
    shop.fail(ORDER);
    Preview preview = shop.previewRetry(Shop.byContract());
    assertThat(preview.jobs()).hasSize(1);
    shop.cancel(ORDER);

    shop.retry(WorkFilter.exactly(preview.jobs()));
    shop.runLater();

    assertThat(shop.bank.charges(ORDER)).isZero();
  }

  @Tag("slow")
  @Test
  void secondCancellation_countsAfterTheFirstWasOverridden() {
    shop.fail(ORDER);
    shop.cancel(ORDER);
    shop.bank.reply(ORDER, UNAVAILABLE);
    shop.retry(shop.byId(ORDER).includingCanceled());
    shop.run();
    assertThat(shop.bank.requests(ORDER)).isEqualTo(2);
    shop.cancel(ORDER);

    shop.retry(Shop.byContract());
    shop.runLater();

    assertThat(shop.bank.charges(ORDER)).isZero();
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void canceledAndRejectedJob_needsBothOptions(boolean canceledFirst) {
    shop.deploy(RECONCILE_BEFORE_RETRY);
    shop.attempt(ORDER, ACCEPT);
    if (canceledFirst) {
      shop.cancel(ORDER);
    }
    shop.webhook(shop.bank.first(ORDER).decline());
    if (!canceledFirst) {
      shop.cancel(ORDER);
    }
    WorkFilter job = shop.byId(ORDER);

    shop.retry(job.includingCanceled());
    shop.retry(job.includingRejected());
    shop.run();
    assertThat(shop.bank.charges(ORDER)).isZero();

    shop.retry(job.includingRejected().includingCanceled());
    shop.run();
    assertThat(shop.bank.charges(ORDER)).isOne();
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource
  void disablingAScope_cancelsOnlyJobsWithoutAnEffect(ProviderSafety safety) {
    shop.deploy(safety);
    shop.enqueue("refused", UNAVAILABLE);
    shop.attempt("charged", PAY_THEN_TIME_OUT);
    shop.enqueue("queued");

    shop.disableScope();
    shop.runLater();

    for (String order : List.of("refused", "queued")) {
      assertThat(shop.bank.charges(order)).isZero();
      assertThat(shop.view(order).state()).isEqualTo(CANCELED);
      assertThat(shop.view(order).code()).contains("scope_disabled");
      assertThat(shop.details(order).work().effect()).isEqualTo(Effect.NO);
    }
    assertThat(shop.bank.requests("charged")).isOne();
    assertThat(shop.view("charged").state()).isEqualTo(SUSPENDED);
    assertThat(shop.details("charged").work().effect()).isEqualTo(Effect.UNKNOWN);
  }
}

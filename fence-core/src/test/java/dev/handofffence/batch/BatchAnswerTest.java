package dev.handofffence.batch;

import static dev.handofffence.fixture.WorkerFixture.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.SendCheck;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkListener;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.batch.Bank.Mode;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.worker.Worker;
import java.net.ConnectException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Test;

/** Tests how the bank's response to a file becomes the outcome of each member. */
class BatchAnswerTest extends BatchFixture {

  @Test
  void eachMember_hasItsOwnPermitHandoffAndCallback() {
    enqueue(20);

    run(100);

    assertAllPaid(20);
    assertThat(bank.files).containsExactly(20);
    assertThat(payouts.completed)
        .hasSize(20)
        .allSatisfy((key, e) -> assertThat(e).isEqualTo(Effect.YES));
    assertThat(store.database.queryValue("SELECT count(DISTINCT work_id) FROM durable.handoff"))
        .isEqualTo("20");
    assertThat(store.permits(payouts.find("7").workId())).doesNotContain(" ");
  }

  @Test
  void fileThatIsAcknowledgedAfterARepeat_isMarkedForEachMember() {
    enqueue(3);
    bank.next.add(Mode.ACKNOWLEDGE);
    bank.duringUpload = () -> SendCheck.current().begin();

    settle();

    assertThat(payouts.audit()).isEqualTo(Map.of("PENDING/UNKNOWN", 3L));
    assertThat(
            store.database.queryValue("SELECT string_agg(DISTINCT code, ' ') FROM durable.permit"))
        .isEqualTo("pending_after_repeat");
  }

  @Test
  void acknowledgedFile_waitsForEachStatus() {
    enqueue(20);
    bank.next.add(Mode.ACKNOWLEDGE);

    settle();

    assertThat(payouts.audit()).isEqualTo(Map.of("PENDING/UNKNOWN", 20L));
    assertThat(bank.lookups).hasValue(0);
  }

  @Test
  void lostResponse_isLookedUp() {
    enqueue(20);
    bank.next.add(Mode.LOSE_RESPONSE);

    run(100);
    assertThat(payouts.audit()).isEqualTo(Map.of("SUSPENDED/UNKNOWN", 20L));
    settle();

    assertAllPaid(20);
    assertThat(bank.files).containsExactly(20);
  }

  @Test
  void lostResponse_opensTheCircuit_whoseProbeHasOneMember() {
    enqueue(20);
    bank.next.add(Mode.LOSE_RESPONSE);
    run(100);
    payouts.enqueue(queue, 21, 50, each -> each);

    run(100);
    assertThat(bank.files).containsExactly(20);
    settle();

    assertAllPaid(50);
    assertThat(bank.files).containsExactly(20, 1, 29);
  }

  @Test
  void missingAnswers_areLookedUp() {
    enqueue(20);
    bank.next.add(Mode.ANSWER_HALF);

    settle();

    assertAllPaid(20);
    assertThat(bank.lookups).hasValue(10);
  }

  @Test
  void rejectedFile_isSentAgainOnlyByAnOperator() {
    enqueue(20);
    bank.next.add(Mode.REJECT_FILE);

    settle();
    assertThat(payouts.audit()).isEqualTo(Map.of("FAILED/NO", 20L));
    store.operator().retry(WorkFilter.byState(WorkState.FAILED).includingRejected(), AUDIT);
    settle();

    assertAllPaid(20);
    assertThat(bank.files).containsExactly(20);
  }

  @Test
  void failureBeforeTheSendCheck_isRetriedWithoutALookup() {
    enqueue(20);
    bank.beforeSendCheck =
        () -> {
          bank.beforeSendCheck = () -> {};
          throw new ConnectException("refused");
        };

    settle();

    assertAllPaid(20);
    assertThat(bank.lookups).hasValue(0);
  }

  @Test
  void authorizationThatThrows_delaysOnlyItsMember() {
    enqueue(20);
    payouts.duringAuthorization =
        (tx, job) -> tx.execute("SELECT 1 / ?", job.payload() == 3 ? job.attempt() - 1 : 1);

    settle();

    assertAllPaid(20);
    assertThat(bank.files).containsExactly(19, 1);
  }

  @Test
  void answerThatThrows_leavesOnlyItsMemberUnknown() {
    runWith(ibans -> {
      var answers = payouts.upload(ibans);
      return job -> answers.apply(job.payload() == 3 ? null : job);
    });

    assertThat(payouts.audit()).isEqualTo(Map.of(PAID, 4L, "SUSPENDED/UNKNOWN", 1L));
    assertThat(historyOf("3")).contains("NullPointerException");
  }

  @Test
  void callThatReturnsNull_leavesAllUnknown() {
    runWith(ibans -> {
      var _ = payouts.upload(ibans);
      return null;
    });

    assertThat(payouts.audit()).isEqualTo(Map.of("SUSPENDED/UNKNOWN", 5L));
  }

  @Test
  void error_leavesAllUnknown() {
    runWith(ibans -> {
      var _ = payouts.upload(ibans);
      throw new NoClassDefFoundError("Parser");
    });

    assertThat(payouts.audit()).isEqualTo(Map.of("SUSPENDED/UNKNOWN", 5L));
    assertThat(store.database.queryValue("SELECT count(*) FROM durable.attempt_error"))
        .isEqualTo("5");
  }

  @Test
  void repeatedUpload_isRefused_andItsRejectionIsNotBelieved() {
    runWith(ibans -> {
      var _ = payouts.upload(ibans);
      try {
        return payouts.upload(ibans);
      } catch (Exception e) {
        return job -> Outcome.rejected("duplicate_file");
      }
    });

    assertThat(payouts.audit()).isEqualTo(Map.of("SUSPENDED/UNKNOWN", 5L));
  }

  @Test
  void callThatLeavesAMemberOut_canSaySo() {
    runWith(ibans -> {
      var valid = new HashMap<>(ibans);
      valid.values().remove("IBAN3");
      var answers = payouts.upload(valid);
      return job ->
          valid.containsKey(job) ? answers.apply(job) : WorkExit.failedWithoutEffect("iban");
    });

    assertThat(payouts.audit()).isEqualTo(Map.of(PAID, 4L, "FAILED/NO", 1L));
  }

  private void runWith(
      WorkDefinition.BatchCall<Map<Work<Integer, Void>, String>, Integer, Void> call) {
    payouts.contract =
        WorkContract.of("payout", Integer.class, Void.class, ProviderSafety.MANUAL_RESOLUTION)
            .sendTimeLimit(TIMEOUT);
    enqueue(5);
    worker(
            WorkDefinition.of(payouts.contract)
                .authorizeWith((tx, job) -> Optional.of("IBAN" + job.key()))
                .sendBatch(10, Duration.ZERO, call))
        .runOnce(5, TIMEOUT);
  }

  @Test
  void listener_seesEachAttemptOnce_withItsRealExit() {
    enqueue(3);
    bank.next.add(Mode.ANSWER_HALF);
    List<String> events = new CopyOnWriteArrayList<>();
    WorkListener listener =
        new WorkListener() {
          @Override
          public void onHandoff(Event event) {
            events.add(event.code().orElseThrow());
          }

          @Override
          public void onAttemptStarted(Event event) {
            events.add("started");
          }

          @Override
          public void onAttemptFinished(Event event) {
            events.add(event.hasFailed() ? event.code().orElseThrow() : "paid");
          }
        };
    WorkQueue observed =
        WorkQueue.builder(DSL.using(store.runtime(), SQLDialect.POSTGRES))
            .listener(listener)
            .build();

    Worker.builder(observed)
        .dispatcher(store.dispatcher())
        .register(payouts.definition())
        .runOnce(3, TIMEOUT);

    assertThat(String.join(" ", events))
        .isEqualTo("prepared prepared prepared started paid started no_exit started paid");
  }
}

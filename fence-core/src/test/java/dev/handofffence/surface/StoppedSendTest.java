package dev.handofffence.surface;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.TransactionRunner;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkListener;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.ApplicationSchema;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.jdbc.OwnTransactions;
import dev.handofffence.surface.Application.Executor;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jooq.Configuration;
import org.jooq.TransactionalCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What still stops a send when the handoff has committed, and what a no takes back. */
@Timeout(300)
class StoppedSendTest {

  private static final WorkContract<String, String> ONE_ATTEMPT =
      Application.contract(ProviderSafety.MANUAL_RESOLUTION)
          .retryPolicy(RetryPolicy.maxAttempts(1));

  private static Application application;

  @BeforeAll
  static void open() {
    application = new Application();
  }

  @AfterAll
  static void close() {
    application.close();
  }

  @BeforeEach
  void forget() {
    application.sent.clear();
  }

  /** A deployment in this moment is no reason to tell the customer that the payment failed. */
  @Test
  void workerThatStopsAfterTheCommit_sendsNothingAndCostsNoAttempt() throws Exception {
    UUID work = application.store.enqueue(ONE_ATTEMPT);
    CountDownLatch committed = new CountDownLatch(1);
    CountDownLatch stopped = new CountDownLatch(1);
    Worker.Builder worker =
        worker(
            () -> {
              committed.countDown();
              stopped.await();
              return true;
            },
            given -> {
              given.cancellation().onCancel(stopped::countDown);
              return given.handOff(tx -> true).thenSend(application::send);
            });

    Worker host = worker.drainTimeout(Duration.ofMillis(1)).start();
    committed.await();
    host.close();

    assertThat(application.sent).isEmpty();
    assertThat(application.store.state(work)).isEqualTo("ready");
    worker(() -> true, given -> given.handOff(tx -> true).thenSend(application::send))
        .runOnce(1, Duration.ofMinutes(5));
    assertThat(application.sent).containsExactly(work);
  }

  /** As a second thread could, which waits for the first one no longer. */
  @Test
  void handoffBetweenAnotherAndItsSend_isRefused() {
    AtomicReference<WorkContext<String, String>> attempt = new AtomicReference<>();
    application.store.enqueue(ONE_ATTEMPT);

    worker(
            () ->
                assertThatThrownBy(
                        () ->
                            Objects.requireNonNull(attempt.get())
                                .handOff(tx -> true)
                                .thenSend(application::send))
                    .isInstanceOf(FenceException.class)
                    .hasMessageContaining("DUR125"),
            given -> {
              attempt.set(given);
              return given.handOff(tx -> true).thenSend(application::send);
            })
        .runOnce(1, Duration.ofMinutes(5));

    assertThat(application.sent).hasSize(1);
  }

  /** As Hibernate, which writes changed entities when the transaction commits. */
  @Test
  void lateWriteOfAStepThatSaysNo_isTakenBack() {
    AtomicBoolean isChanged = new AtomicBoolean();
    TransactionRunner late =
        new TransactionRunner() {
          private final TransactionRunner own =
              new OwnTransactions(application.store.database.runtime());

          @Override
          public <T> T inNewTransaction(TransactionalCallable<T> body) {
            return own.inNewTransaction(
                tx -> {
                  T answer = body.run(tx);
                  flush(tx);
                  return answer;
                });
          }

          @Override
          public void flush(Configuration transaction) {
            if (isChanged.getAndSet(false)) {
              transaction.dsl().connection(c -> ApplicationSchema.mark(c, "late"));
            }
          }
        };

    application.attempt(
        application.queue(late),
        Application.contract(ProviderSafety.PROVIDER_KEYED),
        work ->
            work.handOff(
                    tx -> {
                      isChanged.set(true);
                      return false;
                    })
                .thenSend(application::send));

    assertThat(application.tables.isMarked("late")).isFalse();
    assertThat(application.sent).isEmpty();
  }

  /** Returns a worker with something that happens between the commit and the send. */
  private static Worker.Builder worker(Callable<?> afterTheCommit, Body<String, String> body) {
    WorkListener listener =
        new WorkListener() {
          @Override
          public void onHandoff(Event event) {
            try {
              afterTheCommit.call();
            } catch (Exception e) {
              throw new IllegalStateException(e);
            }
          }
        };
    WorkQueue queue =
        WorkQueue.builder(application.store.database.runtime())
            .listener(listener)
            .build()
            .scope(Store.SCOPE);
    return application.worker(queue, new Executor<>(ONE_ATTEMPT, body));
  }
}

package dev.handofffence.handoff;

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
import dev.handofffence.fixture.Application;
import dev.handofffence.fixture.ApplicationSchema;
import dev.handofffence.fixture.Body;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jooq.Configuration;
import org.jooq.SQLDialect;
import org.jooq.TransactionalCallable;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests what can happen between the handoff callback and the provider call: a worker shutdown, a
 * second handoff, or a write that an ORM has deferred.
 */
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
  void reset() {
    application.sent.clear();
  }

  /**
   * The job is allowed only one attempt, and the shutdown stops that attempt. If the stopped
   * attempt counted toward the limit, the job would fail.
   */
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
            context -> {
              context.cancellation().onCancel(stopped::countDown);
              return context.handOff(tx -> true).thenSend(application::succeed);
            });

    Worker running = worker.drainTimeout(Duration.ofMillis(1)).start();
    committed.await();
    running.close();

    assertThat(application.sent).isEmpty();
    assertThat(application.store.state(work)).isEqualTo("ready");
    worker(() -> true, context -> context.handOff(tx -> true).thenSend(application::succeed))
        .runOnce(1, Duration.ofMinutes(5));
    assertThat(application.sent).containsExactly(application.providerKey(work));
  }

  /**
   * Simulates a second thread that starts a handoff after the attempt's first handoff has
   * committed.
   */
  @Test
  void secondHandoffBeforeTheSend_isRejected() {
    AtomicReference<WorkContext<String, String>> attempt = new AtomicReference<>();
    application.store.enqueue(ONE_ATTEMPT);

    worker(
            () ->
                assertThatThrownBy(() ->
                        Objects.requireNonNull(attempt.get())
                            .handOff(tx -> true)
                            .thenSend(application::succeed))
                    .isInstanceOf(FenceException.class)
                    .hasMessageContaining("DUR125"),
            context -> {
              attempt.set(context);
              return context.handOff(tx -> true).thenSend(application::succeed);
            })
        .runOnce(1, Duration.ofMinutes(5));

    assertThat(application.sent).hasSize(1);
  }

  /**
   * Simulates a second thread that hands off and sends after the attempt's first handoff was
   * denied, but before that handoff has returned. The executor returns the exit of the denial.
   */
  @Test
  void deniedHandoff_doesNotHideAConcurrentSend() {
    AtomicReference<WorkContext<String, String>> attempt = new AtomicReference<>();
    AtomicBoolean isFirstHandoff = new AtomicBoolean(true);
    UUID work = application.store.enqueue(ONE_ATTEMPT);

    worker(
            () ->
                isFirstHandoff.getAndSet(false)
                    ? Objects.requireNonNull(attempt.get())
                        .handOff(tx -> true)
                        .thenSend(application::succeed)
                    : "nothing to do",
            context -> {
              attempt.set(context);
              return context.handOff(tx -> false).thenSend(application::succeed);
            })
        .runOnce(1, Duration.ofMinutes(5));

    assertThat(application.sent).hasSize(1);
    assertThat(application.store.state(work)).isEqualTo("suspended/manual_resolution");
  }

  /** Simulates Hibernate, which flushes modified entities on commit. */
  @Test
  void deferredWriteOfDeniedHandoff_isRolledBack() {
    AtomicBoolean dirty = new AtomicBoolean();
    TransactionRunner flushingRunner =
        new TransactionRunner() {
          private final TransactionRunner delegate = application.jooqTransactions();

          @Override
          public <T> T inNewTransaction(TransactionalCallable<T> body) {
            return delegate.inNewTransaction(tx -> {
              T result = body.run(tx);
              flush(tx);
              return result;
            });
          }

          @Override
          public void flush(Configuration transaction) {
            if (dirty.getAndSet(false)) {
              transaction.dsl().connection(c -> ApplicationSchema.mark(c, "late"));
            }
          }
        };

    application.attempt(
        application.queue(flushingRunner),
        Application.contract(ProviderSafety.PROVIDER_KEYED),
        work ->
            work.handOff(
                    tx -> {
                      dirty.set(true);
                      return false;
                    })
                .thenSend(application::succeed));

    assertThat(application.tables.isMarked("late")).isFalse();
    assertThat(application.sent).isEmpty();
  }

  /**
   * Returns a builder for a worker that calls {@code afterCommit} between the handoff's commit and
   * the provider call.
   */
  private static Worker.Builder worker(Callable<?> afterCommit, Body<String, String> body) {
    WorkListener listener =
        new WorkListener() {
          @Override
          public void onHandoff(Event event) {
            try {
              afterCommit.call();
            } catch (Exception e) {
              throw new IllegalStateException(e);
            }
          }
        };
    WorkQueue queue =
        WorkQueue.builder(DSL.using(application.store.database.runtime(), SQLDialect.POSTGRES))
            .listener(listener)
            .build();
    return application.worker(queue, Application.definition(ONE_ATTEMPT, body));
  }
}

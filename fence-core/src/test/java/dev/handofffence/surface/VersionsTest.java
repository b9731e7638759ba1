package dev.handofffence.surface;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.CancellationToken;
import dev.handofffence.Evidence;
import dev.handofffence.FenceException;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Work;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkReconciler;
import dev.handofffence.WorkState;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jooq.DSLContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A new version of a payload is rolled out: both versions accept and run side by side. */
@Timeout(300)
class VersionsTest {

  private static Application application;

  private final String name = "charge-" + UUID.randomUUID();
  private final WorkContract<Charge, String> today =
      WorkContract.of(name, Charge.class, String.class, ProviderSafety.RECONCILE_BEFORE_RETRY)
          .notifyOnCompletion();
  private final WorkContract<ChargeIn, String> tomorrow =
      WorkContract.of(name, ChargeIn.class, String.class, ProviderSafety.RECONCILE_BEFORE_RETRY)
          .notifyOnCompletion()
          .version(2)
          .upgrade(1, Charge.class, old -> new ChargeIn(old.cents, "EUR"));

  record Charge(long cents) {}

  record ChargeIn(long cents, String currency) {}

  @BeforeAll
  static void open() {
    application = new Application();
  }

  @AfterAll
  static void close() {
    application.close();
  }

  /** Remembers the payloads that it has sent, reconciled and been told of. */
  private static final class Charging<P>
      implements WorkExecutor<P, String>,
          WorkReconciler<P, String>,
          WorkCompletionHandler<P, String> {

    private final WorkContract<P, String> contract;
    private final List<P> sent = new CopyOnWriteArrayList<>();
    private final List<P> asked = new CopyOnWriteArrayList<>();
    private final List<P> told = new CopyOnWriteArrayList<>();
    private volatile boolean losesAnswers;

    Charging(WorkContract<P, String> contract) {
      this.contract = contract;
    }

    @Override
    public WorkContract<P, String> contract() {
      return contract;
    }

    @Override
    public WorkExit<String> execute(WorkContext<P, String> work) {
      return work.handOff(tx -> true)
          .thenSend(
              key -> {
                sent.add(work.payload());
                if (losesAnswers) {
                  throw new IllegalStateException("no answer");
                }
                return "sent";
              });
    }

    @Override
    public Evidence<String> reconcile(Work<P, String> work, CancellationToken cancellation) {
      asked.add(work.payload());
      return Evidence.applied("found");
    }

    @Override
    public void onCompletion(DSLContext tx, Work<P, String> work) {
      told.add(work.payload());
    }
  }

  @Test
  void oldWork_isRunAndToldByNewWorkers() {
    Charging<ChargeIn> worker = new Charging<>(tomorrow);
    application.queue().enqueueAndCommit(today.request(name, new Charge(100)));

    run(worker);

    assertThat(worker.sent).containsExactly(new ChargeIn(100, "EUR"));
    assertThat(worker.told).containsExactly(new ChargeIn(100, "EUR"));
    assertThat(application.queue().find(tomorrow, name).orElseThrow().payload())
        .isEqualTo(new ChargeIn(100, "EUR"));
  }

  @Test
  void newWork_isLeftToNewWorkers() {
    Charging<Charge> oldWorker = new Charging<>(today);
    Charging<ChargeIn> newWorker = new Charging<>(tomorrow);
    application.queue().enqueueAndCommit(tomorrow.request(name, new ChargeIn(100, "USD")));

    run(oldWorker);
    assertThat(application.queue().find(tomorrow, name).orElseThrow().state())
        .isEqualTo(WorkState.READY);
    assertThatThrownBy(() -> application.queue().find(today, name))
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("DUR109");
    run(newWorker);
    run(oldWorker);

    assertThat(oldWorker.sent).isEmpty();
    assertThat(oldWorker.told).isEmpty();
    assertThat(newWorker.told).containsExactly(new ChargeIn(100, "USD"));
  }

  @Test
  void unclearEffectOfOldWork_isAskedAboutByNewWorkers() {
    Charging<Charge> oldWorker = new Charging<>(today);
    oldWorker.losesAnswers = true;
    Charging<ChargeIn> newWorker = new Charging<>(tomorrow);
    application.queue().enqueueAndCommit(today.request(name, new Charge(100)));
    application.worker(oldWorker).runOnce(1, Duration.ofMinutes(5));

    application.store.database.execute(
        "UPDATE durable.dispatch SET reconcile_at = clock_timestamp() WHERE reconcile_at IS NOT NULL");
    run(newWorker);

    assertThat(newWorker.sent).isEmpty();
    assertThat(newWorker.asked).containsExactly(new ChargeIn(100, "EUR"));
    assertThat(application.queue().find(tomorrow, name).orElseThrow().result()).contains("found");
  }

  private static void run(WorkExecutor<?, ?> executor) {
    application.worker(executor).runOnce(100, Duration.ofMinutes(5));
  }
}

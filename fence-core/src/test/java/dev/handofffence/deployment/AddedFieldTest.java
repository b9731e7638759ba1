package dev.handofffence.deployment;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.Outcome;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.fixture.DatabaseClock;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.WorkError;
import dev.handofffence.operator.WorkFilter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A release adds a discount without a new version, and a worker of the old release comes first. */
class AddedFieldTest {

  record Plain(long cents) {}

  record Discounted(long cents, Optional<Long> discount) {}

  public record Computed(long cents) {
    public long getTotal() {
      return cents;
    }
  }

  record WithTotal(long cents, long total) {}

  private static final WorkContract<Plain, Void> OLD =
      WorkContract.of("charge", Plain.class, Void.class, MANUAL_RESOLUTION);
  private static final WorkContract<Discounted, Void> NEW =
      WorkContract.of("charge", Discounted.class, Void.class, MANUAL_RESOLUTION);
  private static final Discounted CHARGE = new Discounted(10_000, Optional.of(2_500L));

  @AutoClose private final Store store = new Store(DatabaseClock.ALL_STOPPED);
  private final DatabaseClock clock = DatabaseClock.stopAll(store.database);
  private final List<Long> charged = new CopyOnWriteArrayList<>();
  private final List<Long> booked = new CopyOnWriteArrayList<>();

  @Test
  void job_waitsForANewWorker() {
    store.queue().enqueueAndCommit(NEW.request("k", CHARGE));

    runOld();
    var job = store.queue().find(OLD, "k").orElseThrow();
    assertThat(job.effect()).isEqualTo(Effect.NO);
    assertThat(job.payload()).isEqualTo(new Plain(10_000));
    assertThat(store.operator().errors(store.operator().list(WorkFilter.byKey("k"), 1).get(0)))
        .extracting(WorkError::message)
        .singleElement()
        .asString()
        .contains("DUR109", "Plain.discount", "@JsonIgnoreProperties");
    runNew();

    assertThat(charged).containsExactly(7_500L);
    assertThat(booked).containsExactly(7_500L);
  }

  @Test
  void jobWithoutTheField_runsOnAnOldWorker() {
    store.queue().enqueueAndCommit(NEW.request("k", new Discounted(100, Optional.empty())));

    runOld();

    assertThat(charged).containsExactly(100L);
    assertThat(booked).containsExactly(100L);
  }

  @Test
  void fieldThatTheOldReleaseComputes_waitsForANewWorkerIfItsValueDiffers() {
    var computed = WorkContract.of("charge", Computed.class, Void.class, MANUAL_RESOLUTION);
    var stored = WorkContract.of("charge", WithTotal.class, Void.class, MANUAL_RESOLUTION);
    store.queue().enqueueAndCommit(stored.request("same", new WithTotal(100, 100)));
    store.queue().enqueueAndCommit(stored.request("less", new WithTotal(10_000, 7_500)));

    run(computed, Computed::getTotal);
    assertThat(charged).containsExactly(100L);
    clock.advance(Duration.ofMinutes(20));
    run(stored, WithTotal::total);

    assertThat(charged).containsExactly(100L, 7_500L);
  }

  @Test
  void callback_waitsForANewWorker() {
    store.queue().enqueueAndCommit(NEW.request("k", CHARGE));
    store.queue().cancel(NEW, "k");

    runOld();
    runNew();

    assertThat(booked).containsExactly(7_500L);
  }

  @Test
  void schedule_waitsForANewWorker() {
    store.queue().schedule(Schedule.every(Duration.ofDays(1), NEW.request("rent", CHARGE)));
    clock.advance(Duration.ofHours(24));

    runOld();
    assertThat(store.operator().list(WorkFilter.all(), 1)).isEmpty();
    assertThat(store.database.queryValue("SELECT error FROM durable.schedule"))
        .contains("DUR109", "Plain.discount", "@JsonAlias");
    runNew();

    assertThat(charged).containsExactly(7_500L);
  }

  private void runOld() {
    run(OLD, Plain::cents);
  }

  private void runNew() {
    clock.advance(Duration.ofMinutes(20));
    run(NEW, charge -> charge.cents - charge.discount.orElse(0L));
  }

  private <P> void run(WorkContract<P, Void> contract, ToLongFunction<P> amount) {
    store
        .builder()
        .register(
            WorkDefinition.of(contract)
                .alwaysAuthorized()
                .send(job -> {
                  charged.add(amount.applyAsLong(job.payload()));
                  return Outcome.applied(null);
                })
                .onCompletion((tx, job) -> booked.add(amount.applyAsLong(job.payload()))))
        .runOnce(10, Duration.ofMinutes(5));
  }
}

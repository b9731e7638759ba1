package dev.handofffence.completion;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkerFixture;
import dev.handofffence.worker.Worker;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the claim of the event that a worker inserts with a success. */
@Timeout(300)
class EventClaimTest {

  private static final String RECORD_CLAIMS =
      """
      CREATE TABLE public.event_claim (duration interval);
      CREATE FUNCTION public.record_claim() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS
        'BEGIN INSERT INTO public.event_claim VALUES (NEW.due_at - now()); RETURN NEW; END';
      CREATE TRIGGER record_claim BEFORE INSERT ON durable.completion_event
        FOR EACH ROW WHEN (NEW.attempts = 1) EXECUTE FUNCTION public.record_claim()
      """;

  @AutoClose private final Store store = new Store(RECORD_CLAIMS);

  /** Another worker would otherwise take the event, and warn of a crash. */
  @Test
  void claim_outlastsTheWaitThatBackPressureAllows() {
    var contract = WorkerFixture.keyed();
    var definition =
        Body.executor(contract, WorkerFixture.succeeding()).onCompletion((tx, work) -> {});

    try (Worker worker = store.builder().register(definition).start()) {
      WorkerFixture.untilHealthy(worker);
      while (WorkerFixture.isTrue(store, "SELECT count(*) = 0 FROM public.event_claim")) {
        WorkerFixture.untilSucceeded(store, store.enqueue(contract));
      }
    }

    assertThat(
            WorkerFixture.isTrue(
                store, "SELECT min(duration) >= '5 seconds' FROM public.event_claim"))
        .isTrue();
  }
}

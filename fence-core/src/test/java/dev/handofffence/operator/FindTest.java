package dev.handofffence.operator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.Store;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests {@link WorkOperator#find}. */
class FindTest {

  private static final WorkContract<String, String> CHARGE =
      WorkContract.of("charge", String.class, String.class, ProviderSafety.MANUAL_RESOLUTION);

  @AutoClose private final Store store = new Store();
  private final WorkOperator operator = store.operator();

  @Test
  void job_isFoundInAnyScopeByItsIdOrProviderKey() {
    UUID red = enqueue("red");
    UUID blue = enqueue("blue");

    WorkView job = operator.find(red).orElseThrow();

    assertThat(job).returns("red", WorkView::scope).returns(DisplayStatus.QUEUED, WorkView::status);
    assertThat(operator.find(job.providerKey())).contains(job);
    assertThat(operator.find(blue).map(WorkView::scope)).contains("blue");
  }

  @Test
  void erasedJob_isStillFound() {
    UUID id = enqueue("red");
    store.queue().scope("red").cancel(CHARGE, "order");
    store.workStore().eraseWork("red", CHARGE.name(), "order", AuditInfo.reason("on request"));

    assertThat(operator.find(id).map(WorkView::isPurged)).contains(true);
  }

  /** The queries use the lowest ID for "any job", and the highest as their first cursor. */
  @Test
  void unknownId_findsNothing() {
    enqueue("red");

    assertThat(operator.find(UUID.randomUUID())).isEmpty();
    assertThat(operator.find(new UUID(0, 0))).isEmpty();
    assertThat(operator.find(new UUID(-1, -1))).isEmpty();
  }

  private UUID enqueue(String scope) {
    WorkQueue queue = store.queue().scope(scope);
    queue.enqueueAndCommit(CHARGE.request("order", "payload"));
    return queue.find(CHARGE, "order").orElseThrow().workId();
  }
}

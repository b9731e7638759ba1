package dev.handofffence.shop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import dev.handofffence.tools.WorkDetails;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests on Citus the queries with which the console searches all scopes. */
@Timeout(600)
class CitusSearchIT {

  private static final WorkContract<String, String> PAYOUT =
      WorkContract.of("payout", String.class, String.class, ProviderSafety.MANUAL_RESOLUTION);

  @AutoClose private final CitusShop shop = new CitusShop().deploy();

  @Test
  void job_isFoundByLabelReferenceAndId_withItsConflict() {
    WorkQueue queue = shop.queue();
    for (String name : List.of("a", "b", "c")) {
      queue.scope(name).enqueueAndCommit(PAYOUT.request(name, "").label("customer", name));
    }
    shop.runOnce(
        WorkDefinition.of(PAYOUT)
            .alwaysAuthorized()
            .send(job -> Outcome.applied("paid", "po_" + job.key())));
    WorkOperator operator = WorkOperator.of(shop.dataSource("operator"));
    List<WorkView> all = operator.list(WorkFilter.all(), 10);
    WorkView job = operator.list(WorkFilter.byKey("b"), 1).getFirst();

    assertThat(operator.list(WorkFilter.all().labelValue("b"), 10)).containsExactly(job);
    assertThat(operator.list(WorkFilter.all().reference("po_b"), 10)).containsExactly(job);
    assertThat(operator.tools().findDetails(job.workId()).map(WorkDetails::work)).contains(job);
    assertThat(operator.tools().conflictGroups().jobsInConflict(all)).isEmpty();

    queue.scope("b").reportOutcome(PAYOUT, job.providerKey(), "po_b2", Outcome.applied("again"));

    assertThat(operator.tools().conflictGroups().jobsInConflict(all)).containsExactly(job.workId());
  }
}

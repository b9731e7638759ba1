package dev.handofffence.split;

import static dev.handofffence.split.Tenants.SPLIT;
import static dev.handofffence.split.Tenants.TIMEOUT;
import static dev.handofffence.split.Tenants.assertRefused;
import static dev.handofffence.split.Tenants.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.handofffence.Problem;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore;
import dev.handofffence.worker.Worker;
import dev.handofffence.worker.WorkerHealth;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/** The procedure in docs/scaling.md, judged by the provider's ledger. */
final class SplitProcedure {

  private SplitProcedure() {}

  /**
   * Splits an empty store.
   *
   * @param copier copies the database, and returns the copy
   */
  static void verify(DataSource original, Supplier<DataSource> copier) {
    Tenants tenants = new Tenants();
    tenants.fill(original, "stays", "moves");
    List<String> environment = diagnose(original);

    assertThat(WorkOperator.of(original).markScopeMoved("moves", SPLIT)).isEqualTo(7);
    DataSource copy = copier.get();
    WorkOperator operator = WorkOperator.of(copy);
    operator.markScopeMoved("stays", SPLIT);
    for (FailoverView failover : operator.failovers().list()) {
      operator.failovers().confirmNoDataLoss(failover.id(), SPLIT);
    }
    assertThat(operator.unmarkScopeMoved("moves", SPLIT)).isEqualTo(7);
    assertThat(WorkStore.of(original).compareWithCopy(copy)).isEmpty();

    Map<String, DataSource> owners = Map.of("stays", original, "moves", copy);
    try (Worker one = tenants.worker(original).start();
        Worker two = tenants.worker(copy).start()) {
      owners.forEach((scope, owner) -> tenants.finish(owner, scope));
      await()
          .atMost(TIMEOUT)
          .untilAsserted(
              () ->
                  assertThat(Stream.of(one, two).map(worker -> worker.health().state()))
                      .containsOnly(WorkerHealth.State.HEALTHY));
      for (DataSource database : owners.values()) {
        assertThat(diagnose(database)).isSubsetOf(environment);
        assertNothingNeedsAttention(WorkOperator.of(database));
      }
    }
    assertThat(WorkStore.of(copy).compareWithCopy(original)).isEmpty();

    owners.forEach(
        (scope, owner) -> {
          DataSource former = owner.equals(original) ? copy : original;
          assertThat(
                  WorkQueue.of(DSL.using(owner, SQLDialect.POSTGRES))
                      .scope(scope)
                      .enqueueAndCommit(request("succeeded"))
                      .isDuplicate())
              .isTrue();
          assertRefused(
              Problem.SCOPE_MOVED,
              () ->
                  WorkQueue.of(DSL.using(former, SQLDialect.POSTGRES))
                      .scope(scope)
                      .enqueueAndCommit(request("succeeded")));
          assertThat(
                  WorkStore.of(former).eraseScope(scope, AuditInfo.reason("split").actor("olga")))
              .isEqualTo(11);
          assertRefused(
              Problem.SCOPE_MOVED,
              () ->
                  WorkQueue.of(DSL.using(former, SQLDialect.POSTGRES))
                      .scope(scope)
                      .enqueueAndCommit(request("succeeded")));
          assertThat(WorkStore.of(former).check()).isEmpty();
          tenants.runOnce(former);
        });
    assertThat(tenants.charges).containsOnlyKeys(inBothScopes(Tenants.CHARGED));
    assertThat(tenants.charges.values()).containsOnly(1);
    assertThat(tenants.callbacks)
        .hasSize(2 * (Tenants.CHARGED.size() + Tenants.NOT_CHARGED.size()));
    assertThat(tenants.callbacks.values()).containsOnly(1);
  }

  private static void assertNothingNeedsAttention(WorkOperator operator) {
    assertThat(operator.list(WorkFilter.all(), 100))
        .hasSize(12)
        .allMatch(job -> job.state().isTerminal());
    assertThat(operator.list(WorkFilter.byState(WorkState.SUSPENDED), 100)).isEmpty();
    assertThat(operator.counts().stream().mapToLong(count -> count.count()).sum())
        .isEqualTo(Tenants.NOT_CHARGED.size());
    assertThat(operator.conflicts()).isEmpty();
    assertThat(operator.failingCallCounts()).isEmpty();
    assertThat(operator.flow().pauses()).isEmpty();
    assertThat(operator.schedules().list("", 100)).hasSize(1);
    assertThat(operator.failovers().list()).allMatch(FailoverView::isLossless);
    assertThat(operator.failovers().ambiguousJobs()).isEmpty();
  }

  /**
   * Returns the doctor's findings, without the part of a name in which the two databases differ.
   */
  private static List<String> diagnose(DataSource database) {
    return WorkStore.of(database).diagnose(Duration.ofHours(1)).stream()
        .map(finding -> finding.message().replace("_copy", ""))
        .toList();
  }

  private static List<String> inBothScopes(List<String> names) {
    return names.stream().flatMap(name -> Stream.of("stays/" + name, "moves/" + name)).toList();
  }
}

package dev.handofffence.shop;

import static dev.handofffence.testing.CitusNode.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkQueue;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.CitusNode;
import dev.handofffence.worker.Worker;
import dev.handofffence.worker.WorkerHealth;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.flywaydb.core.Flyway;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the deployment of the store on Citus by a role that is not a superuser. */
@Timeout(600)
class CitusDeploymentIT {

  private static final String TRIGGERS = "pg_trigger WHERE tgname LIKE 'citus%trg'";

  private final CitusShop shop = new CitusShop();

  @AfterEach
  void close() {
    shop.close();
  }

  @Test
  void plainFlyway_configuresTheStore_andNodesCanBeAdded() {
    shop.installCitus(1);

    flyway(shop.dataSource("owner")).migrate();

    assertThat(WorkStore.of(shop.dataSource("owner")).check()).isEmpty();
    shop.store.deploy();
    shop.addNode(shop.cluster.dataNodes().get(1));
    shop.createTables();
    UUID order = shop.order();
    assertOrderIsPaid();
    assertThat(
            WorkStore.of(shop.dataSource("retention"))
                .eraseWork(
                    "default",
                    "charge-card",
                    "order-" + order,
                    AuditInfo.reason("test").actor("test")))
        .isTrue();
  }

  @Test
  void citusAddedLater_isReportedUntilTheNextDeployment() {
    shop.grantCreate();
    shop.store.deploy();
    assertThat(shop.count(TRIGGERS)).isZero();

    shop.installCitus(2);
    assertThat(diagnosis())
        .contains(
            "citus_anchor is missing", "citus_check_locks_trg on handoff", "configure_citus()");
    shop.createTables();
    try (Worker worker =
        Worker.builder(shop.queue())
            .dispatcher(shop.dataSource("dispatcher"))
            .register(shop.chargeCard.definition())
            .start()) {
      await(
          "the worker to detect the incomplete setup",
          () -> worker.health().state() == WorkerHealth.State.INCOMPATIBLE);
      assertThat(worker.health().detail().orElseThrow()).contains("Citus");
    }

    shop.store.deploy();
    shop.order();
    assertOrderIsPaid();
  }

  @Test
  void missingPrerequisites_areReported() {
    shop.grantCreate();
    shop.store.deploy();
    shop.installCitus(2);
    shop.admin.execute("SELECT citus_remove_node(" + shop.coordinator.address() + ")");

    assertThat(diagnosis()).contains("citus_set_coordinator_host");
    assertThatThrownBy(shop.store::deploy).hasMessageContaining("citus_set_coordinator_host");

    shop.admin.execute("SELECT citus_set_coordinator_host(" + shop.coordinator.address() + ")");
    shop.cluster.executeOnEachNode("ALTER ROLE " + shop.role("owner") + " NOLOGIN");
    assertThatThrownBy(() -> shop.admin.execute("SELECT durable.configure_citus()"))
        .hasMessageContaining("_owner LOGIN");
  }

  @Test
  void manualChanges_areReportedAndRepaired() {
    shop.installCitus(2);
    shop.store.deploy();
    shop.admin.execute("DROP TRIGGER citus_use_two_phase_commit_trg ON durable.schedule");
    shop.admin.execute("SELECT undistribute_table('durable.citus_anchor')");
    shop.admin.execute("SELECT create_reference_table('durable.worker')");

    assertThat(diagnosis())
        .contains(
            "_trg on schedule", "citus_anchor is missing", "durable.worker must be a local table");

    shop.admin.execute("SELECT undistribute_table('durable.worker')");
    assertThat(shop.store.deploy().check()).isEmpty();
  }

  @Test
  void undistributingTables_asTheDoctorAdvises_keepsTheStoreIntact() {
    shop.deploy();
    String functions = "pg_proc WHERE pronamespace = 'durable'::regnamespace";
    int expected = shop.count(functions);
    // Citus refuses the tables that have triggers or row-level security policies.
    List<String> tables = List.of("provider", "provider_contract", "clock_advance");
    tables.forEach(t -> shop.admin.execute("SELECT create_reference_table('durable." + t + "')"));
    assertThat(diagnosis()).contains("undistribute_table()", "Deploy again");

    tables.forEach(t -> shop.admin.execute("SELECT undistribute_table('durable." + t + "')"));
    shop.store.deploy();

    assertThat(shop.count(functions)).isEqualTo(expected);
    shop.order();
    assertOrderIsPaid();
  }

  @Test
  void dataNode_isNamedByEveryEntryPoint() throws SQLException {
    shop.deploy();
    CitusNode node = shop.cluster.dataNodes().get(0);
    DataSource owner = node.dataSource(shop.name, shop.role("owner"));
    var request = ChargeCard.CONTRACT.request("order", new Charge(UUID.randomUUID(), 1, 1999));

    // The roles differ in their privileges on the data node's copy of the schema.
    for (DataSource source :
        List.of(
            node.superuser(shop.name), owner, node.dataSource(shop.name, shop.role("runtime")))) {
      WorkStore store = WorkStore.of(source);
      WorkQueue queue =
          WorkQueue.builder(DSL.using(source, SQLDialect.POSTGRES))
              .storeId(shop.store.storeId())
              .epoch(shop.store.epoch().orElseThrow())
              .build();
      assertNamesDataNode(store::deploy);
      assertNamesDataNode(store::storeId);
      assertNamesDataNode(store::epoch);
      assertNamesDataNode(
          () -> store.eraseScope("default", AuditInfo.reason("test").actor("test")));
      assertNamesDataNode(() -> WorkQueue.of(DSL.using(source, SQLDialect.POSTGRES)));
      assertNamesDataNode(() -> queue.enqueueAndCommit(request));
      assertNamesDataNode(() -> queue.find(ChargeCard.CONTRACT, "order"));
      assertNamesDataNode(() -> WorkOperator.of(source).tools().counts());
      Worker.Builder worker = Worker.builder(queue).register(shop.chargeCard.definition());
      assertThat(worker.runOnce(1, Duration.ofMinutes(5)).stoppedBy())
          .contains(Problem.CITUS_DATA_NODE);
      try (Connection transaction = source.getConnection()) {
        transaction.setAutoCommit(false);
        assertNamesDataNode(() -> shop.queue().in(transaction).enqueue(request));
      }
      assertThat(List.of(store.check().toString(), store.diagnose(Duration.ofHours(1)).toString()))
          .allSatisfy(diagnoses ->
              assertThat(diagnoses)
                  .contains("Citus data node", "Connect to the coordinator")
                  .doesNotContain("deploy()"));
    }
    assertThatThrownBy(() -> flyway(owner).baseline()).hasMessageContaining("Citus data node");
    try (Worker worker =
        Worker.builder(shop.queue())
            .dispatcher(node.dataSource(shop.name, shop.role("dispatcher")))
            .register(shop.chargeCard.definition())
            .start()) {
      // The callback loop can report the problem first, which does not change the state.
      await("the worker to fail", () -> worker.health().state() == WorkerHealth.State.INCOMPATIBLE);
      assertThat(worker.health().problem()).contains(Problem.CITUS_DATA_NODE);
    }
  }

  private static void assertNamesDataNode(ThrowingCallable call) {
    assertThatThrownBy(call).isInstanceOf(FenceException.class).hasMessageContaining("DUR430");
  }

  private static Flyway flyway(DataSource owner) {
    return Flyway.configure()
        .configuration(Map.of("flyway.postgresql.transactional.lock", "false"))
        .dataSource(owner)
        .locations("classpath:durable/migration")
        .schemas("durable")
        .load();
  }

  @Test
  void citusRemoved_deploymentDropsTheTriggers() {
    shop.cluster.createExtension(shop.name);
    shop.grantCreate();
    shop.store.deploy();
    assertThat(shop.count(TRIGGERS)).isPositive();
    shop.admin.execute("SELECT undistribute_table('durable.citus_anchor')");
    shop.admin.execute("DROP EXTENSION citus");

    assertThat(diagnosis()).contains("the extension is missing");
    assertThat(shop.store.deploy().check()).isEmpty();
    assertThat(shop.count(TRIGGERS)).isZero();
  }

  private String diagnosis() {
    return WorkStore.of(shop.dataSource("operator")).diagnose(Duration.ofHours(1)).toString();
  }

  private void assertOrderIsPaid() {
    assertThat(shop.store.check()).isEmpty();
    assertThat(diagnosis()).doesNotContainIgnoringCase("citus");
    shop.runOnce(shop.chargeCard.definition());
    assertThat(shop.payments()).containsExactly("YES");
  }
}

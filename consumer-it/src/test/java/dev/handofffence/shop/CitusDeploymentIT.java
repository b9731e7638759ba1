package dev.handofffence.shop;

import static dev.handofffence.testing.CitusNode.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.store.WorkStore;
import dev.handofffence.worker.Worker;
import dev.handofffence.worker.WorkerHealth;
import java.time.Duration;
import java.util.UUID;
import org.flywaydb.core.Flyway;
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

    Flyway.configure()
        .dataSource(shop.dataSource("owner"))
        .locations("classpath:durable/migration")
        .schemas("durable")
        .load()
        .migrate();

    assertThat(WorkStore.of(shop.dataSource("owner")).check()).isEmpty();
    shop.store.deploy();
    shop.addNode(shop.cluster.dataNodes().get(1));
    shop.createTables();
    UUID order = shop.order();
    assertOrderIsPaid();
    assertThat(
            WorkStore.of(shop.dataSource("retention"))
                .eraseWork("default", "charge-card", "order-" + order, "test", "test"))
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
            .register(shop.chargeCard)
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
    shop.runOnce(shop.chargeCard);
    assertThat(shop.payments()).containsExactly("YES");
  }
}

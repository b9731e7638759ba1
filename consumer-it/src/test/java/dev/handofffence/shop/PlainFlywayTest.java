package dev.handofffence.shop;

import static dev.handofffence.shop.db.Tables.CUSTOMER;
import static dev.handofffence.shop.db.Tables.ORDERS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.WorkQueue;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.store.DatabaseRoles;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresServer;
import dev.handofffence.worker.Worker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.configuration.FluentConfiguration;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests plain Flyway with each kind of history table, on an empty database and without a superuser.
 */
class PlainFlywayTest {

  private static final String LIBRARY_MIGRATIONS = "classpath:durable/migration";
  private static final Map<String, String> RECOMMENDED_SETTINGS =
      Map.of("flyway.schemas", "durable", "flyway.table", "durable_schema_history");

  private final PostgresServer server = PostgresServer.shared();
  private final String name = server.createDatabase("empty", superuser -> {});
  private final DataSource dataSource = ShopDatabase.createRole(server.superuser(name));
  private final DSLContext db = DSL.using(dataSource, SQLDialect.POSTGRES);
  private final WorkStore store = WorkStore.of(dataSource);

  static List<Map<String, String>> settings() {
    return List.of(
        Map.of(),
        Map.of("flyway.schemas", "durable"),
        Map.of("flyway.table", "Queue History"),
        Map.of("flyway.schemas", "migrations", "flyway.placeholderReplacement", "false"),
        RECOMMENDED_SETTINGS);
  }

  @AfterEach
  void close() {
    server.dropDatabase(name);
  }

  @ParameterizedTest
  @MethodSource("settings")
  void flywayAlone_createsAStoreThatRunsAFencedJob(Map<String, String> settings) {
    library(settings).load().migrate();
    application()
        .table("shop_history")
        .baselineOnMigrate(true)
        .baselineVersion("0")
        .load()
        .migrate();

    assertThat(db.fetchValue("SHOW is_superuser")).isEqualTo("off");
    assertThat(store.check()).isEmpty();
    assertJobSucceeds();
  }

  @ParameterizedTest
  @MethodSource("settings")
  @Tag("slow")
  void deploy_upgradesInTheHistoryTableThatFlywayCreated(Map<String, String> settings) {
    library(settings).target("2").load().migrate();
    UUID epoch = store.epoch().orElseThrow();

    store.deploy();

    assertThat(store.check()).isEmpty();
    assertThat(store.epoch()).contains(epoch);
    assertThat(library(settings).load().migrate().migrationsExecuted).isZero();
    assertThat(store.rotateEpoch(AuditInfo.reason("restore").actor("olga"))).isNotEqualTo(epoch);
  }

  @Tag("slow")
  @Test
  void flyway_upgradesAStoreThatDeployCreated(@TempDir Path newMigrations) throws IOException {
    store.deploy();
    Files.writeString(
        newMigrations.resolve("V999__next.sql"), "CREATE TABLE durable.next (id integer)");

    Flyway upgrade =
        library(RECOMMENDED_SETTINGS)
            .locations(LIBRARY_MIGRATIONS, "filesystem:" + newMigrations)
            .load();

    assertThat(upgrade.migrate().migrationsExecuted).isOne();
    assertThat(store.deploy().check()).isEmpty();
  }

  @Test
  void restrictedRoleWithoutGrants_isToldHowToGrantThem() {
    PayoutDatabase.createRoles(DSL.using(server.superuser(name), SQLDialect.POSTGRES));
    library(RECOMMENDED_SETTINGS).load().migrate();
    DSLContext runtime = new PayoutDatabase(name).runtime();

    assertThatThrownBy(() -> WorkQueue.of(runtime))
        .hasMessageContainingAll("roles(...).deploy()", "grant-roles.sql")
        .hasMessageNotContaining("owner role");

    store
        .roles(
            DatabaseRoles.of(
                PayoutDatabase.RUNTIME, PayoutDatabase.DISPATCHER, PayoutDatabase.OPERATOR))
        .deploy();
    assertThat(WorkQueue.of(runtime).find(SendPayout.CONTRACT, "payout-1")).isEmpty();
  }

  @Tag("slow")
  @Test
  void secondHistoryTable_isRefusedWithTheSettingsToUse() {
    store.deploy();

    assertThatThrownBy(library(Map.of()).load()::migrate)
        .hasMessageContaining("schemas=durable, table=durable_schema_history");
    assertThat(store.deploy().check()).isEmpty();
  }

  @Test
  void applicationMigrations_keepTheirDefaultSettings() {
    application().load().migrate();
    library(RECOMMENDED_SETTINGS).load().migrate();

    assertJobSucceeds();
    store.deploy();
    assertThat(application().load().info().all()).allMatch(m -> m.getState().isResolved());
  }

  @Tag("slow")
  @Test
  void deploy_upgradesAHistorySharedWithTheApplication(@TempDir Path appMigrations)
      throws IOException {
    Files.writeString(appMigrations.resolve("V20260101__own.sql"), "CREATE TABLE own (id integer)");
    Files.writeString(appMigrations.resolve("R__view.sql"), "CREATE VIEW own_view AS TABLE own");
    library(Map.of()).target("2").load().migrate();
    application()
        .locations("filesystem:" + appMigrations)
        .ignoreMigrationPatterns("*:missing")
        .load()
        .migrate();

    assertThat(store.deploy().check()).isEmpty();
    Flyway shared =
        application().locations(LIBRARY_MIGRATIONS, "filesystem:" + appMigrations).load();
    assertThat(shared.migrate().migrationsExecuted).isZero();
  }

  @Tag("slow")
  @Test
  void storeWithoutAHistoryTable_isOnlyValidated() {
    library(Map.of()).load().migrate();
    db.execute("DROP TABLE flyway_schema_history");

    assertThat(store.deploy().check()).isEmpty();
    db.execute("DROP VIEW durable.service_grant");
    assertThatThrownBy(store::deploy).hasMessageContaining("service_grant: the view is missing");
  }

  @Tag("slow")
  @Test
  void existingSchema_needsNoCreatePrivilegeOnTheDatabase() {
    db.execute("CREATE SCHEMA durable");
    DSL.using(server.superuser(name), SQLDialect.POSTGRES)
        .execute("REVOKE CREATE ON DATABASE " + name + " FROM " + db.fetchValue(DSL.currentUser()));

    library(RECOMMENDED_SETTINGS).load().migrate();

    assertThat(store.check()).isEmpty();
  }

  private FluentConfiguration application() {
    return Flyway.configure().dataSource(dataSource);
  }

  private FluentConfiguration library(Map<String, String> settings) {
    return Flyway.configure()
        .configuration(Map.of("flyway.postgresql.transactional.lock", "false"))
        .configuration(settings)
        .dataSource(dataSource)
        .locations(LIBRARY_MIGRATIONS);
  }

  private void assertJobSucceeds() {
    db.insertInto(CUSTOMER, CUSTOMER.ID, CUSTOMER.MAY_CHARGE).values(1, true).execute();
    Bank bank = new Bank(db);
    WorkQueue queue = WorkQueue.of(DSL.using(dataSource, SQLDialect.POSTGRES));
    UUID order = new Orders(db, queue).create(1, 1999);

    Worker.builder(queue)
        .register(new ChargeCard(bank).definition())
        .runOnce(100, Duration.ofMinutes(5));

    assertThat(bank.calls()).isOne();
    assertThat(db.fetchValue(ORDERS.PAYMENT, ORDERS.ID.eq(order))).isEqualTo("YES");
  }
}

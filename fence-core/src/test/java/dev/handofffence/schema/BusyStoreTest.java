package dev.handofffence.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Takes exclusive locks while ten checkouts a second each hold the epoch lock for half a second, as
 * a transaction does after an enqueue. The checkouts have the recommended {@code lock_timeout}.
 */
@Tag("slow")
@Timeout(300)
class BusyStoreTest {
  private static final String ENQUEUE = "pg_advisory_xact_lock_shared(durable.epoch_lock_key())";

  private final PostgresServer server = PostgresServer.shared();
  private final String name = server.createDatabase();
  private final DataSource superuser = server.superuser(name);
  private final DataSource owner = PostgresServer.actingAs(DurableDatabase.OWNER, superuser);
  private final DSLContext db = DSL.using(superuser, SQLDialect.POSTGRES);
  private final AtomicBoolean isOpen = new AtomicBoolean(true);
  private final AtomicInteger checkouts = new AtomicInteger();
  private List<CompletableFuture<Void>> tills = List.of();

  @BeforeEach
  void createStoreOfVersion1() {
    db.connection(
        c -> c.createStatement().execute(DurableDatabase.script("create-example-roles.sql")));
    Flyway.configure()
        .configuration(DurableDatabase.flyway(superuser).getConfiguration())
        .target("13")
        .load()
        .migrate();
    db.execute("ALTER DATABASE " + name + " SET durable.migration_timeout = '60 s'");
  }

  @AfterEach
  void noCheckoutHasFailed() {
    isOpen.set(false);
    try {
      tills.forEach(CompletableFuture::join);
    } finally {
      server.dropDatabase(name);
    }
  }

  @Test
  @Tag("nightly")
  void upgrade_getsItsLocks() {
    openShop(ENQUEUE);

    WorkStore.of(owner).deploy();

    assertThat(db.fetchValue("SELECT schema_version > 1 FROM durable.store")).isEqualTo(true);
  }

  @Test
  void migration_locksAViewThatCheckoutsRead() {
    WorkStore.of(owner).deploy();
    openShop("count(*) FROM durable.work");

    db.execute("SELECT durable.begin_migration('{durable.work_status}')");

    assertThat(tills).noneMatch(CompletableFuture::isDone);
  }

  @Test
  void operator_getsTheLock() {
    WorkStore store = WorkStore.of(owner).deploy();
    openShop(ENQUEUE);

    UUID epoch = store.rotateEpoch(AuditInfo.reason("test"), Duration.ofMinutes(1));

    assertThat(store.epoch()).contains(epoch);
  }

  @Test
  void checkoutsThatOutlastTheSetting_areNamedAsTheCause() {
    WorkStore.of(owner).deploy();
    openShop(ENQUEUE);

    assertThatThrownBy(() ->
            db.execute(
                """
                SET durable.migration_timeout = '5 s';
                SET durable.max_lock_wait = '200 ms';
                SELECT durable.begin_migration()
                """))
        .hasMessageContainingAll("could not lock the epoch", "raise durable.max_lock_wait");
  }

  /** The function for the key records the longest timeout of a request. */
  @Test
  void longTransaction_doesNotLengthenTheRequests() throws SQLException {
    WorkStore.of(owner).deploy();
    db.execute(
        """
        CREATE SEQUENCE public.longest;
        CREATE OR REPLACE FUNCTION durable.epoch_lock_key() RETURNS bigint LANGUAGE sql AS $$
          SELECT setval('public.longest', greatest(last_value, setting::bigint))
          FROM public.longest, pg_settings WHERE name = 'lock_timeout';
          SELECT 7521414230330205697 $$
        """);
    try (Connection report = superuser.getConnection()) {
      report.setAutoCommit(false);
      DSL.using(report).execute("SELECT " + ENQUEUE);

      assertThatThrownBy(() ->
              db.execute("SET durable.migration_timeout = '4 s'; SELECT durable.begin_migration()"))
          .hasMessageContaining("could not lock the epoch");
    }

    assertThat(db.fetchSingle("SELECT last_value FROM public.longest").get(0, Long.class))
        .isBetween(2L, 200L);
  }

  private void openShop(String query) {
    tills =
        IntStream.range(0, 5)
            .mapToObj(till -> Background.run(() -> checkOut(till, query)))
            .toList();
    await().atMost(Duration.ofMinutes(1)).until(() -> checkouts.get() > 10);
  }

  /** Each till starts at its own tenth of every half second, and ends when it is due again. */
  private void checkOut(int till, String query) {
    db.connection(connection -> {
      DSLContext session = DSL.using(connection);
      session.execute("SET lock_timeout = '2s'");
      while (isOpen.get()) {
        session.execute(
            """
            SELECT %s;
            SELECT pg_sleep(0.75 - mod(extract(epoch FROM clock_timestamp()) + %d / 10.0, 0.5))
            """
                .formatted(query, till));
        checkouts.incrementAndGet();
      }
    });
  }
}

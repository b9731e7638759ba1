package dev.handofffence.comparison;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.kagkarlsson.scheduler.SchedulerClient;
import com.github.kagkarlsson.scheduler.task.TaskInstance;
import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.WorkQueue;
import dev.handofffence.comparison.Result.Status;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresServer;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/**
 * A new database with the tables of the application, Handoff Fence and db-scheduler. The role that
 * owns the database is not a superuser.
 */
final class PaymentDatabase implements AutoCloseable {

  private static final String ROLE = "fence_comparison";
  private static final String PASSWORD = "only-for-tests";

  final String url;
  final HikariDataSource pool;
  private final PostgresServer server;
  private final DSLContext superuser;
  private final DSLContext db;
  private final WorkQueue queue;
  private final WorkOperator operator;
  private final SchedulerClient scheduler;

  PaymentDatabase(PostgresServer server) throws IOException {
    String name = server.createDatabase();
    this.server = server;
    superuser = DSL.using(server.superuser(name), SQLDialect.POSTGRES);
    superuser.execute(
        """
        DO $$
          BEGIN
            CREATE ROLE %1$s LOGIN PASSWORD '%2$s';
          EXCEPTION
            WHEN duplicate_object OR unique_violation THEN NULL;
          END
        $$;
        ALTER DATABASE %3$s OWNER TO %1$s;
        ALTER DATABASE %3$s SET synchronous_commit = on
        """
            .formatted(ROLE, PASSWORD, name));
    url = server.jdbcUrl(name);
    pool = pool(url);
    db = DSL.using(pool, SQLDialect.POSTGRES);
    WorkStore.of(pool).deploy();
    try (InputStream schema = PaymentDatabase.class.getResourceAsStream("/comparison.sql")) {
      db.execute(new String(Objects.requireNonNull(schema).readAllBytes(), UTF_8));
    }
    queue = WorkQueue.of(pool);
    operator = WorkOperator.of(pool);
    scheduler = SchedulerClient.Builder.create(pool).build();
  }

  static HikariDataSource pool(String url) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(url);
    pool.setUsername(ROLE);
    pool.setPassword(PASSWORD);
    pool.setMinimumIdle(1);
    return pool;
  }

  void enqueue(Payment payment) {
    db.execute("INSERT INTO tenant VALUES (?) ON CONFLICT DO NOTHING", payment.tenant());
    db.execute("INSERT INTO payment VALUES (?, ?)", payment.id(), payment.tenant());
    if (payment.strategy().isFenced()) {
      FencedCharge.enqueue(queue, payment);
    } else {
      scheduler.scheduleIfNotExists(
          new TaskInstance<Void>(payment.strategy().name(), Integer.toString(payment.id())),
          Instant.now());
    }
  }

  void copyToStandby() {
    server.backUp();
    pool.getHikariPoolMXBean().softEvictConnections();
  }

  void failOver() {
    server.promoteBackup();
    pool.getHikariPoolMXBean().softEvictConnections();
  }

  /**
   * Simulates the passage of time by moving all stored timestamps into the past. This affects the
   * tables of the application, Handoff Fence and db-scheduler.
   */
  void advanceTime(Duration time) {
    superuser.transaction(
        tx -> {
          tx.dsl().execute("SET LOCAL session_replication_role = replica"); // disables triggers
          String updates =
              """
              SELECT format('UPDATE %I.%I SET %3$I = %3$I - %4$L::interval', table_schema, table_name, column_name, ?)
              FROM information_schema.columns JOIN information_schema.tables USING (table_schema, table_name)
              WHERE table_schema IN ('public', 'durable') AND table_type = 'BASE TABLE' AND udt_name = 'timestamptz'
              """;
          tx.dsl().fetch(updates, time.toString()).into(String.class).forEach(tx.dsl()::execute);
        });
  }

  void applyChange(Payment payment) {
    switch (payment.scenario().change()) {
      case NONE, KEY_EXPIRES, FAILOVER -> {}
      case CUSTOMER_WITHDRAWS ->
          db.execute("UPDATE payment SET authorized = false WHERE id = ?", payment.id());
      case TENANT_DISABLED -> {
        if (payment.strategy().isFenced()) {
          operator.disableScope(payment.tenant(), AuditInfo.reason("account closed"));
        } else {
          db.execute("UPDATE tenant SET enabled = false WHERE id = ?", payment.tenant());
        }
      }
    }
  }

  /** Returns the recorded status, or empty while the queue is still processing the payment. */
  Optional<Status> finalStatus(Payment payment) {
    if (!payment.strategy().isFenced()) {
      return db.resultQuery(
              "SELECT status FROM payment WHERE id = ? AND NOT EXISTS"
                  + " (SELECT FROM scheduled_tasks WHERE task_instance = id::text)",
              payment.id())
          .fetchOptionalInto(String.class)
          .map(Status::valueOf);
    }
    var job =
        queue
            .scope(payment.tenant())
            .find(FencedCharge.contractOf(payment.strategy()), payment.key());
    UUID id = job.orElseThrow().id();
    if (job.orElseThrow().state().isTerminal()
        && operator.conflicts().stream()
            .anyMatch(conflict -> conflict.work().workId().equals(id))) {
      return Optional.of(Status.NEEDS_OPERATOR);
    }
    return switch (job.orElseThrow().state()) {
      case SUCCEEDED -> Optional.of(Status.PAID);
      case FAILED, CANCELED -> Optional.of(Status.UNPAID);
      case SUSPENDED ->
          awaitsReconciler(payment) ? Optional.empty() : Optional.of(Status.NEEDS_OPERATOR);
      default -> Optional.empty();
    };
  }

  private boolean awaitsReconciler(Payment payment) {
    var job = operator.list(WorkFilter.byKey(payment.key()), 1).get(0);
    boolean noLongerSuspended = job.suspendReason().isEmpty();
    return noLongerSuspended || (payment.strategy() == Strategy.RECONCILER && job.ambiguous());
  }

  @Override
  public void close() {
    pool.close();
  }
}

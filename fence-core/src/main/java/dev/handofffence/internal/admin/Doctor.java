package dev.handofffence.internal.admin;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.generated.Tables;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.store.WorkStore.Finding;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.postgresql.PGConnection;

/** Diagnoses a store, its roles and its server. An instance is used for one run. */
final class Doctor {

  /**
   * The minimum connection limit: four for the worker itself, one for polling and one for a
   * handoff.
   */
  private static final int MIN_WORKER_CONNECTIONS = 6;

  private static final String RUNTIME = "runtime";
  private static final String OWNER = "owner";

  private final DataSource dataSource;
  private final Duration maxTransactionAge;
  private final boolean rolesExpected;
  private final List<Finding> findings = new ArrayList<>();

  Doctor(DataSource dataSource, Duration maxTransactionAge, boolean rolesExpected) {
    this.rolesExpected = rolesExpected;
    this.dataSource = dataSource;
    this.maxTransactionAge = maxTransactionAge;
  }

  @FunctionalInterface
  private interface Check {
    void run(Connection connection) throws SQLException;
  }

  List<Finding> findings() {
    try {
      runChecks();
    } catch (FenceException e) {
      if (e.problem() != Problem.TRANSACTION_REQUIRED) {
        throw e;
      }
      add(String.valueOf(e.getMessage()), "Remove this setting from the JDBC URL or the pool.");
    }
    return List.copyOf(findings);
  }

  private void runChecks() {
    AutocommitConnection.withAnyIsolation(
        dataSource,
        "Diagnosing the store",
        connection -> {
          runIfPermitted(connection, this::checkServer);
          runIfPermitted(connection, this::checkPooler);
          runIfPermitted(connection, this::checkTransactions);
          runIfPermitted(connection, this::checkConnections);
          return connection;
        });
    List<Finding> schemaFindings = SchemaInspection.of(dataSource).findings();
    findings.addAll(0, schemaFindings);
    if (schemaFindings.isEmpty()) {
      AutocommitConnection.withAnyIsolation(
          dataSource,
          "Diagnosing the store",
          connection -> {
            runIfPermitted(connection, c -> findings.addAll(IntegritySql.findings(c)));
            runIfPermitted(connection, this::checkLockHolders);
            runIfPermitted(connection, this::checkRoles);
            runIfPermitted(connection, this::checkEpoch);
            runIfPermitted(connection, c -> Replication.diagnose(c, this::add));
            runIfPermitted(connection, this::checkConflicts);
            return connection;
          });
    }
  }

  /** Skips the check if the current role lacks the privileges for it. */
  private static void runIfPermitted(Connection connection, Check check) throws SQLException {
    try {
      check.run(connection);
    } catch (SQLException e) {
      if (!OwnerConnection.isPermissionDenied(e)) {
        throw e;
      }
    }
  }

  private void add(String message, String fix) {
    findings.add(new Finding(message, fix));
  }

  private void checkServer(Connection connection) throws SQLException {
    for (Row row : RoundTrip.query(connection, DoctorSql.SERVER)) {
      String name = row.get(DoctorSql.NAME);
      switch (name) {
        case "standby" ->
            add(
                "The server is a standby and cannot enqueue jobs.",
                "Connect to the primary: targetServerType=primary in a URL with several servers.");
        case "citus.recover_2pc_interval" ->
            add(
                "Citus does not recover prepared transactions: after a crash, their rows stay invisible or locked.",
                "ALTER SYSTEM RESET citus.recover_2pc_interval; SELECT pg_reload_conf();");
        case "autovacuum" ->
            add(
                "autovacuum is off: the queue's tables grow and become slow.",
                "ALTER SYSTEM SET autovacuum = on; SELECT pg_reload_conf();");
        default ->
            add(
                name + " is off: a crash can lose or corrupt committed data.",
                "ALTER SYSTEM SET " + name + " = on; SELECT pg_reload_conf();");
      }
    }
  }

  /** Detects a pooler by comparing the pid reported to the driver with the backend pid. */
  private void checkPooler(Connection connection) throws SQLException {
    PGConnection driver = connection.unwrap(PGConnection.class);
    long backendPid = RoundTrip.query(connection, DoctorSql.BACKEND).get(0).get(DoctorSql.NUMBER);
    if (driver.getBackendPID() != backendPid && driver.getPrepareThreshold() != 0) {
      add(
          "The connection goes through a pooler, and the driver uses server-side prepared statements.",
          "Set prepareThreshold=0 in the JDBC URL, or use PgBouncer 1.21 or newer with"
              + " max_prepared_statements.");
    }
  }

  private void checkTransactions(Connection connection) throws SQLException {
    Binds binds = new Binds().set(DoctorSql.MAX_AGE_SECONDS, maxTransactionAge.toSeconds());
    for (Row row : RoundTrip.query(connection, DoctorSql.OLD_TRANSACTIONS, binds)) {
      add(
          "The transaction of %s has been open for %d s: it can block rotations, migrations and vacuum."
              .formatted(row.get(DoctorSql.NAME), row.get(DoctorSql.SECONDS)),
          "Finish it in the application, or use pg_terminate_backend or ROLLBACK PREPARED.");
    }
  }

  private void checkLockHolders(Connection connection) throws SQLException {
    for (Row row : RoundTrip.query(connection, DoctorSql.FOREIGN_LOCKS)) {
      long pid = row.get(DoctorSql.NUMBER);
      add(
          "Session %d of %s holds %s and can block the queue."
              .formatted(pid, row.get(DoctorSql.ROLE), row.get(DoctorSql.NAME)),
          "SELECT pg_terminate_backend("
              + pid
              + "); Any role that can connect can take an advisory lock, so REVOKE CONNECT on the database from PUBLIC and grant it only to trusted roles.");
    }
  }

  private void checkConnections(Connection connection) throws SQLException {
    Row row = RoundTrip.query(connection, DoctorSql.CONNECTIONS).get(0);
    long used = row.get(DoctorSql.NUMBER);
    long max = row.get(DoctorSql.MAX);
    if (10 * used > 9 * max) {
      add(
          "%d of %d server connections are in use.".formatted(used, max),
          "Reduce the connection pool sizes, or raise max_connections.");
    }
  }

  private void checkRoles(Connection connection) throws SQLException {
    findings.addAll(RoleInspection.missingGrants(connection, rolesExpected));
    Rows roles = RoundTrip.query(connection, DoctorSql.ROLES);
    boolean hasRestrictedRoles =
        roles.stream().anyMatch(row -> row.get(DoctorSql.SERVICE).equals(RUNTIME));
    for (Row row : roles) {
      String service = row.get(DoctorSql.SERVICE);
      String role = row.get(DoctorSql.ROLE);
      if (!service.equals(OWNER)) {
        findings.addAll(new RoleInspection(connection, service, role).excessPrivileges());
      } else if (!hasRestrictedRoles && Boolean.TRUE.equals(row.get(DoctorSql.BYPASSES_RLS))) {
        add(
            "The only role, %s, has SUPERUSER or BYPASSRLS, which the library does not need."
                .formatted(role),
            "Run fence init to create restricted roles, or use an owner without SUPERUSER and BYPASSRLS.");
      }
      if (service.equals(hasRestrictedRoles ? RUNTIME : OWNER)) {
        findings.addAll(new SessionInspection(role, row.get(DoctorSql.NAME)).findings(connection));
        checkConnectionLimit(role, row.get(DoctorSql.LIMIT));
      }
    }
  }

  private void checkConnectionLimit(String role, int limit) {
    if (limit >= 0 && limit < MIN_WORKER_CONNECTIONS) {
      add(
          "Role %s is limited to %d connections; a worker needs %d and one more for each attempt."
              .formatted(role, limit, MIN_WORKER_CONNECTIONS - 1),
          "ALTER ROLE %s CONNECTION LIMIT -1;".formatted(role));
    }
  }

  private void checkConflicts(Connection connection) throws SQLException {
    if (!RoundTrip.query(connection, DoctorSql.ANY_CONFLICT).isEmpty()) {
      add(
          "There are unacknowledged conflicts: an effect may be duplicated or misreported.",
          "Run fence conflicts list, check the provider, then run fence conflicts acknowledge.");
    }
  }

  private void checkEpoch(Connection connection) throws SQLException {
    for (Row row : RoundTrip.query(connection, DoctorSql.OLD_WORKERS)) {
      add(
          "Worker %s was started before the last epoch rotation and is locked out."
              .formatted(row.get(Tables.WORKER.DISPLAY_NAME)),
          "Restart it.");
    }
    if (!RoundTrip.query(connection, DoctorSql.OLD_WORK).isEmpty()) {
      add(
          "Jobs enqueued before the last epoch rotation are waiting to be released.",
          "Run fence epoch release --restored if the database was restored from a backup, otherwise"
              + " fence epoch release --not-restored.");
    }
  }
}

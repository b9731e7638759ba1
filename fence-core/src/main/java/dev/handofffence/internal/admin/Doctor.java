package dev.handofffence.internal.admin;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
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
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.postgresql.PGConnection;

/** Looks for everything in a store and around it that will make trouble. */
final class Doctor {

  /** Four of its own, one of the dispatcher's and one for a handoff. */
  private static final int CONNECTIONS_OF_A_WORKER = 6;

  private static final String RUNTIME = "runtime";
  private static final String OWNER = "owner";

  private final DataSource login;
  private final Duration longestTransaction;
  private final List<Finding> findings = new ArrayList<>();

  Doctor(DataSource login, Duration longestTransaction) {
    this.login = login;
    this.longestTransaction = longestTransaction;
  }

  /** A part of the examination. */
  @FunctionalInterface
  private interface Examination {
    void run(Connection connection) throws SQLException;
  }

  List<Finding> findings() {
    try {
      examineAll();
    } catch (FenceException e) {
      if (e.problem() != Problem.TRANSACTION_REQUIRED) {
        throw e;
      }
      add(String.valueOf(e.getMessage()), "Remove this setting from the JDBC URL or the pool.");
    }
    return List.copyOf(findings);
  }

  private void examineAll() {
    AutocommitConnection.withAnyIsolation(
        login,
        "Looking for trouble",
        connection -> {
          examine(connection, this::server);
          examine(connection, this::pooler);
          examine(connection, this::transactions);
          examine(connection, this::connections);
          return connection;
        });
    List<Finding> ofSchema = new DefaultWorkStore(login, Optional.empty()).check();
    findings.addAll(0, ofSchema);
    if (ofSchema.isEmpty()) {
      AutocommitConnection.withAnyIsolation(
          login,
          "Looking for trouble",
          connection -> {
            examine(connection, this::logins);
            examine(connection, this::epoch);
            return connection;
          });
    }
  }

  /** Another login may see more. */
  private static void examine(Connection connection, Examination examination) throws SQLException {
    try {
      examination.run(connection);
    } catch (SQLException e) {
      if (!OwnerConnection.isNotGranted(e)) {
        throw e;
      }
    }
  }

  private void add(String what, String fix) {
    findings.add(new Finding(what, fix));
  }

  private void server(Connection connection) throws SQLException {
    for (Row row : RoundTrip.query(connection, DoctorSql.SERVER)) {
      String name = row.get(DoctorSql.NAME);
      switch (name) {
        case "standby" ->
            add(
                "The server is a standby, which accepts no Work.",
                "Connect to the primary: targetServerType=primary in a URL with several servers.");
        case "autovacuum" ->
            add(
                "autovacuum is off: the queue's tables grow and become slow.",
                "ALTER SYSTEM SET autovacuum = on; SELECT pg_reload_conf();");
        default ->
            add(
                name + " is off: a crash of the machine can lose or destroy what was committed.",
                "ALTER SYSTEM SET " + name + " = on; SELECT pg_reload_conf();");
      }
    }
  }

  /** A pooler gives its clients process ids of its own. */
  private void pooler(Connection connection) throws SQLException {
    PGConnection driver = connection.unwrap(PGConnection.class);
    long serving = RoundTrip.query(connection, DoctorSql.BACKEND).get(0).get(DoctorSql.NUMBER);
    if (driver.getBackendPID() != serving && driver.getPrepareThreshold() != 0) {
      add(
          "A pooler is between this login and the server, and the driver prepares statements.",
          "Set prepareThreshold=0 in the JDBC URL, or use PgBouncer 1.21 or newer with"
              + " max_prepared_statements.");
    }
  }

  private void transactions(Connection connection) throws SQLException {
    Binds binds = new Binds().set("longest", longestTransaction.toSeconds());
    for (Row row :
        new RoundTrip().add(DoctorSql.OLD_TRANSACTIONS, binds).send(connection, null).get(0)) {
      add(
          "The transaction of %s has been open for %d s: it holds up rotations, migrations and vacuum."
              .formatted(row.get(DoctorSql.NAME), row.get(DoctorSql.SECONDS)),
          "End it in its application, or with pg_terminate_backend or ROLLBACK PREPARED.");
    }
  }

  private void connections(Connection connection) throws SQLException {
    Row row = RoundTrip.query(connection, DoctorSql.CONNECTIONS).get(0);
    long used = row.get(DoctorSql.NUMBER);
    long most = row.get(DoctorSql.MOST);
    if (10 * used > 9 * most) {
      add(
          "%d of %d connections of the server are in use.".formatted(used, most),
          "Make the pools of the applications smaller, or raise max_connections.");
    }
  }

  private void logins(Connection connection) throws SQLException {
    Rows roles = RoundTrip.query(connection, DoctorSql.ROLES);
    boolean isHardened = roles.stream().anyMatch(row -> row.get(DoctorSql.SERVICE).equals(RUNTIME));
    for (Row row : roles) {
      String service = row.get(DoctorSql.SERVICE);
      String role = row.get(DoctorSql.ROLE);
      if (!service.equals(OWNER)) {
        restrictions(connection, service, role);
      } else if (!isHardened && Boolean.TRUE.equals(row.get(DoctorSql.POWERFUL))) {
        add(
            "The only login, %s, steps around row-level security: a mistake in a statement can reach"
                    .formatted(role)
                + " every tenant.",
            "fence init creates restricted logins; or let a login without SUPERUSER and BYPASSRLS own"
                + " the schema.");
      }
      if (service.equals(isHardened ? RUNTIME : OWNER)) {
        sessions(connection, role, row.get(DoctorSql.NAME));
        connectionLimit(role, row.get(DoctorSql.LIMIT));
      }
    }
  }

  private void restrictions(Connection connection, String service, String role)
      throws SQLException {
    ServiceRole wanted = ServiceRole.valueOf(service.toUpperCase(Locale.ROOT));
    Map<RoleReport.Kind, List<String>> differences =
        RoleInspection.of(wanted, connection, role).findings().stream()
            .collect(
                Collectors.groupingBy(
                    RoleReport.Finding::kind,
                    Collectors.mapping(RoleReport.Finding::detail, Collectors.toList())));
    if (differences.containsKey(RoleReport.Kind.MEMBER_OF_POWERFUL_ROLE)) {
      // All else follows from that.
      differences.keySet().retainAll(Set.of(RoleReport.Kind.MEMBER_OF_POWERFUL_ROLE));
    }
    differences.forEach(
        (kind, details) -> {
          String detail = String.join(", ", details);
          switch (kind) {
            case POWERFUL ->
                add(
                    "The login %s can see every tenant or change roles: %s."
                        .formatted(role, detail),
                    "ALTER ROLE %s NOSUPERUSER NOBYPASSRLS NOCREATEROLE NOCREATEDB;"
                        .formatted(role));
            case MEMBER_OF_POWERFUL_ROLE ->
                add(
                    "The login %s is a member of %s.".formatted(role, detail),
                    "REVOKE %s FROM %s;".formatted(detail, role));
            case OWNER, CREATES_OBJECTS ->
                add(
                    "The login %s owns or can create objects of the schema: %s."
                        .formatted(role, detail),
                    "Give them to the owner with ALTER ... OWNER TO, then run fence migrate.");
            case LACKS_GRANT ->
                add(
                    "The login %s lacks what the %s needs: %s.".formatted(role, service, detail),
                    "Run fence migrate, which grants the logins anew.");
            case EXCESS_GRANT ->
                add(
                    "The login %s may do what the %s does not need: %s."
                        .formatted(role, service, detail),
                    "Run fence migrate, which grants the logins anew.");
          }
        });
  }

  private void sessions(Connection connection, String role, String database) throws SQLException {
    String sessions = role + " IN DATABASE " + database;
    Map<String, String> settings =
        new RoundTrip()
                .add(DoctorSql.SETTINGS, new Binds().set("role", role))
                .send(connection, null)
                .get(0)
                .stream()
                .collect(
                    Collectors.toMap(
                        row -> row.get(DoctorSql.NAME), row -> row.get(DoctorSql.SETTING)));
    for (SessionProblem problem : SessionInspection.problems(settings)) {
      switch (problem) {
        case NO_LOCK_TIMEOUT ->
            set(sessions, "lock_timeout", "2s", "wait for a lock without an end");
        case NO_STATEMENT_TIMEOUT ->
            set(sessions, "statement_timeout", "10s", "run a statement without an end");
        case NO_IDLE_IN_TRANSACTION_TIMEOUT ->
            set(
                sessions,
                "idle_in_transaction_session_timeout",
                "30s",
                "keep an idle transaction open without an end");
        case LOCK_TIMEOUT_NOT_BELOW_STATEMENT_TIMEOUT ->
            set(sessions, "lock_timeout", "2s", "wait for a lock longer than for a statement");
        case COMMITS_ARE_NOT_DURABLE ->
            set(sessions, "synchronous_commit", "on", "lose a commit in a crash of the server");
      }
    }
    if (!"read committed".equals(settings.get("default_transaction_isolation"))) {
      set(sessions, "default_transaction_isolation", "read committed", "not use the fence");
    }
    if ("on".equals(settings.get("default_transaction_read_only"))) {
      set(sessions, "default_transaction_read_only", "off", "not write");
    }
  }

  private void set(String sessions, String setting, String value, String danger) {
    add(
        "Sessions of %s can %s: %s."
            .formatted(sessions.replace(" IN DATABASE ", " in "), danger, setting),
        "ALTER ROLE %s SET %s = '%s'; then restart its processes."
            .formatted(sessions, setting, value));
  }

  private void connectionLimit(String role, int limit) {
    if (limit >= 0 && limit < CONNECTIONS_OF_A_WORKER) {
      add(
          "The login %s may open %d connections; a worker needs %d and one more for each attempt."
              .formatted(role, limit, CONNECTIONS_OF_A_WORKER - 1),
          "ALTER ROLE %s CONNECTION LIMIT -1;".formatted(role));
    }
  }

  private void epoch(Connection connection) throws SQLException {
    for (Row row : RoundTrip.query(connection, DoctorSql.OLD_WORKERS)) {
      add(
          "The worker %s was started before the last change of the epoch and can do nothing."
              .formatted(row.get(DoctorSql.NAME)),
          "Restart it.");
    }
    if (!RoundTrip.query(connection, DoctorSql.OLD_WORK).isEmpty()) {
      add(
          "Work that was accepted before the last change of the epoch waits.",
          "fence epoch release --restored when the database was restored from a backup, otherwise"
              + " fence epoch release --not-restored.");
    }
  }
}

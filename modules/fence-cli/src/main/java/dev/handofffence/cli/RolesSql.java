package dev.handofffence.cli;

import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.table;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.postgresql.PGConnection;

/** Creates the logins of a store and says what their sessions begin with. */
final class RolesSql {

  /** As the doctor wants them. */
  private static final Map<String, String> SETTINGS =
      Map.of(
          "lock_timeout", "2s",
          "statement_timeout", "10s",
          "idle_in_transaction_session_timeout", "30s",
          "synchronous_commit", "on");

  private final Connection connection;
  private final DSLContext db;

  RolesSql(Connection connection) {
    this.connection = connection;
    this.db = DSL.using(connection, SQLDialect.POSTGRES);
  }

  /** Returns the role that owns the schema; empty when there is none yet. */
  static Optional<String> schemaOwner(DataSource login) throws SQLException {
    try (Connection connection = login.getConnection()) {
      return DSL.using(connection, SQLDialect.POSTGRES)
          .select(field("pg_get_userbyid(nspowner)", String.class))
          .from(table("pg_catalog.pg_namespace"))
          .where(field("nspname", String.class).eq("durable"))
          .fetchOptionalInto(String.class);
    }
  }

  static boolean mayActAs(DataSource login, String role) throws SQLException {
    try (Connection connection = login.getConnection()) {
      return DSL.using(connection, SQLDialect.POSTGRES)
          .select(field("pg_has_role({0}, 'MEMBER')", Boolean.class, inline(role)))
          .fetchSingle()
          .value1();
    }
  }

  /**
   * Whether the services have logins of their own: then others than the owner may use the schema.
   */
  static boolean hasRestrictedLogins(DataSource login) throws SQLException {
    try (Connection connection = login.getConnection()) {
      return DSL.using(connection, SQLDialect.POSTGRES)
          .fetchExists(
              DSL.selectOne()
                  .from(table("pg_catalog.pg_namespace n, aclexplode(n.nspacl) g"))
                  .where(field("n.nspname", String.class).eq("durable"))
                  .and("g.grantee <> n.nspowner"));
    }
  }

  /** Whether another role is the operator: the only service that may take exclusive locks. */
  boolean hasOtherOperatorThan(String role) {
    return db.fetchExists(
        DSL.selectOne()
            .from(table("pg_catalog.pg_proc p, aclexplode(p.proacl) g"))
            .where("p.pronamespace = to_regnamespace('durable') and p.proname = 'lock_exclusively'")
            .and("g.grantee <> p.proowner")
            .and(field("pg_get_userbyid(g.grantee)", String.class).ne(role)));
  }

  boolean exists(String role) {
    return db.fetchExists(
        DSL.selectOne()
            .from(table("pg_catalog.pg_roles"))
            .where(field("rolname", String.class).eq(role)));
  }

  /**
   * Creates a role that cannot log in, and lets this session act as it and own a schema with it.
   */
  void createOwner(String role) {
    if (!exists(role)) {
      db.execute("create role {0} nologin", name(role));
    }
    if (!isSuperuser()) {
      db.execute("grant {0} to current_user", name(role));
    }
    db.execute("grant create on database {0} to {1}", name(database()), name(role));
  }

  /** Creates a login. The server and its log see a digest of the password. */
  void createLogin(String role, String password) throws SQLException {
    db.execute("create role {0} login", name(role));
    connection
        .unwrap(PGConnection.class)
        .alterUserPassword(role, password.toCharArray(), "scram-sha-256");
  }

  /** Bounds the locks of a role's sessions in this database. */
  void boundSessions(String role) {
    SETTINGS.forEach(
        (setting, value) ->
            db.execute(
                "alter role {0} in database {1} set {2} = {3}",
                name(role), name(database()), name(setting), inline(value)));
  }

  String currentUser() {
    return db.select(DSL.currentUser()).fetchSingle().value1();
  }

  private String database() {
    return db.select(field("current_database()", String.class)).fetchSingle().value1();
  }

  private boolean isSuperuser() {
    return "on"
        .equals(
            db.select(field("current_setting('is_superuser')", String.class))
                .fetchSingle()
                .value1());
  }
}

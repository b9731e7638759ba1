package dev.handofffence.test;

import static org.jooq.impl.DSL.name;

import dev.handofffence.postgres.MissingObject;
import java.util.List;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.exception.DataAccessException;
import org.jooq.impl.DSL;
import org.postgresql.util.PasswordUtil;

/** Creates and prepares the roles and databases for tests, and drops the databases. */
final class ServerSql {

  private static final String DUPLICATE_OBJECT = "42710";
  private static final String UNIQUE_VIOLATION = "23505";

  private ServerSql() {}

  /**
   * Creates login roles, skipping those that exist. Roles belong to the whole server, so another
   * test JVM may have created them or be creating them now.
   */
  static void createRoles(DataSource superuser, List<String> roles, String password) {
    DSLContext dsl = dsl(superuser);
    // Send only a hash of the password, because both jOOQ and the server can log the statement.
    String hash = PasswordUtil.encodeScramSha256(password.toCharArray());
    for (String role : roles) {
      try {
        dsl.execute("create role {0} login password {1}", name(role), DSL.inline(hash));
      } catch (DataAccessException e) {
        if (!List.of(DUPLICATE_OBJECT, UNIQUE_VIOLATION).contains(e.sqlState())) {
          throw e;
        }
      }
    }
  }

  /**
   * Creates a stand-in for a role or database that the application's migrations name, but that the
   * test server lacks. The role {@code owner}, which runs the migrations, becomes a member of a new
   * role, so that a migration can switch to that role or make it the owner of a table.
   *
   * @param template connects as a superuser to the template of the databases to migrate
   */
  static void createStandIn(DataSource template, MissingObject missing, String owner) {
    dsl(template)
        .execute(
            missing.isRole()
                ? "create role {0} role {1}; grant create on schema public to {0}"
                : "create database {0} template template0 owner {1}",
            DSL.unquotedName(missing.identifier()),
            name(owner));
  }

  static void createDatabase(DataSource superuser, String database, String template, String owner) {
    dsl(superuser)
        .execute(
            "create database {0} template {1} owner {2}",
            name(database), name(template), name(owner));
  }

  /**
   * Gives a role the three timeouts that a handoff needs, in one database only. The first two are
   * the library's defaults. The idle timeout is close to PostgreSQL's maximum, because it would end
   * a session whose test is paused at a breakpoint.
   */
  static void setTimeouts(DataSource superuser, String database, String role) {
    dsl(superuser)
        .execute(
            """
            alter role {0} in database {1} set lock_timeout = '10s';
            alter role {0} in database {1} set statement_timeout = '30s';
            alter role {0} in database {1} set idle_in_transaction_session_timeout = '24d'
            """,
            name(role), name(database));
  }

  /** Lets a role use whatever the owner creates in this database from now on. */
  static void grantFutureObjects(DataSource database, String owner, String role) {
    dsl(database)
        .execute(
            """
            alter default privileges for role {0} grant usage on schemas to {1};
            alter default privileges for role {0} grant all on tables to {1};
            alter default privileges for role {0} grant all on sequences to {1}
            """,
            name(owner), name(role));
  }

  static void grantMembership(DataSource superuser, String role, String member) {
    dsl(superuser).execute("grant {0} to {1}", name(role), name(member));
  }

  static void dropDatabase(DataSource superuser, String database) {
    dsl(superuser).execute("drop database if exists {0} with (force)", name(database));
  }

  static void grantCreateTable(DataSource database, String role) {
    dsl(database).execute("grant create on schema public to {0}", name(role));
  }

  static void grantCreateSchema(DataSource owner, String database, String role) {
    dsl(owner).execute("grant create on database {0} to {1}", name(database), name(role));
  }

  /**
   * Makes row-level security apply to the owner of the application's tables, whom PostgreSQL
   * normally exempts. Only the policies for {@code PUBLIC} remain. Those for named roles are
   * dropped, because they would apply to that owner too, as a member of every {@linkplain
   * #createStandIn stand-in}. For example, a policy that shows all rows to an administrator's role
   * would then show them to the test.
   *
   * @param template connects as a superuser to a database that the test kit has created
   */
  static void enforcePolicies(DataSource template) {
    DSLContext dsl = dsl(template);
    dsl.fetch(
            """
            select format('alter table %s force row level security', oid::regclass)
            from pg_class where relrowsecurity and relnamespace <> 'durable'::regnamespace
            union all
            select format('drop policy %I on %I.%I', policyname, schemaname, tablename)
            from pg_policies where roles <> '{public}' and schemaname <> 'durable'
            """)
        .getValues(0, String.class)
        .forEach(dsl::execute);
  }

  private static DSLContext dsl(DataSource source) {
    return DSL.using(source, SQLDialect.POSTGRES);
  }
}

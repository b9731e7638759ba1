package dev.handofffence.testing;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;

/**
 * The migrations of an imaginary next release, in order. There is one for each kind of change that
 * "Rules for migration authors" in docs/internals/migrations.md allows. None of them grants a
 * privilege.
 */
public enum NextSchema {
  NULLABLE_COLUMNS(locked(forEachTable("ALTER TABLE %s ADD next_note text"))),

  COLUMNS_WITH_A_DEFAULT(
      locked(forEachTable("ALTER TABLE %s ADD next_level integer NOT NULL DEFAULT 7"))),

  VIEW_COLUMNS(
      locked(
          """
          FOR item IN SELECT oid, reloptions FROM pg_class
                      WHERE relnamespace = 'durable'::regnamespace AND relkind = 'v' AND relname !~ '^service_' LOOP
              EXECUTE format('CREATE OR REPLACE VIEW %s %s AS SELECT v.*, 1 AS next_flag FROM (%s) v',
                             item.oid::regclass, 'WITH (' || array_to_string(item.reloptions, ', ') || ')',
                             rtrim(pg_get_viewdef(item.oid), ';'));
          END LOOP;
          """)),

  CONSTRAINTS(
      locked(
          forEachTable(
              "ALTER TABLE %s ADD CONSTRAINT next_check CHECK (next_level > 0) NOT VALID"))),

  BACKFILL_AND_VALIDATION(
      """
      UPDATE durable.worker SET next_note = 'filled';
      ALTER TABLE durable.work VALIDATE CONSTRAINT next_check
      """),

  INDEX(
      "CREATE INDEX CONCURRENTLY work_next_idx ON durable.work (scope_key, next_note) WHERE next_note IS NOT NULL"),

  ENUM_VALUES(
      locked(
          """
          FOR item IN SELECT oid FROM pg_type WHERE typnamespace = 'durable'::regnamespace AND typtype = 'e' LOOP
              EXECUTE format('ALTER TYPE %s ADD VALUE %L', item.oid::regtype, 'next_value');
          END LOOP;
          """)),

  TABLES(
      locked(
          """
          CREATE TABLE durable.next_setting (name text PRIMARY KEY);
          CREATE TABLE durable.next_reminder (scope_key bigint, work_id uuid, PRIMARY KEY (scope_key, work_id));
          ALTER TYPE durable.scoped_table ADD VALUE 'next_reminder';
          ALTER TABLE durable.next_reminder ENABLE ROW LEVEL SECURITY;
          CREATE POLICY scope_isolation ON durable.next_reminder
              USING (scope_key = ANY (nullif(current_setting('durable.scopes', true), '')::bigint[]));
          PERFORM durable.configure_citus();
          """)),

  /** Gives every new job a row in a table that this release does not know. */
  FUNCTION_AND_TRIGGER(
      locked(
          """
          CREATE FUNCTION durable.next_remind() RETURNS trigger
              LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
              AS 'BEGIN INSERT INTO durable.next_reminder VALUES (NEW.scope_key, NEW.work_id) ON CONFLICT DO NOTHING; RETURN NULL; END';
          REVOKE ALL ON FUNCTION durable.next_remind() FROM PUBLIC;
          CREATE TRIGGER next_remind_trg AFTER INSERT ON durable.work FOR EACH ROW EXECUTE FUNCTION durable.next_remind();
          """)),

  SCHEMA_VERSION(locked("UPDATE durable.store SET schema_version = schema_version + 1;")),

  /** Adds a view of the visible scopes and a view of all scopes. */
  VIEWS(
      locked(
          """
          CREATE VIEW durable.next_visible WITH (security_invoker = true) AS SELECT work_id FROM durable.next_reminder;
          CREATE VIEW durable.next_due AS SELECT scope_key, work_id FROM durable.next_reminder;
          """)),

  REPLACED_FUNCTIONS(
      locked(
          """
          FOR item IN SELECT oid FROM pg_proc WHERE pronamespace = 'durable'::regnamespace AND prokind = 'f' LOOP
              EXECUTE pg_get_functiondef(item.oid);
          END LOOP;
          """)),

  /** Lists new privileges for an existing service and for a new one. */
  PRIVILEGES(
      locked(
          """
          EXECUTE format('CREATE OR REPLACE VIEW durable.service_role WITH (security_invoker = true) AS '
                         'SELECT v.*, true AS next_service FROM (%s) v', rtrim(pg_get_viewdef('durable.service_role'), ';'));
          EXECUTE format($view$
              CREATE OR REPLACE VIEW durable.service_grant WITH (security_invoker = true) AS %s
              UNION ALL VALUES ('dispatcher', 'SELECT', NULL::text[], 'next_due'),
                               ('next_service', 'DELETE', NULL, 'next_setting'),
                               ('next_service', 'SELECT', '{next_service}', 'service_role')
              $view$, rtrim(pg_get_viewdef('durable.service_grant'), ';'));
          """)),

  /** Drops a table that only the test kit uses directly. */
  REMOVAL(
      locked(
          """
          CREATE OR REPLACE FUNCTION durable.simulated_since(instant timestamptz) RETURNS interval
              LANGUAGE sql STABLE RETURN interval '0';
          DROP TABLE durable.clock_advance;
          """));

  private final String script;

  NextSchema(String script) {
    this.script = script;
  }

  /** Applies all migrations as the owner or a superuser. */
  public static void applyAll(DataSource database) {
    for (NextSchema migration : values()) {
      migration.apply(database);
    }
  }

  /** Applies this migration as the owner or a superuser, and adds it to Flyway's history. */
  public void apply(DataSource database) {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(script);
      statement.execute(
          """
          INSERT INTO durable.durable_schema_history
              (installed_rank, version, description, type, script, checksum, installed_by, execution_time, success)
          SELECT max(installed_rank) + 1, max(installed_rank) + 900, '%1$s', 'SQL', '%1$s.sql', 0, user, 0, true
          FROM durable.durable_schema_history
          """
              .formatted(name()));
    } catch (SQLException e) {
      throw new IllegalStateException("The migration " + this + " failed", e);
    }
  }

  /** Wraps PL/pgSQL statements so that the owner runs them with every table and view locked. */
  private static String locked(String statements) {
    return """
    DO $$
    DECLARE
        item record;
    BEGIN
        PERFORM set_config('role', pg_get_userbyid(nspowner), true) FROM pg_namespace WHERE nspname = 'durable';
        PERFORM durable.begin_migration(ARRAY(
            SELECT oid::regclass FROM pg_class WHERE relnamespace = 'durable'::regnamespace AND relkind IN ('r', 'v')));
        SET LOCAL citus.enable_ddl_propagation = off;
        %s
    END $$
    """
        .formatted(statements);
  }

  private static String forEachTable(String command) {
    return """
    FOR item IN SELECT oid FROM pg_class
                WHERE relnamespace = 'durable'::regnamespace AND relkind = 'r'
                  AND relname NOT IN ('durable_schema_history', 'citus_anchor') LOOP
        EXECUTE format('%s', item.oid::regclass);
    END LOOP;
    """
        .formatted(command);
  }
}

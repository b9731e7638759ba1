package dev.handofffence.internal.jdbc;

import static dev.handofffence.internal.sql.Columns.named;
import static dev.handofffence.internal.validation.Arguments.invalid;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.resultQuery;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jooq.DSLContext;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.conf.MappedSchema;
import org.jooq.conf.RenderMapping;
import org.jooq.conf.Settings;
import org.jooq.conf.SettingsTools;
import org.jooq.impl.SQLDataType;

/**
 * Puts a tenant's schema in the place of a template schema, for one callback. Generated tables name
 * their schema, so they need a render mapping, while plain SQL needs the search path.
 */
public record TenantSchemaSql(String template, Function<String, String> schemaOfScope) {

  /** PostgreSQL truncates longer names, so two tenants could get the same schema. */
  private static final int MAX_NAME_BYTES = 63;

  private static final Pattern UNQUOTED_NAME = Pattern.compile("[A-Za-z_][A-Za-z0-9_$]*");

  private static final Param<String> TEMPLATE = param("template", SQLDataType.VARCHAR);
  private static final Param<String> TENANT = param("tenant", SQLDataType.VARCHAR);

  /** Returns no row for a missing or forbidden schema, which a search path would silently skip. */
  private static final Statement SET_SEARCH_PATH =
      Statement.ofRows(
          resultQuery(
                  """
      select pg_catalog.set_config('search_path', (
          select pg_catalog.string_agg(pg_catalog.quote_ident(entry), ', ' order by place)
          from pg_catalog.unnest(nspname || pg_catalog.array_remove(pg_catalog.current_schemas(false), {0}::name))
            with ordinality as path (entry, place)), true)
      from pg_catalog.pg_namespace
      where nspname = {1}::name and pg_catalog.has_schema_privilege(oid, 'USAGE')
      """,
                  TEMPLATE, TENANT)
              .coerce(named("search_path", SQLDataType.VARCHAR)));

  private static final Field<String> CURRENT_SCHEMA = named("first_schema", SQLDataType.VARCHAR);
  private static final Field<String> TEMPLATE_TABLE = named("template_table", SQLDataType.VARCHAR);
  private static final Field<Boolean> HAS_OPERATORS = named("has_operators", SQLDataType.BOOLEAN);

  /**
   * Finds signs that a callback did not see the tenant's data. Every use of a table leaves a lock
   * on it. A table that the tenant lacks is shared, and may be used.
   */
  private static final Statement INSPECT =
      Statement.ofRows(
          resultQuery(
                  """
      select pg_catalog.current_schema()::text,
        (select pg_catalog.min(used.relname::text)
         from pg_catalog.pg_class used
         where used.oid = any (array(select relation from pg_catalog.pg_locks where pid = pg_catalog.pg_backend_pid()))
           and used.relnamespace = template.oid and used.relkind in ('r', 'p', 'v', 'm', 'f')
           and pg_catalog.to_regclass(pg_catalog.format('%I.%I', tenant.nspname, used.relname)) is not null),
        exists (select from pg_catalog.pg_operator where oprnamespace = template.oid)
      from pg_catalog.pg_namespace tenant
        left join pg_catalog.pg_namespace template on template.nspname = {0}::name and template.oid <> tenant.oid
      where tenant.nspname = {1}::name
      """,
                  TEMPLATE, TENANT)
              .coerce(CURRENT_SCHEMA, TEMPLATE_TABLE, HAS_OPERATORS));

  /** The fence restores the search path before the commit, so deferred triggers must run now. */
  private static final Script RUN_TRIGGERS_AND_INSPECT =
      Script.of(Statement.ofText("SET CONSTRAINTS ALL IMMEDIATE"), INSPECT);

  /** An authorization or a completion callback. Returns whether its writes are to be kept. */
  @FunctionalInterface
  public interface Callback<X extends Exception> {
    boolean run(DSLContext tx) throws X;
  }

  /** Runs a callback in the schema of a scope, and throws if its result cannot be trusted. */
  public <X extends Exception> boolean run(DSLContext tx, String scope, Callback<X> callback)
      throws X {
    String schema = schemaOfScope.apply(scope);
    if (schema == null
        || schema.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES
        || !tx.connectionResult(connection -> setSearchPath(connection, schema))) {
      throw invalid(
          "the tenant schema of the job's scope does not exist, or the runtime role lacks USAGE on it");
    }
    if (!rendersExactly(tx, schema)) {
      throw invalid(
          "the jOOQ settings would change the name of the tenant schema; use the default renderQuotedNames and renderNameCase");
    }
    boolean keepsWrites =
        callback.run(tx.configuration().derive(mapTo(schema, tx.settings())).dsl());
    Script script = keepsWrites ? RUN_TRIGGERS_AND_INSPECT : Script.of(INSPECT);
    verify(
        schema,
        tx.connectionResult(c -> RoundTrip.execute(c, script, bind(schema)).of(INSPECT).single()));
    return keepsWrites;
  }

  private void verify(String schema, Row found) {
    if (!schema.equals(found.get(CURRENT_SCHEMA))) {
      throw invalid(
          "a callback with a tenant schema must not change the search_path or end its transaction");
    } else if (found.get(TEMPLATE_TABLE) != null) {
      throw invalid(
          "the callback used %s.%s instead of the tenant's table; run its queries with the tx that it receives"
              .formatted(template, found.get(TEMPLATE_TABLE)));
    } else if (found.get(HAS_OPERATORS)) {
      // Without its operators, PostgreSQL silently compares citext as case-sensitive text.
      throw invalid(
          "the template schema %s has operators, which a tenant's search_path would hide; move their extension to another schema on the search_path"
              .formatted(template));
    }
  }

  private Binds bind(String schema) {
    return new Binds().set(TEMPLATE, template).set(TENANT, schema);
  }

  /** A name that loses its quotes or its case could select the schema of another tenant. */
  private static boolean rendersExactly(DSLContext tx, String schema) {
    if (Boolean.FALSE.equals(tx.settings().isRenderSchema())) {
      return true;
    }
    String rendered = tx.render(name(schema));
    return UNQUOTED_NAME.matcher(rendered).matches()
        ? rendered.toLowerCase(Locale.ROOT).equals(schema)
        : rendered.equals('"' + schema.replace("\"", "\"\"") + '"');
  }

  private boolean setSearchPath(Connection connection, String schema) throws SQLException {
    return !RoundTrip.query(connection, SET_SEARCH_PATH, bind(schema)).isEmpty();
  }

  /** Keeps the application's other mappings, including those of the template's tables. */
  private Settings mapTo(String schema, Settings application) {
    RenderMapping existing =
        Objects.requireNonNullElseGet(application.getRenderMapping(), RenderMapping::new);
    if (!existing.getCatalogs().isEmpty()) {
      throw invalid("tenantSchema cannot be combined with a mapped catalog; map schemas instead");
    }
    MappedSchema tenant = new MappedSchema().withInput(template).withOutput(schema);
    existing.getSchemata().stream()
        .filter(this::mapsTemplate)
        .forEach(mapping -> tenant.withTables(mapping.getTables()));
    List<MappedSchema> schemas =
        Stream.concat(Stream.of(tenant), existing.getSchemata().stream()).toList();
    // Without a default schema, other schemas' tables stay qualified, whatever the search path is.
    return SettingsTools.clone(application)
        .withRenderMapping(
            new RenderMapping()
                .withDefaultCatalog(existing.getDefaultCatalog())
                .withSchemata(schemas));
  }

  private boolean mapsTemplate(MappedSchema mapping) {
    return template.equals(mapping.getInput())
        || (mapping.getInputExpression() != null
            && mapping.getInputExpression().matcher(template).matches());
  }
}

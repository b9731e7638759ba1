package dev.handofffence;

import static dev.handofffence.internal.validation.Arguments.invalid;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jooq.DSLContext;
import org.jooq.conf.MappedSchema;
import org.jooq.conf.RenderMapping;
import org.jooq.conf.Settings;
import org.jooq.conf.SettingsTools;

/**
 * Puts a tenant's schema in the place of a template schema, for one callback. Generated tables name
 * their schema, so they need a render mapping, while plain SQL needs the search path.
 */
record TenantSchemaSql(String template, Function<String, String> schemaOfScope) {

  /** PostgreSQL truncates longer names, so two tenants could get the same schema. */
  private static final int MAX_NAME_BYTES = 63;

  /** Returns no row for a missing or forbidden schema, which a search path would silently skip. */
  private static final String SET_SEARCH_PATH =
      """
      select pg_catalog.set_config('search_path', (
          select pg_catalog.string_agg(pg_catalog.quote_ident(entry), ', ' order by place)
          from pg_catalog.unnest(nspname || pg_catalog.array_remove(pg_catalog.current_schemas(false), ?::name))
            with ordinality as path (entry, place)), true)
      from pg_catalog.pg_namespace
      where nspname = ?::name and pg_catalog.has_schema_privilege(oid, 'USAGE')
      """;

  /** Changes the transaction's search path, and returns a context that maps the template. */
  DSLContext select(DSLContext tx, String scope) {
    String schema = schemaOfScope.apply(scope);
    if (schema == null
        || schema.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES
        || !tx.connectionResult(connection -> setSearchPath(connection, schema))) {
      throw invalid(
          "the tenant schema of the job's scope does not exist, or the runtime role lacks USAGE on it");
    }
    return tx.configuration().derive(mapTo(schema, tx.settings())).dsl();
  }

  private boolean setSearchPath(Connection connection, String schema) throws SQLException {
    try (var statement = connection.prepareStatement(SET_SEARCH_PATH)) {
      statement.setString(1, template);
      statement.setString(2, schema);
      try (var rows = statement.executeQuery()) {
        return rows.next();
      }
    }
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

package dev.handofffence.cli;

import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * Provides connections that act as the schema owner. The owner role usually cannot log in, so each
 * connection logs in as the CLI's user and then switches roles.
 */
final class SchemaOwner {

  private SchemaOwner() {}

  static DataSource of(ConnectionOptions database) throws SQLException {
    Optional<String> owner = RolesSql.schemaOwner(database.dataSource());
    if (owner.isPresent() && !RolesSql.mayActAs(database.dataSource(), owner.get())) {
      throw new IllegalStateException(
          "This command requires the schema owner. Log in as %s, a member of it, or a superuser."
              .formatted(owner.get()));
    }
    return owner.map(database::actingAs).orElseGet(database::dataSource);
  }
}

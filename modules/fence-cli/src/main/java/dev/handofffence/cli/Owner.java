package dev.handofffence.cli;

import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;

/** Acts as the role that owns the schema, which often cannot log in. */
final class Owner {

  private Owner() {}

  static DataSource of(ConnectionOptions login) throws SQLException {
    Optional<String> owner = RolesSql.schemaOwner(login.dataSource());
    if (owner.isPresent() && !RolesSql.mayActAs(login.dataSource(), owner.get())) {
      throw new IllegalStateException(
          "Only the owner of the schema may do that. Log in as %s, as one of its members, or as a superuser."
              .formatted(owner.get()));
    }
    return owner.map(login::actingAs).orElseGet(login::dataSource);
  }
}

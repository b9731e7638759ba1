package dev.handofffence.internal.admin;

import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Statement;
import javax.sql.DataSource;
import org.jooq.impl.DSL;

/** Configures a store whose database gained or lost Citus after the last migration. */
final class CitusSql {

  private static final String OPERATION = "Configuring the store for Citus";

  private static final Statement CONFIGURE =
      Statement.ofRows(DSL.select(DSL.field("durable.configure_citus()::text", String.class)));

  private CitusSql() {}

  static void configure(DataSource owner) {
    OwnerConnection.runScript(
        owner, OPERATION, connection -> RoundTrip.query(connection, CONFIGURE));
  }
}

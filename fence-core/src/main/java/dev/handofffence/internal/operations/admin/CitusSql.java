package dev.handofffence.internal.operations.admin;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.generated.routines.ConfigureCitus;
import dev.handofffence.internal.jdbc.DataNodeSql;
import dev.handofffence.internal.sql.FunctionCall;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Statement;
import javax.sql.DataSource;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;

/**
 * Adapts the store to the presence or absence of the Citus extension. This runs on every
 * deployment, because the extension may have been installed or removed since the last migration.
 */
final class CitusSql {

  private static final String OPERATION = "Configuring the store for Citus";

  private static final Statement CONFIGURE =
      Statement.ofRows(
          DSL.select(new FunctionCall(new ConfigureCitus()).build().cast(SQLDataType.CLOB)));

  private CitusSql() {}

  /**
   * Throws if the server is a data node of a Citus cluster. The store exists only on the
   * coordinator, so on a data node it would seem to be missing or inaccessible.
   */
  static void rejectDataNode(DataSource owner) {
    if (OwnerConnection.with(owner, "Inspecting the server", DataNodeSql::isDataNode)) {
      throw new FenceException(Problem.CITUS_DATA_NODE, null);
    }
  }

  static void configure(DataSource owner) {
    OwnerConnection.with(owner, OPERATION, connection -> RoundTrip.query(connection, CONFIGURE));
  }
}

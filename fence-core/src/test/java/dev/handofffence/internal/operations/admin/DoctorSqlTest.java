package dev.handofffence.internal.operations.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.internal.sql.RoundTrip;
import java.sql.Connection;
import java.sql.SQLException;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class DoctorSqlTest {
  @AutoClose private final DurableDatabase database = DurableDatabase.create();

  /** Both queries see the same sessions, because a transaction reads that list only once. */
  @Test
  void owner_countsTheConnectionsOfOtherRoles() throws SQLException {
    try (Connection tx = database.superuser().getConnection()) {
      tx.setAutoCommit(false);
      long all = connections(tx);
      DSL.using(tx).execute("SET LOCAL ROLE " + DurableDatabase.OWNER);

      assertThat(connections(tx)).isEqualTo(all);
    }
  }

  private static long connections(Connection tx) throws SQLException {
    return RoundTrip.query(tx, DoctorSql.CONNECTIONS).single().get(DoctorSql.USED);
  }
}

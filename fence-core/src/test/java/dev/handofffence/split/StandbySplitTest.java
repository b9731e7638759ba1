package dev.handofffence.split;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresCluster;
import java.util.Map;
import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Splits a store by promoting a streaming standby while its primary keeps running. */
@Tag("nightly")
class StandbySplitTest {

  @AutoClose
  final PostgresCluster primary =
      PostgresCluster.startPrimary(Map.of("fsync", "off", "wal_keep_size", "64MB"));

  @AutoClose final PostgresCluster standby = primary.startStandby(Map.of());

  @Test
  void promotedStandby_takesOverItsScopes() {
    DataSource original = primary.dataSource("postgres", "postgres");
    DataSource copy = standby.dataSource("postgres", "postgres");
    WorkStore.of(original).deploy();

    SplitProcedure.verify(
        original,
        () -> {
          String position = query(original, "SELECT pg_current_wal_lsn()::text");
          String hasReplayed = "SELECT (pg_last_wal_replay_lsn() >= '" + position + "')::text";
          await().atMost(Tenants.TIMEOUT).until(() -> query(copy, hasReplayed).equals("true"));
          standby.promote();
          return copy;
        });

    assertThat(WorkOperator.of(copy).failovers().list()).hasSize(1);
  }

  private static String query(DataSource database, String sql) {
    return DSL.using(database, SQLDialect.POSTGRES).fetchSingle(sql).get(0, String.class);
  }
}

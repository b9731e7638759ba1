package dev.handofffence.internal.operations.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Encryption;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Keys;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.internal.operations.admin.EncryptionSql.Column;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.Envelope;
import dev.handofffence.operator.AuditInfo;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HexFormat;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that {@code encrypt} reads a large store in short statements, and misses no value. */
@Tag("slow")
class EncryptionSqlTest {
  @AutoClose private final Store store = new Store();
  private final Encryption keys = new Keys().original();
  private final WorkContract<String, String> contract =
      Store.testContract(ProviderSafety.IDEMPOTENT);

  @Test
  void pageWithoutAMatch_readsABoundedNumberOfRows() throws SQLException {
    WorkRows.of(store.database, contract).write(3_000);
    Binds start =
        new Binds()
            .set(EncryptionSql.HEADER, Envelope.header(1))
            .set(EncryptionSql.AFTER_SCOPE, Long.MIN_VALUE)
            .set(EncryptionSql.AFTER_ID, EncryptionSql.firstId(Column.DESCRIPTION));

    try (Connection tx = store.database.owner().getConnection()) {
      tx.setAutoCommit(false);
      RoundTrip.execute(
          tx, Script.of(EncryptionSql.BEGIN_SEARCH, EncryptionSql.page(Column.DESCRIPTION)), start);

      assertThat(
              (Long)
                  DSL.using(tx)
                      .fetchValue(
                          "SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_xact_user_tables WHERE relname = 'work'"))
          .isBetween(1_000L, 1_010L);
    }
  }

  /** Each job has three rows, so the limit of a page falls between the rows of one job. */
  @Test
  void valuesAroundAndBeyondTheEndOfAPage_areEncrypted() {
    store.database.executeWithoutTriggers(
        """
        INSERT INTO durable.label (scope_key, work_id, name, value, encrypted_value)
        SELECT 1, lpad((n / 3)::text, 32, '0')::uuid, n %% 3, 'anna',
               CASE WHEN n NOT IN (1004, 1005, 3500) THEN decode('%s', 'hex') END
        FROM generate_series(3, 3500) n
        """
            .formatted(HexFormat.of().formatHex(Envelope.header(keys.keyId()))));

    assertThat(store.workStore().encrypt(keys, AuditInfo.reason("test"))).isEqualTo(3);
    assertThat(store.workStore().encrypt(keys, AuditInfo.reason("test"))).isZero();
  }
}

package dev.handofffence.internal.dispatch;

import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jooq.Field;
import org.jooq.SelectFieldOrAsterisk;
import org.jooq.impl.SQLDataType;

/** How the trips of a worker begin: the epoch is locked, and the scopes are named. */
final class PreambleSql {

  private static final Field<String> SCOPES =
      SessionSettings.setLocally(StoreSql.SCOPES, param("scopes", SQLDataType.VARCHAR));

  /** How long {@link #ENTER_PATIENTLY} lets a statement wait for a lock, as PostgreSQL reads it. */
  static final String LOCK_TIMEOUT = "lock_timeout";

  /** For steps whose result is told to a caller. */
  static final Statement ENTER = enter(StoreSql.flushesCommit(true));

  /** For a renewal, which a crash may take back. */
  static final Statement ENTER_WITHOUT_FLUSH = enter(StoreSql.flushesCommit(false));

  /** For a step that waits for row locks. */
  static final Statement ENTER_PATIENTLY =
      enter(
          StoreSql.flushesCommit(true),
          SessionSettings.setLocally("lock_timeout", param(LOCK_TIMEOUT, SQLDataType.VARCHAR)));

  private PreambleSql() {}

  private static Statement enter(Field<?>... more) {
    List<SelectFieldOrAsterisk> first = new ArrayList<>();
    first.add(StoreSql.EPOCH_LOCK);
    first.add(SCOPES);
    first.addAll(StoreSql.plansByKeys());
    first.addAll(List.of(more));
    return Statement.of(select(first));
  }

  /** Binds the runtime's store, and names the scopes that the transaction may see. */
  static Binds binds(StoreIdentity store, long... scopeKeys) {
    return StoreSql.bind(new Binds(), store).set("scopes", distinct(scopeKeys));
  }

  /** The policies compare each row with each of them, so each is named once. */
  private static String distinct(long[] scopeKeys) {
    long[] sorted = scopeKeys.clone();
    Arrays.sort(sorted);
    StringBuilder text = new StringBuilder("{");
    for (int i = 0; i < sorted.length; i++) {
      if (i == 0 || sorted[i] != sorted[i - 1]) {
        text.append(i == 0 ? "" : ",").append(sorted[i]);
      }
    }
    return text.append('}').toString();
  }
}

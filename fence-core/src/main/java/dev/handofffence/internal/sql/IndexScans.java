package dev.handofffence.internal.sql;

import static dev.handofffence.internal.sql.SessionSettings.ownSetting;
import static dev.handofffence.internal.sql.SessionSettings.setLocally;
import static dev.handofffence.internal.sql.SessionSettings.setting;
import static org.jooq.impl.DSL.inline;

import java.util.List;
import org.jooq.Field;

/**
 * Disables sequential scans for the library's statements in an application's transaction. A plan
 * that is cached while a table is small would otherwise keep scanning the table as it grows.
 *
 * <p>Every table in such a statement needs an index condition, because the cost penalty of a
 * disabled scan would trigger JIT compilation.
 */
public final class IndexScans {

  private static final String SETTING = "enable_seqscan";
  private static final String SAVED = "durable.callers_seqscan";

  /** Takes effect with the next statement. */
  public static final List<Field<String>> FORCE =
      List.of(setLocally(SAVED, setting(SETTING)), setLocally(SETTING, inline("off")));

  /** Can be part of the last affected statement, which is planned before it is executed. */
  public static final Field<String> RESTORE = setLocally(SETTING, ownSetting(SAVED)).as("seqscan");

  /** Selects the index that provides the ORDER BY. Only for the library's own transactions. */
  public static final Field<String> NO_SORT = setLocally("enable_sort", inline("off"));

  private IndexScans() {}
}

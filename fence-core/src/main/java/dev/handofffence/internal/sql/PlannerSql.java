package dev.handofffence.internal.sql;

import static dev.handofffence.internal.sql.SessionSettings.customSetting;
import static dev.handofffence.internal.sql.SessionSettings.setLocally;
import static dev.handofffence.internal.sql.SessionSettings.setting;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.select;

import java.util.List;
import java.util.Map;
import org.jooq.Field;

/**
 * Transaction-local planner settings that make PostgreSQL use indexes. The server caches the plans
 * of prepared statements. Without these settings, a plan that was cached while a table was small
 * would keep scanning the whole table as it grows.
 *
 * <p>To apply a setting, add its {@code Field} constant to a SELECT list. The setting takes effect
 * with the next statement. In an application's transaction, the previous values must be saved and
 * restored.
 */
public final class PlannerSql {

  /** The prefix of the custom settings in which the application's planner settings are saved. */
  private static final String SAVED_PREFIX = "durable.callers_";

  private static final String SAVED_SEQSCAN = SAVED_PREFIX + "seqscan";

  private static final List<Map.Entry<String, String>> SETTINGS =
      List.of(
          Map.entry("plan_cache_mode", "force_generic_plan"),
          Map.entry("enable_seqscan", "off"),
          Map.entry("enable_bitmapscan", "off"),
          Map.entry("enable_hashjoin", "off"),
          Map.entry("enable_mergejoin", "off"),
          Map.entry("enable_material", "off"),
          Map.entry("enable_memoize", "off"),
          // A plan that cannot avoid a disabled scan type gets a very high estimated cost, which
          // would trigger parallel query and JIT compilation.
          Map.entry("max_parallel_workers_per_gather", "0"),
          Map.entry("jit", "off"));

  /** Forces index scans and nested loop joins until the transaction ends. */
  public static final List<Field<String>> USE_INDEXES =
      SETTINGS.stream().map(each -> setLocally(each.getKey(), inline(each.getValue()))).toList();

  /**
   * Saves the application's settings and then applies {@link #USE_INDEXES}. Do not execute it again
   * before {@link #RESTORE}, because that would overwrite the saved values.
   */
  public static final Statement OVERRIDE = override(SAVED_PREFIX);

  /** Undoes {@link #OVERRIDE}. */
  public static final Statement RESTORE = restore(SAVED_PREFIX);

  /**
   * A cheaper form of {@link #OVERRIDE} that saves and disables only {@code enable_seqscan}. Use it
   * only for statements that can read every table through an index. Other statements would get a
   * very high estimated cost, which triggers JIT compilation.
   */
  public static final List<Field<String>> DISABLE_SEQSCAN =
      List.of(
          setLocally(SAVED_SEQSCAN, setting("enable_seqscan")),
          setLocally("enable_seqscan", inline("off")));

  /**
   * Undoes {@link #DISABLE_SEQSCAN}. The statement that selects this field still avoids sequential
   * scans, because it is planned before it is executed.
   */
  public static final Field<String> RESET_SEQSCAN =
      setLocally("enable_seqscan", customSetting(SAVED_SEQSCAN));

  /** {@link #RESET_SEQSCAN} as a result column. */
  public static final Field<String> RESTORE_SEQSCAN = RESET_SEQSCAN.as("seqscan");

  /** Makes the planner prefer an index that matches the ORDER BY, until the transaction ends. */
  public static final Field<String> NO_SORT = setLocally("enable_sort", inline("off"));

  private PlannerSql() {}

  /**
   * Like {@link #OVERRIDE}, but saves the settings under another prefix, so that the caller's
   * statements can use {@link #OVERRIDE} themselves without overwriting them.
   */
  public static Statement override(String savedPrefix) {
    return Statement.of(select(copySettings("", savedPrefix)).select(USE_INDEXES));
  }

  /** Undoes {@link #override}. */
  public static Statement restore(String savedPrefix) {
    return Statement.of(select(copySettings(savedPrefix, "")));
  }

  /** Applies {@link #NO_SORT} to one query, and restores the previous value afterward. */
  public static Script withoutSort(Statement query) {
    String saved = SAVED_PREFIX + "enable_sort";
    return Script.of(
        Statement.of(select(setLocally(saved, setting("enable_sort")), NO_SORT)),
        query,
        Statement.of(select(setLocally("enable_sort", customSetting(saved)))));
  }

  private static List<Field<String>> copySettings(String fromPrefix, String toPrefix) {
    return SETTINGS.stream()
        .map(each -> setLocally(toPrefix + each.getKey(), setting(fromPrefix + each.getKey())))
        .toList();
  }
}

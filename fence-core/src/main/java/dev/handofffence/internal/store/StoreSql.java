package dev.handofffence.internal.store;

import static dev.handofffence.generated.Tables.STORE;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.name;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;
import static org.jooq.impl.DSL.when;

import dev.handofffence.generated.tables.records.StoreRecord;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.sql.Times;
import java.util.List;
import java.util.UUID;
import org.jooq.Condition;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;

/**
 * The beginning of every transaction of the library: the lock of the epoch, then the store's row in
 * a later statement, and the scopes that row-level security shows.
 */
public final class StoreSql {

  /** As {@code durable.epoch_lock_key()} returns it. */
  public static final long EPOCH_LOCK_KEY = 7521414230330205697L;

  /** Names the scopes that a transaction sees, as the text of an array of keys. */
  public static final String SCOPES = "durable.scopes";

  /** Locks the epoch, shared; the store may be read in the next statement. */
  public static final Field<?> EPOCH_LOCK = SessionSettings.lockShared(inline(EPOCH_LOCK_KEY));

  private static final String IDLE_TIMEOUT = "idle_in_transaction_session_timeout";

  /**
   * Ends the session of a worker that stands still for a minute while it holds the locks of a
   * notice: no other worker could go on with its Work. Until the end of the transaction, and only
   * where the host has set no limit of its own.
   */
  public static final Field<String> LIMIT_IDLE_TIME =
      when(
          SessionSettings.setting(IDLE_TIMEOUT).eq(inline("0")),
          SessionSettings.setLocally(IDLE_TIMEOUT, inline("60000")));

  /** Microseconds that an exclusive lock may be waited for. */
  public static final Param<Long> LOCK_TIMEOUT = param("lock_timeout_micros", SQLDataType.BIGINT);

  private static final Param<UUID> STORE_ID = param("store_id", SQLDataType.UUID);
  private static final Param<UUID> EPOCH = param("epoch", SQLDataType.UUID);

  /** Holds when {@link StoreCheck#problem} finds nothing. */
  public static final Condition IS_OURS =
      STORE
          .STORE_ID
          .eq(STORE_ID)
          .and(STORE.ACTIVE_EPOCH.eq(EPOCH))
          .and(STORE.SCHEMA_VERSION.ge(inline(StoreCheck.SCHEMA_VERSION)))
          .and(STORE.MIN_WRITER_VERSION.le(inline(StoreCheck.SCHEMA_VERSION)))
          .and(STORE.MIN_READER_VERSION.le(STORE.MIN_WRITER_VERSION))
          .and(STORE.MIN_WRITER_VERSION.le(STORE.SCHEMA_VERSION));

  /** The columns that every schema version has, so that a version mismatch can be reported. */
  private static final List<Field<?>> COLUMNS =
      List.of(
          STORE.STORE_ID,
          STORE.ACTIVE_EPOCH,
          STORE.SCHEMA_VERSION,
          STORE.MIN_READER_VERSION,
          STORE.MIN_WRITER_VERSION);

  /** Reads the store's row. */
  public static final Statement READ = Statement.ofRows(select(COLUMNS).from(STORE));

  private StoreSql() {}

  /**
   * Returns the number of the active epoch, which rows carry: null when the store or its epoch is
   * not the runtime's, so that nothing is found or written then.
   */
  public static Field<Integer> epochNo() {
    return field(select(STORE.EPOCH_NO).from(STORE).where(IS_OURS));
  }

  /** Binds what {@link #IS_OURS} and {@link #epochNo} need. */
  public static Binds bind(Binds binds, StoreIdentity store) {
    return binds.set(STORE_ID, store.storeId()).set(EPOCH, store.epoch());
  }

  /**
   * Locks the epoch or a scope, in slices, so that others go on meanwhile, for as long as {@link
   * #LOCK_TIMEOUT} says; what the lock guards is read by a later statement.
   */
  public static Statement lockExclusively(Field<Long> key) {
    return Statement.of(
        select(
            DSL.function(
                name("durable", "lock_exclusively"),
                SQLDataType.OTHER,
                key,
                Times.ofMicros(LOCK_TIMEOUT))));
  }

  /** Returns the store of the rows of {@link #READ}; null when there is none. */
  public static @Nullable StoreRecord store(Rows rows) {
    return rows.isEmpty() ? null : rows.get(0).into(new StoreRecord());
  }

  /**
   * Returns settings of the transaction that make plans by key, row by row: statistics of a queue
   * are always of another time, and plans are kept.
   */
  public static List<Field<String>> plansByKeys() {
    return List.of(
        set("plan_cache_mode", "force_generic_plan"),
        set("enable_seqscan", "off"),
        set("enable_bitmapscan", "off"),
        set("enable_hashjoin", "off"),
        set("enable_mergejoin", "off"),
        set("enable_material", "off"),
        set("enable_memoize", "off"),
        set("jit", "off"));
  }

  /** Returns a setting of the transaction that says whether its commit waits for the flush. */
  public static Field<String> flushesCommit(boolean value) {
    return set("synchronous_commit", value ? "on" : "off");
  }

  private static Field<String> set(String setting, String value) {
    return SessionSettings.setLocally(setting, inline(value));
  }

  /** Makes one scope visible to row-level security until the transaction ends. */
  public static Field<String> setScope(Field<Long> scopeKey) {
    return SessionSettings.setLocally(
        SCOPES, field("'{' || {0} || '}'", SQLDataType.VARCHAR, scopeKey));
  }
}

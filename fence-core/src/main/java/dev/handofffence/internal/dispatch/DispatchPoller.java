package dev.handofffence.internal.dispatch;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Where there is something to do, in every scope: read with the dispatcher's login, which sees
 * neither payloads nor names. For one thread.
 */
public final class DispatchPoller {

  private static final int MOST_LANES = 1_000;
  private static final Partition END =
      new Partition(Long.MAX_VALUE, Long.MAX_VALUE, Short.MAX_VALUE);

  private static final Script LOOK = Script.of(StoreSql.READ, PollSql.ENTER, PollSql.LOOK);
  private static final Script OVERDUE = Script.of(PollSql.ENTER, PollSql.OVERDUE);

  private final StoreIdentity store;
  private final ContractTable contracts;
  private final Predicate<ContractRow> isOurs;

  private final Set<Long> ours = new HashSet<>();
  private final Set<Long> others = new HashSet<>();

  /** Where the next look goes on: it goes backwards. */
  private Partition cursor = END;

  /**
   * Makes one that has not looked yet.
   *
   * @param contracts keeps what is read about contracts: {@link ContractTable#find} knows the
   *     contract of every lane that a look returns
   * @param isOurs whether this worker can run Work of a contract; asked once for each
   */
  public DispatchPoller(
      StoreIdentity store, ContractTable contracts, Predicate<ContractRow> isOurs) {
    this.store = store;
    this.contracts = contracts;
    this.isOurs = isOurs;
  }

  /**
   * Looks for lanes with Work for this worker, up to 1,000 at a time.
   *
   * @throws dev.handofffence.internal.jdbc.UnusableStoreException when store, schema or epoch are
   *     not ours
   */
  public PollResult poll(Connection dispatcher) throws SQLException {
    Rows lanes = lanes(dispatcher);
    while (learn(dispatcher, lanes)) {
      lanes = lanes(dispatcher);
    }
    boolean isComplete = lanes.size() < MOST_LANES;
    cursor = isComplete ? END : last(lanes);
    return found(lanes, isComplete);
  }

  private Rows lanes(Connection dispatcher) throws SQLException {
    Binds binds =
        StoreSql.bind(new Binds(), store)
            .set("after_contract", cursor.contractKey())
            .set("after_scope", cursor.scopeKey())
            .set("after_rank", (int) cursor.rank())
            .set("ours", ours.stream().mapToLong(Long::longValue).toArray())
            .set("most", MOST_LANES);
    List<Rows> answer = new RoundTrip().add(LOOK, binds).executePrepared(dispatcher);
    StoreCheck.require(StoreSql.store(answer.get(0)), store);
    return answer.get(1);
  }

  /** Whether one of the contracts, unknown until now, is ours: its lanes were jumped over. */
  private boolean learn(Connection dispatcher, Rows lanes) throws SQLException {
    Set<Long> unknown = new HashSet<>();
    for (Row lane : lanes) {
      long contract = lane.get(PollSql.CONTRACT_KEY);
      if (!ours.contains(contract) && !others.contains(contract)) {
        unknown.add(contract);
      }
    }
    if (unknown.isEmpty()) {
      return false;
    }
    contracts.read(dispatcher, unknown);
    boolean foundOurs = false;
    for (long key : unknown) {
      boolean isNewOurs = isOurs.test(Objects.requireNonNull(contracts.find(key)));
      (isNewOurs ? ours : others).add(key);
      foundOurs |= isNewOurs;
    }
    return foundOurs;
  }

  private static Partition last(Rows lanes) {
    Row last = lanes.get(lanes.size() - 1);
    return last.get(PollSql.IS_OURS)
        ? lane(last)
        : new Partition(last.get(PollSql.CONTRACT_KEY), Long.MIN_VALUE, (short) 0);
  }

  private static PollResult found(Rows rows, boolean isComplete) {
    List<Partition> due = new ArrayList<>();
    double next = Double.POSITIVE_INFINITY;
    for (Row row : rows) {
      double wait = row.get(PollSql.DUE_IN);
      if (row.get(PollSql.IS_OURS)) {
        if (wait <= 0) {
          due.add(lane(row));
        } else {
          next = Math.min(next, wait);
        }
      }
    }
    return new PollResult(due, duration(next), isComplete);
  }

  private static @Nullable Duration duration(double seconds) {
    return Double.isInfinite(seconds) ? null : Duration.ofNanos((long) (seconds * 1e9));
  }

  private static Partition lane(Row row) {
    return new Partition(
        row.get(PollSql.CONTRACT_KEY), row.get(PollSql.SCOPE_KEY), row.get(PollSql.RANK));
  }

  /**
   * Returns leases of the active epoch that have ended, and Work whose last moment has passed
   * before it was taken. Hand them to {@link LostLeases}.
   */
  public List<LostLease> overdue(Connection dispatcher, int limit) throws SQLException {
    Binds binds = StoreSql.bind(new Binds(), store).set("most", limit);
    return new RoundTrip()
        .add(OVERDUE, binds)
        .executePrepared(dispatcher)
        .get(0)
        .map(
            row ->
                new LostLease(
                    row.get(0, Long.class), row.get(1, UUID.class), row.get(2, Integer.class)));
  }
}

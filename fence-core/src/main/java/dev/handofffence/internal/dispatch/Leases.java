package dev.handofffence.internal.dispatch;

import static dev.handofffence.internal.sql.ColumnArrays.bytes;
import static dev.handofffence.internal.sql.ColumnArrays.ints;
import static dev.handofffence.internal.sql.ColumnArrays.longs;
import static dev.handofffence.internal.sql.ColumnArrays.texts;
import static dev.handofffence.internal.sql.ColumnArrays.uuids;

import dev.handofffence.generated.enums.PermitState;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Headers;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The leases of one worker: taken, renewed and ended with the runtime's login.
 *
 * <p>Each call is one round trip and one transaction, on a connection in autocommit mode. None
 * waits for a row lock but {@link #finishOne}. In another store or epoch nothing is found and
 * nothing is written; {@link DispatchPoller#poll} says so. Thread-safe.
 */
public final class Leases {

  private static final Script TAKE = Script.of(PreambleSql.ENTER, ClaimSql.CLAIM);
  private static final Script TAKE_AND_NAME =
      Script.of(PreambleSql.ENTER, ClaimSql.NAMES, ClaimSql.CLAIM);
  private static final Script RENEW =
      Script.of(PreambleSql.ENTER_WITHOUT_FLUSH, RenewSql.RENEW, RenewSql.READ);
  private static final Script SUCCEED = Script.of(PreambleSql.ENTER, SucceedSql.SUCCEED);
  private static final Script SETTLE = Script.of(PreambleSql.ENTER, SettleSql.REPORTED);
  private static final Script SUCCEED_AND_SETTLE =
      Script.of(PreambleSql.ENTER, SucceedSql.SUCCEED, SettleSql.REPORTED);
  private static final Script SETTLE_PATIENTLY =
      Script.of(PreambleSql.ENTER_PATIENTLY, StoreSql.READ, SettleSql.REPORTED_PATIENTLY);
  private static final Script KEEP = Script.of(PreambleSql.ENTER_PATIENTLY, LateSql.KEEP);

  private static final int MOST_NAMES = 100_000;

  private final StoreIdentity store;
  private final UUID owner;

  /** A scope keeps its name for ever, so each is read once, until there are too many. */
  private final Map<Long, String> names = new ConcurrentHashMap<>();

  /**
   * Makes the leases of a worker.
   *
   * @param owner the worker's id
   */
  public Leases(StoreIdentity store, UUID owner) {
    this.store = store;
    this.owner = owner;
  }

  /**
   * Claims Work and commits its permits, flushed.
   *
   * <p>Lanes give in the order in which they are named, until the places are used up. A lane that
   * gave nothing has run dry, is locked, or had only Work whose last moment has passed.
   *
   * @param places how many Works at most
   * @param mostOfALane how many of one lane at most
   */
  public List<ClaimedWork> claim(
      Connection runtime, List<PartitionCursor> lanes, int places, int mostOfALane)
      throws SQLException {
    long[] contracts = new long[lanes.size()];
    long[] scopes = new long[lanes.size()];
    int[] ranks = new int[lanes.size()];
    double[] reached = new double[lanes.size()];
    Map<Long, String> known = new HashMap<>();
    for (int i = 0; i < contracts.length; i++) {
      Partition lane = lanes.get(i).partition();
      contracts[i] = lane.contractKey();
      scopes[i] = lane.scopeKey();
      ranks[i] = lane.rank();
      reached[i] = lanes.get(i).seconds();
      known.computeIfAbsent(lane.scopeKey(), names::get);
    }
    long[] unnamed = Arrays.stream(scopes).filter(key -> !known.containsKey(key)).toArray();
    Binds binds =
        PreambleSql.binds(store, scopes)
            .set("unnamed", unnamed)
            .set("contracts", contracts)
            .set("lane_scopes", scopes)
            .set("ranks", ranks)
            .set("reached", reached)
            .set("most_of_a_lane", mostOfALane)
            .set("places", places)
            .set("owner", owner);
    List<ClaimedWork> taken = new ArrayList<>(places);
    new RoundTrip()
        .add(unnamed.length == 0 ? TAKE : TAKE_AND_NAME, binds)
        .queryPrepared(
            runtime,
            (wanted, rows) -> {
              if (wanted == ClaimSql.NAMES.rows()) {
                name(rows, known);
              } else {
                read(rows, lanes, known, taken);
              }
            });
    return taken;
  }

  private void name(ResultSet rows, Map<Long, String> known) throws SQLException {
    if (names.size() > MOST_NAMES) {
      names.clear();
    }
    while (rows.next()) {
      String scope = Identifiers.check("scope id", rows.getString(2));
      known.put(rows.getLong(1), scope);
      names.put(rows.getLong(1), scope);
    }
  }

  /** Columns by their places in {@link ClaimSql#CLAIM}. */
  private void read(
      ResultSet rows, List<PartitionCursor> lanes, Map<Long, String> known, List<ClaimedWork> taken)
      throws SQLException {
    while (rows.next()) {
      long scopeKey = rows.getLong(1);
      Claim claim =
          new Claim(
              Objects.requireNonNull(known.get(scopeKey)),
              scopeKey,
              rows.getObject(2, UUID.class),
              rows.getInt(3),
              rows.getInt(4),
              owner);
      taken.add(
          new ClaimedWork(
              claim,
              lane(lanes, rows.getLong(5), scopeKey, rows.getShort(6)),
              PartitionCursor.dueAt(rows.getDouble(7)),
              nanos(rows.getDouble(13)),
              nanos(rows.getDouble(8)),
              rows.getBytes(9),
              rows.getBytes(10),
              rows.getString(11),
              Headers.read(rows.getArray(12))));
    }
  }

  /** There are a few lanes in a take: looking through them needs no object. */
  private static Partition lane(
      List<PartitionCursor> lanes, long contractKey, long scopeKey, short rank) {
    for (int i = 0; i < lanes.size(); i++) {
      Partition lane = lanes.get(i).partition();
      if (lane.scopeKey() == scopeKey && lane.contractKey() == contractKey && lane.rank() == rank) {
        return lane;
      }
    }
    throw new IllegalStateException("Work of a lane that was not asked for");
  }

  /**
   * Renews those of the claims whose lease has less than two thirds of its duration left, and tells
   * how all of them stand. Needs no flush.
   *
   * @return parallel to the claims; null for a claim that is lost: its lease has ended, or another
   *     worker has taken over
   */
  public List<@Nullable Lease> renew(Connection runtime, List<Claim> claims) throws SQLException {
    @Nullable Lease[] leases = new Lease[claims.size()];
    new RoundTrip()
        .add(RENEW, binds(claims))
        .queryPrepared(
            runtime,
            (wanted, rows) -> {
              while (rows.next()) {
                leases[rows.getInt(1) - 1] =
                    new Lease(nanos(rows.getDouble(2)), rows.getBoolean(3));
              }
            });
    return Arrays.asList(leases);
  }

  private Binds binds(List<Claim> claims) {
    long[] scopeKeys = longs(claims, Claim::scopeKey);
    return PreambleSql.binds(store, scopeKeys)
        .set("owner", owner)
        .set("scope_keys", scopeKeys)
        .set("work_ids", uuids(claims, claim -> claim.workId()))
        .set("generations", ints(claims, Claim::leaseGeneration));
  }

  /**
   * Ends claims, with any mix of exits, in one flushed commit.
   *
   * @return parallel to the reports; null where a row was locked or the report comes late: send
   *     that one with {@link #finishOne}
   */
  public List<@Nullable NextState> finish(Connection runtime, List<AttemptOutcome> reports)
      throws SQLException {
    Part successes = Part.of(reports, true);
    Part others = Part.of(reports, false);
    Binds binds =
        PreambleSql.binds(store, longs(reports, report -> report.claim().scopeKey()))
            .set("owner", owner);
    @Nullable NextState[] ends = new NextState[reports.size()];
    new RoundTrip()
        .add(script(successes, others), others.bind(successes.bindSucceeded(binds)))
        .queryPrepared(
            runtime,
            (wanted, rows) -> {
              boolean isSuccess = wanted == SucceedSql.SUCCEED.rows();
              while (rows.next()) {
                if (isSuccess) {
                  ends[successes.places.get(rows.getInt(1) - 1)] = NextState.SUCCEEDED;
                } else {
                  ends[others.places.get(rows.getInt(1) - 1)] = NextState.of(rows.getString(2));
                }
              }
            });
    return Arrays.asList(ends);
  }

  private static Script script(Part successes, Part others) {
    if (others.reports.isEmpty()) {
      return SUCCEED;
    }
    return successes.reports.isEmpty() ? SETTLE : SUCCEED_AND_SETTLE;
  }

  /** Reports that one statement takes, and where they stand among all of the batch. */
  private record Part(List<AttemptOutcome> reports, List<Integer> places) {

    static Part of(AttemptOutcome report) {
      return new Part(List.of(report), List.of(0));
    }

    static Part of(List<AttemptOutcome> all, boolean succeeded) {
      List<AttemptOutcome> some = new ArrayList<>(all.size());
      List<Integer> places = new ArrayList<>(all.size());
      for (int i = 0; i < all.size(); i++) {
        if ((all.get(i).exit() == Exit.SUCCEEDED) == succeeded) {
          places.add(i);
          some.add(all.get(i));
        }
      }
      return new Part(some, places);
    }

    Binds bindSucceeded(Binds binds) {
      return binds
          .set("succeeded_scopes", longs(reports, report -> report.claim().scopeKey()))
          .set("succeeded_works", uuids(reports, report -> report.claim().workId()))
          .set("succeeded_generations", ints(reports, report -> report.claim().leaseGeneration()))
          .set("succeeded_results", bytes(reports, AttemptOutcome::result));
    }

    Binds bind(Binds binds) {
      return binds
          .set("scope_keys", longs(reports, report -> report.claim().scopeKey()))
          .set("work_ids", uuids(reports, report -> report.claim().workId()))
          .set("generations", ints(reports, report -> report.claim().leaseGeneration()))
          .set("exits", texts(reports, report -> report.exit().text()))
          .set("codes", texts(reports, AttemptOutcome::code))
          .set("results", bytes(reports, AttemptOutcome::result));
    }
  }

  /**
   * Ends one claim and waits for its locks, such as that of a handoff which is still open.
   *
   * <p>The same report may be sent again when its answer was lost. A late report changes nothing
   * but the history, where it is kept as quarantined.
   *
   * @param patience how long to wait for each lock; then SQLSTATE 55P03
   * @throws dev.handofffence.internal.jdbc.UnusableStoreException when store or epoch are not ours
   */
  public NextState finishOne(Connection runtime, AttemptOutcome report, Duration patience)
      throws SQLException {
    String lockTimeout = Math.max(1, patience.toMillis()) + "ms";
    Binds binds =
        PreambleSql.binds(store, report.claim().scopeKey())
            .set("owner", owner)
            .set(PreambleSql.LOCK_TIMEOUT, lockTimeout);
    List<Rows> answer =
        new RoundTrip().add(SETTLE_PATIENTLY, Part.of(report).bind(binds)).executePrepared(runtime);
    StoreCheck.require(StoreSql.store(answer.get(0)), store);
    return answer.get(1).isEmpty()
        ? keep(runtime, report, binds)
        : NextState.of(answer.get(1).get(0).get(TransitionSql.NEXT));
  }

  /** In a trip of its own: a claim that is not current never is again. */
  private NextState keep(Connection runtime, AttemptOutcome report, Binds binds)
      throws SQLException {
    Claim claim = report.claim();
    binds
        .set(LateSql.SCOPE_KEY, claim.scopeKey())
        .set(LateSql.WORK_ID, claim.workId())
        .set(LateSql.GENERATION, claim.leaseGeneration())
        .set(LateSql.TOLD, told(report.exit()))
        .set(LateSql.CODE, Objects.requireNonNullElse(report.code(), ""));
    Rows kept = new RoundTrip().add(KEEP, binds).send(runtime, null).get(0);
    boolean wasRecorded = !kept.isEmpty() && kept.get(0).get(0, Boolean.class);
    return wasRecorded ? NextState.of(kept.get(0).get(1, String.class)) : NextState.LATE;
  }

  /** Returns the state that an exit gives its permit. */
  private static String told(Exit exit) {
    PermitState state =
        switch (exit) {
          case SUCCEEDED -> PermitState.applied;
          case RETRY, NO_EFFECT, CLAIM_RELEASED, POSTPONED, UNAVAILABLE -> PermitState.no_effect;
          case UNKNOWN, LOST, EXPIRED -> PermitState.unresolved;
        };
    return state.getLiteral();
  }

  private static long nanos(double seconds) {
    return (long) (seconds * 1e9);
  }
}

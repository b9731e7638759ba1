package dev.handofffence.test;

import static java.util.Objects.requireNonNull;

import dev.handofffence.DefinitionParts.BatchAuthorization;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.store.DurableSql;
import java.io.Serial;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Implements {@link TestWorker#verifyBatchAuthorization}. Each call has a transaction of its own,
 * so that no setting of one reaches another. Only the single calls at the end are committed.
 */
final class ListComparison<P, R> {

  private static final int MAX_LISTED = 3;

  private final WorkQueue queue;
  private final WorkContract<P, R> contract;
  private final BatchAuthorization<P, R> authorization;

  /** The tables that any call has written so far. */
  private final Set<Long> tables = new HashSet<>();

  /** What a call has returned, and the rows that it has left, by table. */
  private record Call(Map<?, ?> allowed, Map<String, List<Map<String, Object>>> rows) {}

  private static final class Rollback extends RuntimeException {
    @Serial private static final long serialVersionUID = 1L;
  }

  ListComparison(
      WorkQueue queue, WorkContract<P, R> contract, BatchAuthorization<P, R> authorization) {
    this.queue = queue;
    this.contract = contract;
    this.authorization = authorization;
  }

  void check(List<Work<P, R>> jobs) {
    List<Work<P, R>> list = committedList(jobs);
    if (list.size() < 2) {
      throw new AssertionError(
          "The batch authorization of %s has allowed no two of these requests in one call. Pass requests for which its key differs, as from a supplier."
              .formatted(contract));
    }
    for (List<Work<P, R>> each : List.of(list, committedList(jobs.reversed()))) {
      each.forEach(job -> requireAllowed(job, each, call(List.of(job), /* commits= */ false)));
    }
    Call together = call(list, /* commits= */ false);
    Call again = call(list, /* commits= */ false);
    Call alone = together;
    for (Work<P, R> job : list) {
      alone = call(List.of(job), /* commits= */ true);
      requireAllowed(job, list, alone);
      Object value = together.allowed.get(job);
      if (Objects.equals(value, again.allowed.get(job))
          && !Objects.equals(value, alone.allowed.get(job))) {
        throw failure(
            list,
            "returned %s for %s, but a single call returned %s."
                .formatted(value, job.key(), alone.allowed.get(job)),
            "Find each job's value by its key, not by its position in a result.");
      }
    }
    for (String table : together.rows.keySet()) {
      requireSameRows(list, table, together, again, alone);
    }
  }

  /** Returns the list that a worker would commit. After one that allows nobody, tries a shorter. */
  private List<Work<P, R>> committedList(List<Work<P, R>> jobs) {
    Set<Object> keys = new HashSet<>();
    List<Work<P, R>> list =
        jobs.stream()
            .filter(job -> keys.add(authorization.key().apply(job)))
            .limit(authorization.maxSize())
            .toList();
    while (list.size() > 1) {
      Map<?, ?> allowed = call(list, /* commits= */ false).allowed;
      if (allowed.size() == list.size()) {
        return list;
      }
      list =
          allowed.size() < 2
              ? list.subList(0, list.size() - 1)
              : list.stream().filter(allowed::containsKey).toList();
    }
    return List.of();
  }

  private Call call(List<Work<P, R>> jobs, boolean commits) {
    AtomicReference<Call> call = new AtomicReference<>();
    try {
      authorization.rehearse(
          queue,
          jobs,
          (tx, authorize) -> {
            DurableSql.setScope(tx.configuration(), jobs.getFirst().scope());
            Map<?, ?> allowed = authorize.get();
            tables.addAll(WrittenRowsSql.tables(tx));
            call.set(new Call(allowed, WrittenRowsSql.rows(tx, tables)));
            if (!commits) {
              throw new Rollback();
            }
          });
    } catch (Rollback _) {
      // The call has left nothing.
    } catch (Exception e) {
      throw new AssertionError(describe(jobs) + " threw " + e, e);
    }
    return requireNonNull(call.get());
  }

  private void requireAllowed(Work<P, R> job, List<Work<P, R>> list, Call alone) {
    if (!alone.allowed.containsKey(job)) {
      throw failure(
          list,
          "allowed " + job.key() + ", but a single call denied it.",
          "Keep no setting or variable from one job for the next. To check a shared limit, lock it, write all jobs, and only then read the sum.");
    }
  }

  private void requireSameRows(
      List<Work<P, R>> list, String table, Call together, Call again, Call alone) {
    List<Map<String, Object>> rows = rows(together, table);
    Set<String> varying = new HashSet<>();
    for (String column : rows.isEmpty() ? Set.<String>of() : rows.getFirst().keySet()) {
      if (!values(rows, column).equals(values(rows(again, table), column))) {
        varying.add(column);
      }
    }
    List<String> ofList = without(rows, varying);
    List<String> ofSingles = without(rows(alone, table), varying);
    if (!ofList.equals(ofSingles)) {
      throw failure(
          list,
          "left %s in the table %s, but single calls left %s."
              .formatted(surplus(ofList, ofSingles), table, surplus(ofSingles, ofList)),
          "An UPDATE changes a row once, however many jobs match it. Sum the jobs first, or give those that share a row the same key.");
    }
  }

  private static List<Map<String, Object>> rows(Call call, String table) {
    return call.rows.getOrDefault(table, List.of());
  }

  private static List<String> values(List<Map<String, Object>> rows, String column) {
    return rows.stream().map(row -> String.valueOf(row.get(column))).sorted().toList();
  }

  private static List<String> without(List<Map<String, Object>> rows, Set<String> columns) {
    List<String> texts = new ArrayList<>();
    for (Map<String, Object> row : rows) {
      Map<String, Object> kept = new LinkedHashMap<>(row);
      kept.keySet().removeAll(columns);
      texts.add(kept.toString());
    }
    return texts.stream().sorted().toList();
  }

  private static String surplus(List<String> rows, List<String> others) {
    List<String> surplus = new ArrayList<>(rows);
    others.forEach(surplus::remove);
    return surplus.isEmpty()
        ? "no such row"
        : String.join(", ", surplus.stream().limit(MAX_LISTED).toList());
  }

  private AssertionError failure(List<Work<P, R>> list, String difference, String fix) {
    return new AssertionError(describe(list) + " " + difference + "\n  Fix: " + fix);
  }

  private String describe(List<Work<P, R>> jobs) {
    return "For %s, the batch authorization of %s"
        .formatted(jobs.stream().map(Work::key).toList(), contract);
  }
}

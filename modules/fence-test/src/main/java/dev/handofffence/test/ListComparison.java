package dev.handofffence.test;

import static java.util.Objects.requireNonNull;

import dev.handofffence.DefinitionParts.BatchAuthorization;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.store.DurableSql;
import java.io.Serial;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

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

  /**
   * What a call has done.
   *
   * @param unlocked the tables that it has read without a lock
   * @param rows what it has left, by table
   */
  private record Call(
      Map<?, ?> allowed, List<String> unlocked, Map<String, List<Map<String, Object>>> rows) {}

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
          "The batch authorization of %s has allowed no two of these requests in one call. Supply requests that it allows and whose keys differ, such as those of different customers. If they share a limit, at least two must fit into it."
              .formatted(contract));
    }
    List<Work<P, R>> reversed = committedList(jobs.reversed());
    Map<Work<P, R>, Call> first = new HashMap<>();
    for (List<Work<P, R>> each : List.of(list, reversed)) {
      for (Work<P, R> job : each) {
        requireAllowed(
            job, each, first.computeIfAbsent(job, _ -> call(List.of(job), /* commits= */ false)));
      }
    }
    // A query's result is often in the order of the requests, which hides a match by position.
    List<Work<P, R>> backward = list.reversed();
    Call turned = call(backward, /* commits= */ false);
    Call together = call(list, /* commits= */ false);
    Call again = call(list, /* commits= */ false);
    for (String table : together.unlocked) {
      if (first.values().stream().noneMatch(single -> single.unlocked.contains(table))) {
        throw failure(
            list,
            "read " + table + " without a lock, unlike a single call.",
            "Add FOR NO KEY UPDATE to the query and to each of its subqueries.");
      }
    }
    Call alone = together;
    for (Work<P, R> job : list) {
      alone = call(List.of(job), /* commits= */ true);
      requireAllowed(job, list, alone);
      Object value = alone.allowed.get(job);
      if (Objects.equals(together.allowed.get(job), again.allowed.get(job))) {
        requireValue(job, list, together, value);
        // A value that depends on the earlier jobs, such as a running number, may differ.
        if (turned.allowed.containsKey(job) && dependsOnNoOther(list, together, first)) {
          requireValue(job, backward, turned, value);
        }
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
            .filter(job ->
                keys.add(
                    requireNonNull(authorization.key().apply(job), "The key of a job is null")))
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
            List<String> unlocked = LocksSql.unlockedReads(tx, Set.of());
            call.set(new Call(allowed, unlocked, WrittenRowsSql.rows(tx, tables)));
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
          "Decide for each job by its own rows, and keep no setting from one job for the next. To check a shared limit, lock it, write all jobs, and only then read the sum.");
    }
  }

  private boolean dependsOnNoOther(
      List<Work<P, R>> list, Call together, Map<Work<P, R>, Call> first) {
    return list.stream()
        .allMatch(job ->
            Objects.equals(
                together.allowed.get(job), requireNonNull(first.get(job)).allowed.get(job)));
  }

  private void requireValue(
      Work<P, R> job, List<Work<P, R>> list, Call call, @Nullable Object value) {
    if (!Objects.equals(call.allowed.get(job), value)) {
      throw failure(
          list,
          "returned %s for %s, but a single call returned %s."
              .formatted(call.allowed.get(job), job.key(), value),
          "Find each job's value by its key, not by its position in a result.");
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
          "Write for every job. An UPDATE changes a row once, however many jobs match it, so sum the jobs first, or give those that share a row the same key.");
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

package dev.handofffence.testing.history;

import dev.handofffence.testing.history.Fact.Enqueued;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Checks, at the end of a test, that every job in a store followed {@code
 * docs/internals/protocol.md}. For example, it finds duplicate effects and jobs that can no longer
 * finish.
 *
 * <p>The checker collects {@linkplain Fact facts} from the store, the application's ledger and the
 * test's {@link Observations}. It then applies each {@link Rule} to one job at a time. The rules
 * assume that the test changes neither provider limits nor the timing of schedules.
 *
 * <p>A checker that shares code with the library could share its bugs, so this module is built
 * first. Each rule quotes its requirement of the protocol, and accepts data that a restore, a late
 * outcome or a command could explain. The checker does not see intermediate versions of a row.
 * {@code PlantedFaultTest} validates it by mutation.
 */
public final class HistoryChecker {

  private final Map<UUID, List<Fact>> jobs = new HashMap<>();
  private final List<Fact> storeFacts = new ArrayList<>();

  private HistoryChecker() {}

  /**
   * Checks the history of a store.
   *
   * @param superuser a data source that bypasses row-level security
   * @param observations what the test observed outside the database, such as the provider's effects
   *     and the results of enqueue calls
   * @return the violations, grouped by job
   * @throws SQLException if the store cannot be read
   */
  public static List<Violation> check(DataSource superuser, Observations observations)
      throws SQLException {
    HistoryChecker checker = read(superuser, true);
    observations.entries().forEach(entry -> checker.add(entry.work(), entry.fact()));
    return checker.violations();
  }

  /**
   * Checks only the rules for which the store's own records are enough.
   *
   * @param superuser a data source that bypasses row-level security
   * @return the violations, grouped by job
   * @throws SQLException if the store cannot be read
   */
  public static List<Violation> check(DataSource superuser) throws SQLException {
    return read(superuser, false).violations();
  }

  private static HistoryChecker read(DataSource superuser, boolean hasLedger) throws SQLException {
    HistoryChecker checker = new HistoryChecker();
    try (Connection connection = superuser.getConnection()) {
      connection.setAutoCommit(false);
      connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
      StoreReader reader = new StoreReader(connection, checker::add);
      reader.read();
      if (hasLedger) {
        reader.readLedger();
      } else {
        checker.add(null, new Fact.NoLedger(Instant.EPOCH));
      }
      connection.rollback();
    }
    return checker;
  }

  /** Adds a fact to one job's history, or to the history of every job if {@code work} is null. */
  private void add(@Nullable UUID work, Fact fact) {
    (work == null ? storeFacts : jobs.computeIfAbsent(work, any -> new ArrayList<>())).add(fact);
  }

  private List<Violation> violations() {
    linkResultsWithSameKey();
    linkPredecessors();
    return jobs.entrySet().stream()
        .map(work ->
            new WorkHistory(
                work.getKey(),
                Stream.concat(work.getValue().stream(), storeFacts.stream()).toList()))
        .flatMap(HistoryChecker::violations)
        .toList();
  }

  /**
   * Finds enqueue calls that had the same key but returned different job IDs. A rule sees only one
   * job at a time, so this method copies the fact about the first call into the history of the
   * later job. {@link Rule#KEY_IDENTIFIES_ONE_JOB} can then report the mismatch.
   */
  private void linkResultsWithSameKey() {
    Map<String, Enqueued> first = new HashMap<>();
    jobs.values().stream()
        .flatMap(List::stream)
        .flatMap(fact -> fact instanceof Enqueued enqueued ? Stream.of(enqueued) : Stream.empty())
        .sorted(Comparator.comparing(Enqueued::at))
        .toList()
        .forEach(enqueued -> {
          Enqueued earlier = first.putIfAbsent(enqueued.key(), enqueued);
          if (earlier != null && !earlier.work().equals(enqueued.work())) {
            add(enqueued.work(), earlier);
          }
        });
  }

  /** Tells each job when the jobs ended that precede it in their ordering key. */
  private void linkPredecessors() {
    for (List<Fact> facts : jobs.values()) {
      for (Fact fact : List.copyOf(facts)) {
        if (fact instanceof Fact.CommittedAfter order) {
          facts.add(new Fact.Predecessor(endOf(order.earlier()), order.earlier()));
        }
      }
    }
  }

  private Instant endOf(UUID id) {
    WorkHistory work = new WorkHistory(id, jobs.getOrDefault(id, List.of()));
    return Stream.of(
            work.all(Fact.Dispatch.class).map(row -> Instant.MAX),
            work.all(Fact.Finished.class).map(Fact::at),
            work.all(Fact.Effect.class).map(Fact::at),
            work.all(Fact.Permit.class).flatMap(permit -> Stream.ofNullable(permit.endedAt())))
        .flatMap(times -> times)
        .max(Comparator.naturalOrder())
        .orElse(Instant.MAX);
  }

  static Stream<Violation> violations(WorkHistory work) {
    return Arrays.stream(Rule.values())
        .filter(rule -> !rule.violations(work).isEmpty())
        .map(rule ->
            new Violation(
                rule,
                work.id(),
                rule.violations(work).stream().map(Fact::toString).toList(),
                work.timeline()));
  }
}

package dev.handofffence.testing.history;

import dev.handofffence.testing.history.Fact.Enqueued;
import java.sql.Connection;
import java.sql.SQLException;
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
 * Names every effect that the protocol forbids, and every Work that can no longer end.
 *
 * <p>It compares three witnesses: the provider's book, the application's ledger and the store. Each
 * {@link Rule} looks at one Work at a time.
 */
public final class HistoryChecker {

  private final Map<UUID, List<Fact>> works = new HashMap<>();
  private final List<Fact> everywhere = new ArrayList<>();

  private HistoryChecker() {}

  /**
   * Checks the history of a store.
   *
   * @param superuser connections that row-level security does not bind
   * @param book what the provider did and what people were told
   * @return the broken rules, by Work
   * @throws SQLException if the store cannot be read
   */
  public static List<Violation> check(DataSource superuser, Observations book) throws SQLException {
    HistoryChecker checker = new HistoryChecker();
    try (Connection connection = superuser.getConnection()) {
      connection.setAutoCommit(false);
      connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
      new StoreReader(connection, checker::add).read();
      connection.rollback();
    }
    book.entries().forEach(entry -> checker.add(entry.work(), entry.fact()));
    return checker.violations();
  }

  private void add(@Nullable UUID work, Fact fact) {
    (work == null ? everywhere : works.computeIfAbsent(work, any -> new ArrayList<>())).add(fact);
  }

  private List<Violation> violations() {
    shareAnswersToOneCommand();
    return works.entrySet().stream()
        .map(
            work ->
                new WorkHistory(
                    work.getKey(),
                    Stream.concat(work.getValue().stream(), everywhere.stream()).toList()))
        .flatMap(HistoryChecker::violations)
        .toList();
  }

  /** A Work is told when its command was answered with another Work before. */
  private void shareAnswersToOneCommand() {
    Map<String, Enqueued> first = new HashMap<>();
    works.values().stream()
        .flatMap(List::stream)
        .flatMap(fact -> fact instanceof Enqueued told ? Stream.of(told) : Stream.empty())
        .sorted(Comparator.comparing(Enqueued::at))
        .toList()
        .forEach(
            told -> {
              Enqueued earlier = first.putIfAbsent(told.command(), told);
              if (earlier != null && !earlier.work().equals(told.work())) {
                add(told.work(), earlier);
              }
            });
  }

  static Stream<Violation> violations(WorkHistory work) {
    return Arrays.stream(Rule.values())
        .filter(rule -> !rule.breaches(work).isEmpty())
        .map(
            rule ->
                new Violation(
                    rule,
                    work.id(),
                    rule.breaches(work).stream().map(Fact::toString).toList(),
                    work.timeline()));
  }
}

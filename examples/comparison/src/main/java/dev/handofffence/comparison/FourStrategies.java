package dev.handofffence.comparison;

import dev.handofffence.comparison.Result.Status;
import dev.handofffence.comparison.Scenario.Fault;
import dev.handofffence.comparison.Scenario.Point;
import dev.handofffence.testing.PostgresServer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;

/**
 * Runs 200 payments with crashes and late listings, and counts the charges of Handoff Fence and
 * db-scheduler. The command is {@code mvn -q compile -Pstrategies -pl :comparison -am}.
 */
public final class FourStrategies {

  static final List<Class<? extends Library>> LIBRARIES =
      List.of(FenceLibrary.class, FenceLibrary.RulingOut.class, DbSchedulerLibrary.class);

  private static final String ADVICE =
      "On a slow machine, give the workers more time: add \"-Dcomparison.lease="
          + Library.LEASE.multipliedBy(3).toSeconds()
          + "\" to the command.";

  private static final String UNLESS_LISTED = " sends again unless a charge is listed";
  private static final List<Row> ROWS =
      List.of(
          new Row("db-scheduler sends again", DbSchedulerLibrary.class, Style.GUIDE),
          new Row("db-scheduler" + UNLESS_LISTED, DbSchedulerLibrary.class, Style.LOOKUP),
          new Row("Handoff Fence" + UNLESS_LISTED, FenceLibrary.RulingOut.class, Style.LOOKUP),
          new Row(
              "Handoff Fence waits until a charge is listed", FenceLibrary.class, Style.LOOKUP));
  private static final int PAYMENTS = 200;
  private static final int PER_FAULT = 10;
  private static final Load LOAD = new Load(2, 16);
  private static final String ROW_FORMAT = "   %-51s%8s%13s%15s%15s";

  private record Row(String label, Class<? extends Library> library, Style style) {
    Strategy strategy() {
      return new Strategy(library, style);
    }
  }

  private final Harness harness;
  private final Consumer<String> out;

  FourStrategies(Harness harness, Consumer<String> out) {
    this.harness = harness;
    this.out = out;
  }

  /**
   * Prints the table, using a temporary database.
   *
   * @param args unused
   */
  public static void main(String[] args) throws IOException {
    System.out.println("Starting a temporary PostgreSQL database ...");
    try (PostgresServer server = PostgresServer.startForDemo();
        Progress progress =
            new Progress(step -> System.out.println("   ... " + step), Duration.ofSeconds(10));
        Harness harness = new Harness(server, LIBRARIES, progress)) {
      new FourStrategies(harness, System.out::println).show();
    } catch (GaveUpException e) {
      System.err.println(ADVICE);
      System.err.println("To see the workers' logs, set the environment variable WORKER_LOG=warn.");
      throw e;
    }
  }

  List<Result> show() {
    out.accept(
        """

        Four strategies for a payment whose result is unknown, on Handoff Fence and on db-scheduler, a
        general-purpose job queue. Each runs %1$s payments, at a provider that executes every request, even
        a repeated one. The provider also has a list of its charges, which a job can search.

           - Crashes interrupt %5$s payments, %2$s at each of four points: before the authorization is checked,
             after that check, just before the request is sent, and after the charge.
           - %2$s other requests time out after the charge. The provider promises to list each charge within
             %3$s s, but takes %4$s s or more for these. The table calls this a late listing.
        """
            .formatted(
                PAYMENTS,
                PER_FAULT,
                Library.STATED_LAG.toSeconds(),
                Fault.LONG_LAG.lag().toSeconds(),
                4 * PER_FAULT));
    List<Result> results =
        harness.run(scenarios(), ROWS.stream().map(Row::strategy).toList(), LOAD);
    showTable(results);
    out.accept(
        """

        Searching the list is enough for these crashes, with either library. Only waiting, as in the last
        row, also prevents the second charge after a late listing. But if a worker crashes between the check
        and the request, no charge is ever listed, so that payment waits until a person decides.

        docs/comparison.md has more faults and more libraries, some of which do better.\
        """);
    long disturbed = results.stream().filter(FourStrategies::isDisturbedByTheMachine).count();
    if (disturbed > 0) {
      out.accept("\nWorkers missed their time limits, so " + disturbed + " payments without an");
      out.accept("injected fault were charged twice or wait for an operator.");
      out.accept(ADVICE);
    }
    return results;
  }

  /** The late listings come first, so that the other payments run during their delay. */
  private static List<Scenario> scenarios() {
    List<Scenario> scenarios =
        new ArrayList<>(
            Collections.nCopies(PER_FAULT, Scenario.of(Fault.LONG_LAG, Point.AFTER_SEND)));
    for (Point point :
        List.of(Point.BEFORE_CHECK, Point.AFTER_CHECK, Point.BEFORE_WRITE, Point.AFTER_SEND)) {
      scenarios.addAll(Collections.nCopies(PER_FAULT, Scenario.of(Fault.KILL, point)));
    }
    scenarios.addAll(Collections.nCopies(PAYMENTS - scenarios.size(), Scenario.UNDISTURBED));
    return scenarios;
  }

  private void showTable(List<Result> results) {
    out.accept("");
    out.accept(ROW_FORMAT.formatted("", "Charged", "Twice after", "Twice after a", "Unpaid until"));
    out.accept(
        ROW_FORMAT.formatted(
            "After an unknown result", "once", "a crash", "late listing", "a person acts"));
    for (Row row : ROWS) {
      List<Result> own =
          results.stream().filter(r -> r.payment().strategy().equals(row.strategy())).toList();
      out.accept(
          ROW_FORMAT.formatted(
              row.label(),
              own.stream().filter(result -> result.charges() == 1).count(),
              chargedTwice(own, Fault.KILL),
              chargedTwice(own, Fault.LONG_LAG),
              own.stream().filter(result -> result.status() == Status.NEEDS_OPERATOR).count()));
    }
  }

  private static long chargedTwice(List<Result> results, Fault fault) {
    return results.stream()
        .filter(result -> result.isDuplicate() && result.payment().scenario().fault() == fault)
        .count();
  }

  private static boolean isDisturbedByTheMachine(Result result) {
    return result.payment().scenario().equals(Scenario.UNDISTURBED)
        && (result.charges() != 1 || result.status() != Status.PAID);
  }
}

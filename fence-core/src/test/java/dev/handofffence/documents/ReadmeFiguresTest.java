package dev.handofffence.documents;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks the README's figures against the tables that the comparison and the benchmarks generate.
 */
class ReadmeFiguresTest {

  private static final int FAULTS = 35;

  private final String readme = Page.of(Page.REPOSITORY.resolve("README.md")).text();
  private final String comparison = Page.of(Page.REPOSITORY.resolve("docs/comparison.md")).text();

  @ParameterizedTest
  @CsvSource({
    "Handoff Fence, Waits, Handoff Fence",
    "Handoff Fence, Sends again, 'Handoff Fence, `ruledOut`'",
    "transaction-outbox, Sends again, Outbox",
    "db-scheduler, Sends again, db-scheduler",
    "JobRunr, Sends again, JobRunr",
    "DBOS, Sends again, DBOS",
    "Temporal, Sends again, Temporal"
  })
  void row_hasTheResultsOfALookupWithoutKeys(String library, String answer, String column) {
    assertThat(readme).contains("injects " + FAULTS + " faults");
    List<List<String>> table = tableAfter("## Under faults", readme);

    assertThat(table.get(0)).endsWith("Charged twice", "Wrong outcomes", "Need a person");
    assertThat(table)
        .filteredOn(row -> row.get(0).contains(library) && row.get(1).equals(answer))
        .map(row -> row.subList(2, row.size()))
        .containsExactly(
            List.of(
                figure("Payments charged twice", column),
                figure("Wrong outcomes", column),
                figure("Payments that need an operator", column)));
  }

  @Test
  void speed_isThatOfThePerformancePage() {
    assertThat(readme)
        .contains("about half the throughput", "seven times the p99", " 3 times", "1.9 times");
    assertThat(ratio("Full load", "Orders paid per second")).isBetween(0.4, 0.6);
    assertThat(ratio("Full load", "p99 of a payment (ms)")).isBetween(6.5, 7.5);
    assertThat(ratio("Full load, batch authorization and callback", "Orders paid per second"))
        .isBetween(2.95, 3.05);
    assertThat(ratio("The same, with set-based SQL on both", "Orders paid per second"))
        .isBetween(1.85, 1.95);
  }

  private static double ratio(String situation, String measure) {
    String page = Page.of(Page.REPOSITORY.resolve("docs/performance.md")).text();
    List<String> row =
        tableAfter("# Performance", page).stream()
            .filter(each -> each.subList(0, 2).equals(List.of(situation, measure)))
            .findAny()
            .orElseThrow();
    return Double.parseDouble(row.get(2).replace(",", ""))
        / Double.parseDouble(row.get(3).replace(",", ""));
  }

  /** A cell of the comparison has the count without keys, a slash, and the count with keys. */
  private String figure(String title, String column) {
    List<List<String>> table = tableAfter("### " + title + ", out of " + FAULTS, comparison);
    List<String> lookup =
        table.stream().filter(row -> row.contains("With a careful lookup")).findAny().orElseThrow();
    return lookup.get(table.get(0).indexOf(column)).replaceFirst(" / .*", "");
  }

  private static List<List<String>> tableAfter(String heading, String page) {
    assertThat(page.lines()).contains(heading);
    return page.lines()
        .dropWhile(line -> !line.equals(heading))
        .dropWhile(line -> !line.startsWith("|"))
        .takeWhile(line -> line.startsWith("|"))
        .map(line -> Stream.of(line.substring(1).split("\\|")).map(String::strip).toList())
        .toList();
  }
}

package dev.handofffence.cli;

import dev.handofffence.operator.SearchResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code fence work export} command, which holds one page of jobs in memory at a time. */
@Command(
    name = "export",
    description = {
      "Prints all matching jobs, newest first, as CSV or, with --json, as JSON lines.",
      "The output is UTF-8, and its times are UTC."
    })
final class WorkExportCommand extends StoreCommand {

  private static final String DEFAULT_COLUMNS =
      "key,scope,contract,state,effect,code,note,reference,amount,currency,enqueued,changed,providerKey,id";

  @Mixin private FilterOptions filters;

  @Option(
      names = "--columns",
      paramLabel = "NAME",
      split = ",",
      description = {
        "The columns, out of " + JobColumns.NAMES + ".",
        "Default: all but attempt, due, lastLookup, lookupResult and description."
      })
  private @Nullable List<String> columns;

  @Override
  public Integer call() {
    List<String> shown =
        JobColumns.check(this, columns != null ? columns : List.of(DEFAULT_COLUMNS.split(",")));
    WorkOperator operator = operator();
    WorkFilter filter = filters.filter(operator);
    PrintWriter out = StandardOutput.forFile(out());
    long count = 0;
    UUID cursor = null;
    do {
      SearchResult page = operator.search(filter, MAX_ROWS, cursor);
      Rows jobs = JobColumns.read(operator, page.jobs(), shown).only(shown);
      if (asJson) {
        jobs.printJsonLines(out);
      } else {
        jobs.printCsv(out, /* withHeader= */ cursor == null);
      }
      StandardOutput.requireWritten(out);
      count += page.jobs().size();
      cursor = page.next().orElse(null);
      if (cursor != null) {
        progress.report(
            "searched back to %s, and exported %,d",
            Times.text(page.searchedBackTo().orElseThrow()), count);
      }
    } while (cursor != null);
    err().printf(Locale.ROOT, "Jobs exported: %,d%n", count);
    return searchExitCode(count > 0, filters);
  }
}

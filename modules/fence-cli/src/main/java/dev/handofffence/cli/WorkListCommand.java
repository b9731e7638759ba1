package dev.handofffence.cli;

import dev.handofffence.operator.LookupView;
import dev.handofffence.operator.WorkView;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code fence work list} command. */
@Command(name = "list", description = "Lists jobs, newest first.")
final class WorkListCommand extends StoreCommand {

  private static final int MAX_WIDTH = 120;

  /**
   * The columns that the default table always has. The first three identify a job. No value is
   * shortened, so that it can be copied.
   */
  private static final List<String> ALWAYS =
      List.of("key", "scope", "contract", "state", "effect", "code");

  private static final List<String> IF_THEY_FIT =
      List.of("note", "changed", "attempt", "due", "description");

  private static final String ALL =
      "key, scope, contract, state, effect, code, note, attempt, changed, due, lastLookup,"
          + " lookupResult, providerKey, id, description";

  @Mixin private FilterOptions filters;

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "50",
      description = "The maximum number of jobs, up to 1000 (default: ${DEFAULT-VALUE}).")
  private int limit;

  @Option(
      names = "--columns",
      paramLabel = "NAME",
      split = ",",
      description = {
        "The table's columns, out of " + ALL + ".",
        "Default: the first six, and others that fit into " + MAX_WIDTH + " characters.",
        "JSON always has all of them."
      })
  private @Nullable List<String> columns;

  @Override
  public Integer call() {
    if (columns != null && !List.of(ALL.split(", ")).containsAll(columns)) {
      throw usageError("--columns accepts only " + ALL + ".");
    }
    List<WorkView> matches =
        list(
            filters,
            limit,
            raiseLimitOr(limit, "add a filter such as --scope, --state or --key-prefix"));
    Rows jobs = rows(matches, operator().descriptions(matches));
    if (asJson) {
      jobs.print(out(), true);
    } else {
      jobs.printTable(out(), columns != null ? columns : jobs.fit(ALWAYS, IF_THEY_FIT, MAX_WIDTH));
    }
    return searchExitCode(!jobs.isEmpty(), filters);
  }

  private static Rows rows(List<WorkView> jobs, Map<UUID, String> descriptions) {
    Rows rows = new Rows();
    for (WorkView work : jobs) {
      rows.row()
          .with("key", work.key())
          .with("scope", work.scope())
          .with("contract", work.contract())
          .with("state", work.status())
          .with("effect", work.effect())
          .with("code", work.code())
          .with("note", work.isReversed() ? "reversed" : null)
          // If the store has no attempt, leave the cell blank. A failover may have lost the record
          // of one, so 0 could wrongly suggest that the job never ran.
          .with("attempt", work.lastAttempt() == 0 ? null : work.lastAttempt())
          .with("changed", work.changedAt())
          .with("due", work.dueAt().or(work::nextLookupAt))
          .with("lastLookup", work.lastLookup().map(LookupView::endedAt))
          .with("lookupResult", work.lastLookup().map(LookupView::result))
          .with("providerKey", work.providerKey())
          .with("id", work.workId())
          .with("description", descriptions.get(work.workId()));
    }
    return rows;
  }
}

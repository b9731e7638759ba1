package dev.handofffence.cli;

import dev.handofffence.Amount;
import dev.handofffence.operator.LookupView;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** The columns of a list or an export of jobs. */
final class JobColumns {

  static final String NAMES =
      "key, scope, contract, state, effect, code, note, attempt, changed, due, lastLookup,"
          + " lookupResult, providerKey, id, description, enqueued, reference, amount, currency";

  static final List<String> ALL = List.of(NAMES.split(", "));

  private JobColumns() {}

  /** Returns the value of {@code --columns}, or fails if it has an unknown name. */
  static List<String> check(StoreCommand command, List<String> columns) {
    if (!ALL.containsAll(columns)) {
      throw command.usageError("--columns accepts only " + NAMES + ".");
    }
    return columns;
  }

  /** Returns a row for each job. A column that needs a query is filled only if it is wanted. */
  static Rows read(WorkOperator operator, List<WorkView> jobs, List<String> wanted) {
    List<String> needed = jobs.isEmpty() ? List.of() : wanted;
    Map<UUID, String> descriptions =
        needed.contains("description") ? operator.tools().descriptions(jobs) : Map.of();
    Map<UUID, String> references =
        needed.contains("reference") ? operator.references(jobs) : Map.of();
    Map<UUID, Amount> amounts =
        needed.contains("amount") || needed.contains("currency")
            ? operator.amounts(jobs)
            : Map.of();
    Rows rows = new Rows();
    for (WorkView work : jobs) {
      Optional<Amount> amount = Optional.ofNullable(amounts.get(work.workId()));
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
          .with("description", descriptions.get(work.workId()))
          .with("enqueued", work.enqueuedAt())
          .with("reference", references.get(work.workId()))
          // Many readers of JSON would round a number.
          .with("amount", amount.map(each -> each.value().toPlainString()))
          .with("currency", amount.map(Amount::currency));
    }
    return rows;
  }
}

package dev.handofffence.internal.operator;

import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.OPERATOR_COMMAND;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.jdbc.OwnTransaction;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.FailingCall;
import dev.handofffence.operator.Preview;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkRevision;
import dev.handofffence.operator.WorkView;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Lists and retries the failing completion callbacks and reconcilers. */
record FailingCalls(OperatorContext context) {

  private static final int BATCH_SIZE = 500;

  List<FailingCall.Count> counts() {
    Map<List<Object>, FailingCall.Count> counts = new LinkedHashMap<>();
    for (FailingCall.Count count :
        context.queryAllScopes(FailingCallSql.COUNTS).map(FailingCallSql::readCount).toList()) {
      counts.merge(
          List.of(count.contract(), count.source()),
          count,
          (a, b) -> new FailingCall.Count(a.contract(), a.source(), a.count() + b.count()));
    }
    return counts.values().stream()
        .sorted(Comparator.comparingLong(FailingCall.Count::count).reversed())
        .toList();
  }

  List<FailingCall> list(WorkFilter filter, int limit) {
    Arguments.between("limit", limit, 1, OperatorContext.MAX_ROWS);
    if (filter.jobs().isPresent()) {
      throw Arguments.invalid("WorkFilter.exactly() applies only to commands");
    }
    context.store();
    return context.scopeKeyBatches(filter).stream()
        .flatMap(batch -> byScope(search(filter, batch).first(limit)).stream())
        .flatMap(jobs -> callsOf(jobs).stream())
        .sorted(
            Comparator.comparing((FailingCall call) -> call.work().workId().toString()).reversed())
        .limit(limit)
        .toList();
  }

  CommandResult retry(WorkFilter filter, AuditInfo audit) {
    StoreIdentity store = context.store();
    AuditInfo fullAudit = context.complete(audit);
    Map<String, Long> counts = new TreeMap<>();
    List<WorkRevision> selected = filter.jobs().orElseGet(() -> select(filter, counts));
    if (filter.key().isPresent() && selected.size() > 1) {
      throw new FenceException(
          Problem.SEVERAL_JOBS_MATCH, "the key exists in several scopes or contracts");
    }
    List<WorkRevision> failing = new ArrayList<>();
    CommandResult total = CommandResult.of(0, Map.of());
    for (List<WorkRevision> jobs :
        selected.stream().collect(Collectors.groupingBy(WorkRevision::scope)).values()) {
      String scope = jobs.get(0).scope();
      Command command = new Command(CommandKind.RETRY_CALL, scope, fullAudit, "");
      for (int from = 0; from < jobs.size(); from += BATCH_SIZE) {
        List<WorkRevision> batch = jobs.subList(from, Math.min(from + BATCH_SIZE, jobs.size()));
        List<WorkRevision> current =
            readCalls(scope, batch.stream().map(WorkRevision::workId))
                .map(row -> batch.get(CommandSql.TARGETS.indexOf(row)));
        List<UUID> ids = current.stream().map(WorkRevision::workId).toList();
        failing.addAll(current);
        total =
            total.plus(
                context.dryRun()
                    ? CommandResult.of(ids.size(), Map.of())
                    : OwnTransaction.run(
                        context.dataSource(),
                        "Retrying calls",
                        tx -> retry(tx, store, command, ids)));
        context.listener().accept(total);
      }
    }
    return context.dryRun() ? total.withPreview(new Preview(failing, counts)) : total;
  }

  /** Returns all matching jobs, and counts them by contract. */
  private List<WorkRevision> select(WorkFilter filter, Map<String, Long> counts) {
    List<WorkRevision> jobs = new ArrayList<>();
    for (Long[] batch : context.scopeKeyBatches(filter)) {
      Search search = search(filter, batch);
      while (!search.isAtEnd()) {
        for (WorkView work : search.next()) {
          jobs.add(new WorkRevision(work.scope(), work.workId(), work.revision()));
          counts.merge(work.contractName(), 1L, Long::sum);
        }
      }
    }
    return jobs.stream().distinct().toList();
  }

  private static CommandResult retry(
      Connection tx, StoreIdentity store, Command command, List<UUID> ids) throws SQLException {
    CommandState state =
        CommandState.of(
            RoundTrip.execute(tx, CommandSql.BEGIN.then(CommandSql.READ), command.binds(ids)),
            store);
    List<UUID> remaining =
        ids.stream().filter(id -> !state.previous().containsKey(command.idFor(id))).toList();
    long repeated =
        state.previous().values().stream()
            .filter(row -> command.hasFingerprint(row.get(OPERATOR_COMMAND.FINGERPRINT)))
            .count();
    List<UUID> changed =
        RoundTrip.query(tx, FailingCallSql.RETRY, command.binds(remaining))
            .map(row -> row.get(DISPATCH.WORK_ID));
    RoundTrip.execute(tx, CommandSql.RECORD, command.binds(changed).set(CommandSql.AFFECTED, 1L));
    Map<Problem, Long> refused = new EnumMap<>(Problem.class);
    refused.put(Problem.IDEMPOTENCY_CONFLICT, state.previous().size() - repeated);
    refused.put(Problem.COMMAND_IN_PROGRESS, (long) remaining.size() - changed.size());
    refused.values().removeIf(count -> count == 0);
    return CommandResult.of(repeated + changed.size(), refused);
  }

  private static Collection<List<WorkView>> byScope(List<WorkView> jobs) {
    return jobs.stream().collect(Collectors.groupingBy(WorkView::scope)).values();
  }

  private Search search(WorkFilter filter, Long[] batch) {
    boolean isByIdOrKey = filter.workId().isPresent() || filter.key().isPresent();
    SearchSql.Source failing = SearchSql.Source.FAILING_CALL;
    return new Search(
        context, filter, batch, isByIdOrKey ? Search.source(filter, failing) : failing);
  }

  /** Returns the failing calls among jobs of one scope. */
  private List<FailingCall> callsOf(List<WorkView> jobs) {
    return readCalls(jobs.get(0).scope(), jobs.stream().map(WorkView::workId))
        .map(row -> FailingCallSql.readCall(jobs.get(CommandSql.TARGETS.indexOf(row)), row));
  }

  private Rows readCalls(String scope, Stream<UUID> ids) {
    Binds binds =
        CommandSql.TARGETS.bind(
            CommandPreambleSql.scope(scope), ids.map(id -> new CommandSql.Target("", id)).toList());
    return context
        .query(Script.of(CommandPreambleSql.PREAMBLE, FailingCallSql.CALLS), binds)
        .of(FailingCallSql.CALLS);
  }
}

package dev.handofffence.internal.operator;

import dev.handofffence.WorkState;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.LookupSql;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.FlowWait;
import dev.handofffence.operator.WorkContent;
import dev.handofffence.operator.WorkCount;
import dev.handofffence.operator.WorkDetails;
import dev.handofffence.operator.WorkError;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkStatistics;
import dev.handofffence.operator.WorkView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Counts, lists and inspects jobs. */
record WorkQueries(OperatorContext context) {

  WorkStatistics statistics(WorkStatistics.Period period, String contract) {
    Binds binds = StatisticsSql.binds(Objects.requireNonNull(period, "period"), contract);
    List<WorkCount> unfinished =
        counts(CountSql.UNFINISHED).stream()
            .filter(
                count -> contract.equals(StatisticsSql.ALL) || contract.equals(count.contract()))
            .toList();
    return StatisticsSql.read(context.query(StatisticsSql.READ, binds), period, unfinished);
  }

  List<WorkCount> counts(Statement statement) {
    Map<List<Object>, WorkCount> counts = new LinkedHashMap<>();
    context
        .queryAllScopes(statement)
        .map(CountSql::read)
        .forEach(
            count ->
                counts.merge(
                    List.of(count.contract(), count.status(), count.code()),
                    count,
                    WorkQueries::sum));
    return counts.values().stream()
        .sorted(Comparator.comparingLong(WorkCount::count).reversed())
        .toList();
  }

  private static WorkCount sum(WorkCount a, WorkCount b) {
    return new WorkCount(
        a.contract(),
        a.status(),
        a.code(),
        a.count() + b.count(),
        longer(a.age(), b.age()),
        longer(a.failingFor(), b.failingFor()));
  }

  private static Duration longer(Duration a, Duration b) {
    return a.compareTo(b) > 0 ? a : b;
  }

  List<WorkView> list(WorkFilter filter, int limit) {
    Arguments.between("limit", limit, 1, OperatorContext.MAX_ROWS);
    if (filter.jobs().isPresent()) {
      throw Arguments.invalid("WorkFilter.exactly() applies only to commands");
    }

    List<WorkView> found = new ArrayList<>();
    context.store();
    for (Long[] scopes : context.scopeKeyBatches(filter)) {
      found.addAll(new Search(context, filter, scopes, Search.listSource(filter)).first(limit));
    }
    found.sort(Comparator.comparing((WorkView work) -> work.workId().toString()).reversed());
    return List.copyOf(found.subList(0, Math.min(limit, found.size())));
  }

  WorkDetails details(WorkView work) {
    return WorkDetailsSql.details(
        work, context.query(WorkDetailsSql.READ, WorkDetailsSql.binds(work)));
  }

  Optional<WorkContent> content(WorkView work) {
    return AutocommitConnection.<Optional<WorkContent>>withAnyIsolation(
        context.dataSource(),
        "Reading the content of a job",
        connection ->
            LookupSql.find(connection, work.scope(), work.key(), work.contractName())
                .flatMap(StoredContent::of));
  }

  List<WorkError> errors(WorkView work) {
    return context
        .query(
            Script.of(CommandPreambleSql.PREAMBLE, FailingCallSql.ERRORS),
            WorkDetailsSql.binds(work))
        .of(FailingCallSql.ERRORS)
        .map(FailingCallSql::readError);
  }

  Optional<FlowWait> waiting(WorkView work) {
    Binds binds =
        CommandPreambleSql.scope(work.scope()).set(FlowSql.CONTRACT_NAME, work.contractName());
    return work.state() == WorkState.READY
        ? context.query(FlowSql.WAIT, binds).optional().flatMap(FlowSql::waiting)
        : Optional.empty();
  }
}

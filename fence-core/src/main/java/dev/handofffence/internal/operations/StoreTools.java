package dev.handofffence.internal.operations;

import static dev.handofffence.generated.Tables.COUNT_JOBS;

import dev.handofffence.Effect;
import dev.handofffence.internal.operations.command.StoreConflictGroups;
import dev.handofffence.internal.operations.query.ChainViewSql;
import dev.handofffence.internal.operations.query.CountSql;
import dev.handofffence.internal.operations.query.DescriptionSql;
import dev.handofffence.internal.operations.query.FailureSql;
import dev.handofffence.internal.operations.query.HistoryExport;
import dev.handofffence.internal.operations.query.OperatorContext;
import dev.handofffence.internal.operations.query.RecordedCommandSql;
import dev.handofffence.internal.operations.query.Search;
import dev.handofffence.internal.operations.query.StatisticsSql;
import dev.handofffence.internal.operations.query.StoredContent;
import dev.handofffence.internal.operations.query.WorkDetailsSql;
import dev.handofffence.internal.operations.query.WorkViewSql;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkRevision;
import dev.handofffence.operator.WorkView;
import dev.handofffence.tools.AuditEntry;
import dev.handofffence.tools.ChainView;
import dev.handofffence.tools.ConflictGroups;
import dev.handofffence.tools.NextStep;
import dev.handofffence.tools.OperatorTools;
import dev.handofffence.tools.RecentFailures;
import dev.handofffence.tools.RecordedCommand;
import dev.handofffence.tools.ScopeView;
import dev.handofffence.tools.WorkContent;
import dev.handofffence.tools.WorkCount;
import dev.handofffence.tools.WorkDetails;
import dev.handofffence.tools.WorkStatistics;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Implements {@link OperatorTools}. */
final class StoreTools implements OperatorTools {

  private final OperatorContext context;
  private final WorkOperator operator;

  StoreTools(OperatorContext context, WorkOperator operator) {
    this.context = context;
    this.operator = operator;
  }

  @Override
  public WorkStatistics statistics(WorkStatistics.Period period) {
    return readStatistics(period, StatisticsSql.ALL_CONTRACTS);
  }

  @Override
  public WorkStatistics statistics(WorkStatistics.Period period, String contract) {
    return readStatistics(period, Identifiers.check("contract", contract));
  }

  private WorkStatistics readStatistics(WorkStatistics.Period period, String contract) {
    Binds binds = StatisticsSql.binds(Objects.requireNonNull(period, "period"), contract);
    context.verifyStore();
    return StatisticsSql.read(context.query(StatisticsSql.READ, binds), period, contract);
  }

  @Override
  public RecentFailures failures(Instant since, int limit) {
    return FailureSql.read(context, WorkFilter.all().changedSince(since), limit);
  }

  @Override
  public RecentFailures failures(Instant since, String contract, int limit) {
    return FailureSql.read(context, WorkFilter.all().changedSince(since).contract(contract), limit);
  }

  @Override
  public List<WorkCount> counts() {
    return CountSql.jobs(context.queryStore(CountSql.COUNTS).stream(), COUNT_JOBS);
  }

  @Override
  public List<WorkView> listInOrder(String scope, String orderingKey, int limit) {
    Binds binds =
        ScopedSql.binds(Identifiers.check("scope", scope))
            .set(WorkDetailsSql.ORDERING_KEY, Identifiers.key("orderingKey", orderingKey))
            .set(
                ScopedSql.ROW_LIMIT,
                Arguments.between("limit", limit, 1, OperatorContext.MAX_ROWS));
    return WorkViewSql.views(
        context, context.query(ScopedSql.USE_SCOPE, WorkDetailsSql.IN_ORDER, binds));
  }

  @Override
  public Optional<ChainView> chain(WorkView job) {
    return ChainViewSql.read(context, job);
  }

  @Override
  public Optional<NextStep> nextStep(WorkView work) {
    return Optional.ofNullable(NextSteps.of(operator, work));
  }

  @Override
  public WorkDetails details(WorkView work) {
    return WorkDetailsSql.details(context, work);
  }

  @Override
  public Optional<WorkDetails> findDetails(UUID id) {
    return WorkDetailsSql.find(context, WorkFilter.byId(id));
  }

  @Override
  public Optional<WorkContent> content(WorkView work) {
    return context
        .query(ScopedSql.USE_SCOPE, WorkDetailsSql.CONTENT, ScopedSql.binds(work))
        .optional()
        .flatMap(row -> StoredContent.of(context, work, row));
  }

  @Override
  public Map<UUID, String> descriptions(List<WorkView> jobs) {
    return DescriptionSql.descriptions(context, jobs);
  }

  @Override
  public ConflictGroups conflictGroups() {
    return new StoreConflictGroups(context);
  }

  @Override
  public List<RecordedCommand> commands(String commandId, Set<String> scopes) {
    return RecordedCommandSql.read(context, Identifiers.check("commandId", commandId), scopes);
  }

  @Override
  public List<RecordedCommand> commands(WorkView job) {
    return RecordedCommandSql.read(context, job);
  }

  @Override
  public void exportHistory(Instant from, Instant to, Consumer<AuditEntry> consumer) {
    new HistoryExport(context, from, to, consumer).exportStore();
  }

  @Override
  public void exportHistory(String scope, Instant from, Instant to, Consumer<AuditEntry> consumer) {
    new HistoryExport(context, from, to, consumer).exportScope(Identifiers.check("scope", scope));
  }

  @Override
  public List<ScopeView> scopes() {
    context.verifyStore();
    return context.allScopes();
  }

  @Override
  public boolean hasSeveralScopes() {
    return context.hasSeveralScopes();
  }

  @Override
  public Optional<String> lateCancellation(List<WorkRevision> canceled) {
    Map<Effect, Long> effects =
        Search.countEffects(context, ChainViewSql.withChains(context, canceled));
    String open =
        jobs(
            effects.get(Effect.UNKNOWN),
            " may already have been sent, and may still charge or pay.");
    String applied = jobs(effects.get(Effect.YES), " already had the effect.");
    return open.isEmpty() && applied.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "The cancellation came too late."
                + applied
                + open
                + " Nothing is taken back, and no further request is sent.");
  }

  private static String jobs(@Nullable Long count, String predicate) {
    return count == null
        ? ""
        : String.format(Locale.ROOT, " %,d %s%s", count, count == 1 ? "job" : "jobs", predicate);
  }
}

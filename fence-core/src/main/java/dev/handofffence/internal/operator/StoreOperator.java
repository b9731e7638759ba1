package dev.handofffence.internal.operator;

import dev.handofffence.Evidence;
import dev.handofffence.Limit;
import dev.handofffence.WorkState;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.FailingCall;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.FlowWait;
import dev.handofffence.operator.PauseView;
import dev.handofffence.operator.ProviderView;
import dev.handofffence.operator.ScheduleView;
import dev.handofffence.operator.ScopeView;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkContent;
import dev.handofffence.operator.WorkCount;
import dev.handofffence.operator.WorkDetails;
import dev.handofffence.operator.WorkError;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkStatistics;
import dev.handofffence.operator.WorkView;
import dev.handofffence.operator.WorkerView;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import javax.sql.DataSource;

/** Implements {@link WorkOperator}. Each call uses the epoch that is active at that time. */
public final class StoreOperator implements WorkOperator {

  private static final Duration DISABLE_TIMEOUT = Duration.ofMinutes(1);

  private final OperatorContext context;

  public StoreOperator(DataSource dataSource) {
    this(Objects.requireNonNull(dataSource, "dataSource"), false, progress -> {});
  }

  private StoreOperator(DataSource dataSource, boolean dryRun, Consumer<CommandResult> listener) {
    this.context = new OperatorContext(dataSource, dryRun, listener);
  }

  @Override
  public WorkOperator dryRun() {
    return new StoreOperator(context.dataSource(), true, context.listener());
  }

  @Override
  public WorkOperator onProgress(Consumer<CommandResult> listener) {
    return new StoreOperator(context.dataSource(), context.dryRun(), listener);
  }

  @Override
  public WorkStatistics statistics(WorkStatistics.Period period) {
    return new WorkQueries(context).statistics(period, StatisticsSql.ALL);
  }

  @Override
  public WorkStatistics statistics(WorkStatistics.Period period, String contract) {
    return new WorkQueries(context).statistics(period, Identifiers.check("contract", contract));
  }

  @Override
  public List<WorkCount> counts() {
    return new WorkQueries(context).counts(CountSql.COUNTS);
  }

  @Override
  public List<WorkView> list(WorkFilter filter, int limit) {
    return new WorkQueries(context).list(filter, limit);
  }

  @Override
  public WorkDetails details(WorkView work) {
    return new WorkQueries(context).details(work);
  }

  @Override
  public Optional<WorkContent> content(WorkView work) {
    return new WorkQueries(context).content(work);
  }

  @Override
  public List<WorkError> errors(WorkView work) {
    return new WorkQueries(context).errors(work);
  }

  @Override
  public List<FailingCall.Count> failingCallCounts() {
    return new FailingCalls(context).counts();
  }

  @Override
  public List<FailingCall> failingCalls(WorkFilter filter, int limit) {
    return new FailingCalls(context).list(filter, limit);
  }

  @Override
  public CommandResult retryCalls(WorkFilter filter, AuditInfo audit) {
    return new FailingCalls(context).retry(filter, audit);
  }

  @Override
  public List<WorkConflict> conflicts() {
    return new Conflicts(context).list();
  }

  @Override
  public boolean acknowledge(WorkConflict conflict, AuditInfo audit) {
    return new Conflicts(context).acknowledge(conflict, audit);
  }

  @Override
  public CommandResult retry(WorkFilter filter, AuditInfo audit) {
    return new WorkCommands(context).execute(CommandSpec.retry(filter), filter, audit);
  }

  @Override
  public CommandResult reschedule(WorkFilter filter, Instant runAt, AuditInfo audit) {
    return new WorkCommands(context)
        .execute(
            CommandSpec.reschedule(filter, Arguments.startTime("runAt", runAt)), filter, audit);
  }

  @Override
  public CommandResult cancel(WorkFilter filter, AuditInfo audit) {
    return new WorkCommands(context).execute(CommandSpec.cancel(), filter, audit);
  }

  @Override
  public CommandResult releaseAfterRestore(WorkFilter filter, AuditInfo audit) {
    return new WorkCommands(context).execute(CommandSpec.release(true), filter, audit);
  }

  @Override
  public CommandResult releaseAfterRotation(WorkFilter filter, AuditInfo audit) {
    return new WorkCommands(context).execute(CommandSpec.release(false), filter, audit);
  }

  @Override
  public CommandResult resolve(WorkFilter filter, Evidence<?> evidence, AuditInfo audit) {
    return new WorkCommands(context).resolve(filter, evidence, audit);
  }

  @Override
  public List<ScopeView> scopes() {
    context.store();
    return context.allScopes();
  }

  @Override
  public long disableScope(String scope, AuditInfo audit) {
    ScopeDisabler disabler = new ScopeDisabler(context.store(), context.dataSource());
    Identifiers.check("scope id", scope);
    return context.dryRun()
        ? disabler.dryRun(scope, context.complete(audit))
        : disabler.disable(scope, context.complete(audit), DISABLE_TIMEOUT);
  }

  @Override
  public boolean pause(FlowTarget target, AuditInfo audit) {
    return flow(target, audit).pause();
  }

  @Override
  public boolean resume(FlowTarget target, AuditInfo audit) {
    return flow(target, audit).resume();
  }

  @Override
  public void overrideLimit(FlowTarget target, Limit limit, AuditInfo audit) {
    flow(target, audit).overrideLimit(limit);
  }

  @Override
  public boolean resetLimit(FlowTarget target, AuditInfo audit) {
    return flow(target, audit).resetLimit();
  }

  private FlowCommand flow(FlowTarget target, AuditInfo audit) {
    return new FlowCommand(context, target, context.complete(audit));
  }

  @Override
  public List<PauseView> pauses() {
    context.store();
    return context.query(FlowSql.PAUSES, new Binds()).map(FlowSql::pause);
  }

  @Override
  public List<ProviderView> providers() {
    context.store();
    return context.query(FlowSql.PROVIDERS, new Binds()).map(FlowSql::provider);
  }

  @Override
  public Optional<FlowWait> waiting(WorkView work) {
    return new WorkQueries(context).waiting(work);
  }

  @Override
  public List<ScheduleView> schedules(String search, int limit) {
    return new Schedules(context).list(search, limit);
  }

  @Override
  public List<ScheduleView.Count> scheduleCounts() {
    return new Schedules(context).counts();
  }

  @Override
  public boolean pauseSchedule(String scope, String name, AuditInfo audit) {
    return new Schedules(context).pause(scope, name, audit);
  }

  @Override
  public boolean resumeSchedule(String scope, String name, AuditInfo audit) {
    return new Schedules(context).resume(scope, name, audit);
  }

  @Override
  public boolean deleteSchedule(String scope, String name, AuditInfo audit) {
    return new Schedules(context).delete(scope, name, audit);
  }

  @Override
  public List<FailoverView> failovers() {
    return failoverAdmin().list();
  }

  @Override
  public void acknowledgeFailover(int failoverId, AuditInfo audit) {
    failoverAdmin().acknowledge(failoverId, context.complete(audit));
  }

  @Override
  public long confirmNoDataLoss(int failoverId, AuditInfo audit) {
    return failoverAdmin().confirmNoDataLoss(failoverId, context.complete(audit));
  }

  @Override
  public boolean prepareSwitchover(Duration pause) {
    return failoverAdmin()
        .prepareSwitchover(pause, () -> list(WorkFilter.byState(WorkState.LEASED), 1).isEmpty());
  }

  private Failovers failoverAdmin() {
    context.store();
    return new Failovers(context);
  }

  @Override
  public List<WorkerView> workers() {
    return new Workers(context).list();
  }

  @Override
  public boolean drain(UUID workerId) {
    return new Workers(context).setDraining(workerId, true);
  }

  @Override
  public boolean resume(UUID workerId) {
    return new Workers(context).setDraining(workerId, false);
  }
}

package dev.handofffence.internal.operator;

import dev.handofffence.Evidence;
import dev.handofffence.Limit;
import dev.handofffence.WorkState;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.ActiveStore;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.store.LookupSql;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.StoreIdentity;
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
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import javax.sql.DataSource;

/** Implements {@link WorkOperator}. Each call uses the epoch that is active at that time. */
public final class StoreOperator implements WorkOperator {

  private static final Duration DISABLE_TIMEOUT = Duration.ofMinutes(1);

  private static final int MAX_ROWS = 1_000;

  /** Limited because row-level security compares each row with every scope in the batch. */
  private static final int SCOPES_PER_QUERY = 100;

  private final DataSource dataSource;
  private final boolean dryRun;
  private final Consumer<CommandResult> listener;

  public StoreOperator(DataSource dataSource) {
    this(Objects.requireNonNull(dataSource, "login"), false, done -> {});
  }

  private StoreOperator(DataSource dataSource, boolean dryRun, Consumer<CommandResult> listener) {
    this.dataSource = dataSource;
    this.dryRun = dryRun;
    this.listener = listener;
  }

  @Override
  public WorkOperator dryRun() {
    return new StoreOperator(dataSource, true, listener);
  }

  @Override
  public WorkOperator onProgress(Consumer<CommandResult> next) {
    return new StoreOperator(dataSource, dryRun, next);
  }

  @Override
  public WorkStatistics statistics(WorkStatistics.Period period) {
    return readStatistics(period, StatisticsSql.ALL);
  }

  @Override
  public WorkStatistics statistics(WorkStatistics.Period period, String contract) {
    return readStatistics(period, Identifiers.check("contract", contract));
  }

  private WorkStatistics readStatistics(WorkStatistics.Period period, String contract) {
    Binds binds = StatisticsSql.binds(Objects.requireNonNull(period, "period"), contract);
    List<WorkCount> unfinished =
        counts(CountSql.UNFINISHED).stream()
            .filter(
                count -> contract.equals(StatisticsSql.ALL) || contract.equals(count.contract()))
            .toList();
    return StatisticsSql.read(query(StatisticsSql.READ, binds), period, unfinished);
  }

  @Override
  public List<WorkCount> counts() {
    return counts(CountSql.COUNTS);
  }

  private List<WorkCount> counts(Statement statement) {
    Map<List<Object>, WorkCount> counts = new LinkedHashMap<>();
    store();
    for (Long[] scopes : scopeKeyBatches(WorkFilter.all())) {
      query(Script.of(SearchSql.PREAMBLE, statement), new Binds().set(SearchSql.SCOPE_KEYS, scopes))
          .of(statement)
          .stream()
          .map(CountSql::read)
          .forEach(
              count ->
                  counts.merge(
                      List.of(count.contract(), count.status(), count.code()),
                      count,
                      StoreOperator::sum));
    }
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

  @Override
  public List<WorkView> list(WorkFilter filter, int limit) {
    Arguments.between("limit", limit, 1, MAX_ROWS);
    if (filter.jobs().isPresent()) {
      throw Arguments.invalid("WorkFilter.exactly() applies only to commands");
    }

    List<WorkView> found = new ArrayList<>();
    store();
    for (Long[] scopes : scopeKeyBatches(filter)) {
      found.addAll(new Search(dataSource, filter, scopes, Search.listSource(filter)).first(limit));
    }
    found.sort(Comparator.comparing((WorkView work) -> work.workId().toString()).reversed());
    return List.copyOf(found.subList(0, Math.min(limit, found.size())));
  }

  @Override
  public WorkDetails details(WorkView work) {
    return WorkDetailsSql.details(work, query(WorkDetailsSql.READ, WorkDetailsSql.binds(work)));
  }

  @Override
  public Optional<WorkContent> content(WorkView work) {
    return AutocommitConnection.<Optional<WorkContent>>withAnyIsolation(
        dataSource,
        "Reading the content of a job",
        connection ->
            LookupSql.find(connection, work.scope(), work.key(), work.contractName())
                .flatMap(StoredContent::of));
  }

  @Override
  public List<WorkError> errors(WorkView work) {
    return query(
            Script.of(CommandPreambleSql.PREAMBLE, FailingCallSql.ERRORS),
            WorkDetailsSql.binds(work))
        .of(FailingCallSql.ERRORS)
        .map(FailingCallSql::readError);
  }

  @Override
  public List<FailingCall.Count> failingCallCounts() {
    return calls(WorkFilter.all()).counts();
  }

  @Override
  public List<FailingCall> failingCalls(WorkFilter filter, int limit) {
    Arguments.between("limit", limit, 1, MAX_ROWS);
    return calls(filter).list(filter, limit);
  }

  @Override
  public CommandResult retryCalls(WorkFilter filter, AuditInfo audit) {
    return calls(filter).retry(filter, complete(audit), dryRun, listener);
  }

  private FailingCalls calls(WorkFilter filter) {
    return new FailingCalls(dataSource, store(), scopeKeyBatches(filter));
  }

  @Override
  public List<WorkConflict> conflicts() {
    store();
    return query(ConflictSql.LIST, new Binds()).of(ConflictSql.CONFLICTS).map(ConflictSql::read);
  }

  @Override
  public boolean acknowledge(WorkConflict conflict, AuditInfo audit) {
    UUID id = conflict.work().workId();
    if (dryRun) {
      return conflicts().stream()
          .anyMatch(open -> open.work().workId().equals(id) && open.number() == conflict.number());
    }
    store();
    Binds binds =
        new Command(CommandKind.ACKNOWLEDGE, conflict.work().scope(), complete(audit), "")
            .binds(List.of(id))
            .set(CommandPreambleSql.WORK_ID, id)
            .set(OutcomeSql.ENTRY, conflict.number());
    RoundTrip acknowledge =
        new RoundTrip().add(CommandSql.BEGIN, binds).add(ConflictSql.ACKNOWLEDGE, binds);
    return AutocommitConnection.with(
        dataSource,
        "Acknowledging a conflict",
        connection -> !acknowledge.send(connection, null).of(ConflictSql.DELETED).isEmpty());
  }

  @Override
  public CommandResult retry(WorkFilter filter, AuditInfo audit) {
    return execute(CommandSpec.retry(filter), filter, audit);
  }

  @Override
  public CommandResult reschedule(WorkFilter filter, Instant runAt, AuditInfo audit) {
    return execute(
        CommandSpec.reschedule(filter, Arguments.startTime("runAt", runAt)), filter, audit);
  }

  @Override
  public CommandResult cancel(WorkFilter filter, AuditInfo audit) {
    return execute(CommandSpec.cancel(), filter, audit);
  }

  @Override
  public CommandResult releaseAfterRestore(WorkFilter filter, AuditInfo audit) {
    return execute(CommandSpec.release(true), filter, audit);
  }

  @Override
  public CommandResult releaseAfterRotation(WorkFilter filter, AuditInfo audit) {
    return execute(CommandSpec.release(false), filter, audit);
  }

  @Override
  public CommandResult resolve(WorkFilter filter, Evidence<?> evidence, AuditInfo audit) {
    if (evidence.isUnknown()) {
      throw Arguments.invalid(
          "evidence must be applied(), notApplied() or rejected(), but was unknown()");
    }
    KnownResult result = KnownResult.of(evidence, this::isJson);
    return execute(CommandSpec.resolve(CommandKind.RESOLVE, evidence, result), filter, audit);
  }

  private boolean isJson(String text) {
    return query(CommandSql.IS_JSON, new Binds().set(CommandSql.TEXT, text))
        .of(CommandSql.VALIDATE_JSON)
        .single()
        .get(CommandSql.VALID_JSON);
  }

  private CommandResult execute(CommandSpec spec, WorkFilter filter, AuditInfo audit) {

    StoreIdentity store = store();

    AuditInfo complete = complete(audit);
    List<Long[]> scopes = scopeKeyBatches(filter);
    if (spec.result() != null && !filter.namesJobs() && totalChanged(spec, complete, scopes) > 0) {
      // The command is a repeat, and the filter may match another job by now.
      return CommandResult.of(dryRun ? 0 : 1, Map.of());
    }
    CommandResult sum =
        new BulkCommand(dataSource, store, spec, complete, filter, dryRun, listener)
            .execute(scopes);
    return dryRun || audit.commandId().isEmpty()
        ? sum
        : CommandResult.of(totalChanged(spec, complete, scopes), sum.refused());
  }

  /** Counts the jobs changed by this and all earlier calls with the same command ID. */
  private long totalChanged(CommandSpec spec, AuditInfo audit, List<Long[]> scopes) {
    Binds binds =
        new Binds()
            .set(CommandSql.COMMAND_ID, audit.commandId().orElseThrow())
            .set(CommandSql.FINGERPRINT, Command.fingerprint(spec.kind(), audit, spec.content()));
    long changed = 0;
    for (Long[] batch : scopes) {
      Rows count =
          query(CommandSql.COUNT, binds.set(SearchSql.SCOPE_KEYS, batch))
              .of(CommandSql.COUNT_CHANGED);
      changed += count.single().get(CommandSql.CHANGED);
    }
    return changed;
  }

  private AuditInfo complete(AuditInfo audit) {
    return audit
        .actor(audit.actor().orElseGet(this::currentRole))
        .commandId(audit.commandId().orElseGet(() -> UUID.randomUUID().toString()));
  }

  private String currentRole() {
    return AutocommitConnection.withAnyIsolation(
        dataSource,
        "Reading the current role",
        connection -> connection.getMetaData().getUserName());
  }

  private void rejectDryRun(String method) {
    if (dryRun) {
      throw Arguments.invalid(method + "() does not support dry runs");
    }
  }

  @Override
  public List<ScopeView> scopes() {
    store();
    return allScopes();
  }

  private List<ScopeView> allScopes() {
    List<ScopeView> all = new ArrayList<>();
    String after = "";
    List<ScopeView> page;
    do {
      Binds binds = new Binds().set(ScopeListSql.AFTER, after).set(ScopeListSql.LIMIT, MAX_ROWS);
      page = query(ScopeListSql.LIST, binds).of(ScopeListSql.PAGE).map(ScopeListSql::view);
      all.addAll(page);
      after = page.isEmpty() ? after : page.get(page.size() - 1).scope();
    } while (page.size() == MAX_ROWS);
    return all;
  }

  @Override
  public long disableScope(String scope, AuditInfo audit) {
    if (dryRun) {
      return new ScopeDisabler(store(), dataSource)
          .dryRun(Identifiers.check("scope id", scope), complete(audit));
    }
    return new ScopeDisabler(store(), dataSource)
        .disable(Identifiers.check("scope id", scope), complete(audit), DISABLE_TIMEOUT);
  }

  @Override
  public boolean pause(FlowTarget target, AuditInfo audit) {
    return flow("pause", target, audit).pause();
  }

  @Override
  public boolean resume(FlowTarget target, AuditInfo audit) {
    return flow("resume", target, audit).resume();
  }

  @Override
  public void overrideLimit(FlowTarget target, Limit limit, AuditInfo audit) {
    flow("overrideLimit", target, audit).overrideLimit(limit);
  }

  @Override
  public boolean resetLimit(FlowTarget target, AuditInfo audit) {
    return flow("resetLimit", target, audit).resetLimit();
  }

  private FlowCommand flow(String method, FlowTarget target, AuditInfo audit) {
    rejectDryRun(method);
    return new FlowCommand(dataSource, store(), target, complete(audit));
  }

  @Override
  public List<PauseView> pauses() {
    store();
    return query(Script.of(FlowSql.PAUSES), new Binds()).of(FlowSql.PAUSES).map(FlowSql::pause);
  }

  @Override
  public List<ProviderView> providers() {
    store();
    return query(Script.of(FlowSql.PROVIDERS), new Binds())
        .of(FlowSql.PROVIDERS)
        .map(FlowSql::provider);
  }

  @Override
  public Optional<FlowWait> waiting(WorkView work) {
    Binds binds =
        CommandPreambleSql.scope(work.scope()).set(FlowSql.CONTRACT_NAME, work.contractName());
    return work.state() == WorkState.READY
        ? query(Script.of(FlowSql.WAIT), binds)
            .of(FlowSql.WAIT)
            .optional()
            .flatMap(FlowSql::waiting)
        : Optional.empty();
  }

  @Override
  public List<ScheduleView> schedules(String search, int limit) {
    Binds binds =
        new Binds()
            .set(ScheduleAdminSql.NAME, Arguments.length("search", search, 0, 200))
            .set(ScheduleAdminSql.LIMIT, Arguments.between("limit", limit, 1, MAX_ROWS));
    store();
    return query(Script.of(ScheduleAdminSql.LIST), binds)
        .of(ScheduleAdminSql.LIST)
        .map(ScheduleAdminSql::view);
  }

  @Override
  public List<ScheduleView.Count> scheduleCounts() {
    store();
    return query(Script.of(ScheduleAdminSql.COUNTS), new Binds())
        .of(ScheduleAdminSql.COUNTS)
        .map(ScheduleAdminSql::count);
  }

  @Override
  public boolean pauseSchedule(String scope, String name, AuditInfo audit) {
    rejectDryRun("pauseSchedule");
    return new ScheduleCommand(dataSource, store(), scope, name, complete(audit))
        .run(CommandKind.PAUSE_SCHEDULE, ScheduleAdminSql.PAUSE);
  }

  @Override
  public boolean resumeSchedule(String scope, String name, AuditInfo audit) {
    rejectDryRun("resumeSchedule");
    return new ScheduleCommand(dataSource, store(), scope, name, complete(audit))
        .run(CommandKind.RESUME_SCHEDULE, ScheduleAdminSql.RESUME);
  }

  @Override
  public boolean deleteSchedule(String scope, String name, AuditInfo audit) {
    rejectDryRun("deleteSchedule");
    return new ScheduleCommand(dataSource, store(), scope, name, complete(audit))
        .run(CommandKind.DELETE_SCHEDULE, ScheduleAdminSql.DELETE);
  }

  @Override
  public List<FailoverView> failovers() {
    store();
    return new Failovers(dataSource).list();
  }

  @Override
  public void acknowledgeFailover(int failoverId, AuditInfo audit) {
    rejectDryRun("acknowledgeFailover");
    store();
    new Failovers(dataSource).acknowledge(failoverId, complete(audit));
  }

  @Override
  public long confirmNoDataLoss(int failoverId, AuditInfo audit) {
    rejectDryRun("confirmNoDataLoss");
    store();
    return new Failovers(dataSource).confirmNoDataLoss(failoverId, complete(audit));
  }

  @Override
  public boolean prepareSwitchover(Duration pause) {
    rejectDryRun("prepareSwitchover");
    store();
    return new Failovers(dataSource)
        .prepareSwitchover(pause, () -> list(WorkFilter.byState(WorkState.LEASED), 1).isEmpty());
  }

  @Override
  public List<WorkerView> workers() {
    store();
    return query(WorkerListSql.LIST, new Binds().set(WorkerListSql.LIMIT, MAX_ROWS))
        .of(WorkerListSql.WORKERS)
        .map(WorkerListSql::view);
  }

  @Override
  public boolean drain(UUID workerId) {
    return setDraining(workerId, true);
  }

  @Override
  public boolean resume(UUID workerId) {
    return setDraining(workerId, false);
  }

  private boolean setDraining(UUID workerId, boolean drain) {
    Objects.requireNonNull(workerId, "workerId");
    if (dryRun) {
      return workers().stream()
          .anyMatch(w -> w.workerId().equals(workerId) && w.stoppedAt().isEmpty());
    }
    store();
    Binds binds =
        new Binds().set(WorkerListSql.WORKER_ID, workerId).set(WorkerListSql.DRAIN, drain);
    return AutocommitConnection.with(
        dataSource,
        "Draining or resuming a worker",
        connection ->
            !new RoundTrip()
                .add(WorkerListSql.REQUEST, binds)
                .send(connection, null)
                .of(WorkerListSql.SET_DRAINING)
                .isEmpty());
  }

  /** Returns the store identity, or throws if the schema is incompatible. */
  private StoreIdentity store() {
    return ActiveStore.find(dataSource, null, null);
  }

  private List<Long[]> scopeKeyBatches(WorkFilter filter) {
    List<Long> keys =
        filter.scope().isPresent()
            ? List.of(ScopeKey.of(filter.scope().get()))
            : allScopes().stream().map(t -> ScopeKey.of(t.scope())).toList();
    List<Long[]> batch = new ArrayList<>();
    for (int from = 0; from < keys.size(); from += SCOPES_PER_QUERY) {
      batch.add(
          keys.subList(from, Math.min(from + SCOPES_PER_QUERY, keys.size())).toArray(Long[]::new));
    }
    return batch;
  }

  private Results query(Script script, Binds binds) {
    return AutocommitConnection.withAnyIsolation(
        dataSource,
        "An operator query",
        connection -> new RoundTrip().add(script, binds).send(connection, null));
  }
}

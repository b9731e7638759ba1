package dev.handofffence.internal.operator;

import dev.handofffence.Evidence;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.operator.SearchSql.Source;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.store.ActiveStore;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.store.LookupSql;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.ScopeView;
import dev.handofffence.operator.WorkContent;
import dev.handofffence.operator.WorkCount;
import dev.handofffence.operator.WorkDetails;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import dev.handofffence.operator.WorkerView;
import java.time.Duration;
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
import org.jspecify.annotations.Nullable;

/** The operator's side of a store, whichever epoch is active at the time of a call. */
public final class StoreOperator implements WorkOperator {

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** Of one list. */
  private static final int MOST = 1_000;

  /** Of one search: row-level security compares each row with all of them. */
  private static final int SCOPES = 100;

  private final DataSource login;
  private final boolean isDry;
  private final Consumer<CommandResult> listener;

  /** Opens nothing. */
  public StoreOperator(DataSource login) {
    this(Objects.requireNonNull(login, "login"), false, done -> {});
  }

  private StoreOperator(DataSource login, boolean isDry, Consumer<CommandResult> listener) {
    this.login = login;
    this.isDry = isDry;
    this.listener = listener;
  }

  @Override
  public WorkOperator dryRun() {
    return new StoreOperator(login, true, listener);
  }

  @Override
  public WorkOperator onProgress(Consumer<CommandResult> next) {
    return new StoreOperator(login, isDry, next);
  }

  @Override
  public List<WorkCount> counts() {
    Map<List<Object>, WorkCount> counts = new LinkedHashMap<>();
    store();
    for (Long[] scopes : scopes(WorkFilter.all())) {
      ask(CountSql.COUNT, new Binds().set("scope_keys", scopes)).get(0).stream()
          .map(CountSql::read)
          .forEach(
              count ->
                  counts.merge(
                      List.of(count.contract(), count.state(), count.code()),
                      count,
                      StoreOperator::sum));
    }
    return counts.values().stream()
        .sorted(Comparator.comparingLong(WorkCount::count).reversed())
        .toList();
  }

  private static WorkCount sum(WorkCount a, WorkCount b) {
    Duration oldest = a.age().compareTo(b.age()) > 0 ? a.age() : b.age();
    return new WorkCount(a.contract(), a.state(), a.code(), a.count() + b.count(), oldest);
  }

  @Override
  public List<WorkView> list(WorkFilter filter, int limit) {
    Arguments.between("limit", limit, 1, MOST);

    List<WorkView> found = new ArrayList<>();
    store();
    for (Long[] scopes : scopes(filter)) {
      found.addAll(
          new Search(login, filter, scopes, Search.source(filter, Source.ALL)).first(limit));
    }
    found.sort(Comparator.comparing((WorkView work) -> work.workId().toString()).reversed());
    return List.copyOf(found.subList(0, Math.min(limit, found.size())));
  }

  @Override
  public WorkDetails details(WorkView work) {
    return WorkDetailsSql.details(work, ask(WorkDetailsSql.READ, WorkDetailsSql.binds(work)));
  }

  @Override
  public Optional<WorkContent> content(WorkView work) {
    long scope = ScopeKey.of(work.scope());
    return AutocommitConnection.<Optional<WorkContent>>withAnyIsolation(
        login,
        "Reading what a Work carries",
        connection ->
            LookupSql.find(connection, scope, work.key(), work.contractName())
                .map(StoredContent::new));
  }

  @Override
  public CommandResult retry(WorkFilter filter, AuditInfo decision) {
    return decide(Proposal.retry(), filter, decision);
  }

  @Override
  public CommandResult cancel(WorkFilter filter, AuditInfo decision) {
    return decide(Proposal.cancel(), filter, decision);
  }

  @Override
  public CommandResult releaseAfterRestore(WorkFilter filter, AuditInfo decision) {
    return decide(Proposal.release(true), filter, decision);
  }

  @Override
  public CommandResult releaseAfterRotation(WorkFilter filter, AuditInfo decision) {
    return decide(Proposal.release(false), filter, decision);
  }

  @Override
  public CommandResult resolve(WorkFilter filter, Evidence<?> evidence, AuditInfo decision) {
    if (evidence.isUnknown()) {
      throw Arguments.invalid("evidence that says nothing");
    }
    KnownResult result = KnownResult.of(evidence, this::isJson);
    return decide(
        Proposal.prove(CommandKind.RESOLVE, evidence.isApplied(), result), filter, decision);
  }

  private boolean isJson(String text) {
    return ask(CommandSql.IS_JSON, new Binds().set("text", text))
        .get(0)
        .get(0)
        .get(0, Boolean.class);
  }

  private CommandResult decide(Proposal proposal, WorkFilter filter, AuditInfo decision) {

    StoreIdentity store = store();

    AuditInfo complete = complete(decision);
    BulkCommand commands = new BulkCommand(login, store, proposal, complete, filter, isDry);
    Source source = Search.source(filter, proposal.everywhere());
    List<Long[]> scopes = scopes(filter);
    CommandResult sum = CommandResult.of(0, Map.of());
    for (Long[] some : scopes) {
      Search together = new Search(login, filter, some, source);
      Search.Page first = together.next();
      if (together.isAtEnd()) {
        sum = decide(commands, first, sum);
      } else {
        for (Long one : some) { // many Works: reading them for all scopes at once takes longer
          Search alone = new Search(login, filter, new Long[] {one}, source);
          for (Search.Page page = alone.next(); page != null; page = alone.next()) {
            sum = decide(commands, page, sum);
          }
        }
      }
    }
    return isDry || decision.commandId().isEmpty()
        ? sum
        : CommandResult.of(changedEver(proposal, complete, scopes), sum.refused());
  }

  private CommandResult decide(
      BulkCommand commands, Search.@Nullable Page page, CommandResult before) {
    CommandResult sum = before;
    if (page != null) {
      for (List<WorkView> ofScope : page.byScope()) {
        sum = sum.plus(commands.decide(ofScope));
        listener.accept(sum);
      }
    }
    return sum;
  }

  /** Counts what earlier calls with the same decision have changed as well. */
  private long changedEver(Proposal proposal, AuditInfo decision, List<Long[]> scopes) {
    Binds binds =
        new Binds()
            .set("command_id", decision.commandId().orElseThrow())
            .set("fingerprint", Command.fingerprint(proposal.kind(), decision, proposal.content()));
    long changed = 0;
    for (Long[] some : scopes) {
      Rows count = ask(CommandSql.COUNT, binds.set("scope_keys", some)).get(0);
      changed += count.get(0).get(0, Long.class);
    }
    return changed;
  }

  private AuditInfo complete(AuditInfo decision) {
    return decision
        .actor(decision.actor().orElseGet(this::currentRole))
        .commandId(decision.commandId().orElseGet(() -> UUID.randomUUID().toString()));
  }

  private String currentRole() {
    return AutocommitConnection.withAnyIsolation(
        login, "Reading the current role", connection -> connection.getMetaData().getUserName());
  }

  private void rejectDryRun(String method) {
    if (isDry) {
      throw Arguments.invalid(method + "() does not support dry runs");
    }
  }

  @Override
  public List<ScopeView> scopes() {
    store();
    return allTenants();
  }

  private List<ScopeView> allTenants() {
    List<ScopeView> all = new ArrayList<>();
    String after = "";
    List<ScopeView> page;
    do {
      Binds binds = new Binds().set("after", after).set("limit", MOST);
      page = ask(ScopeListSql.LIST, binds).get(0).map(ScopeListSql::view);
      all.addAll(page);
      after = page.isEmpty() ? after : page.get(page.size() - 1).scope();
    } while (page.size() == MOST);
    return all;
  }

  @Override
  public long disableScope(String tenant, AuditInfo decision) {
    rejectDryRun("disableScope");
    return new ScopeDisabler(store(), login)
        .disable(Identifiers.check("scope id", tenant), complete(decision), PATIENCE);
  }

  @Override
  public List<WorkerView> workers() {
    store();
    return ask(WorkerListSql.LIST, new Binds().set("limit", MOST)).get(0).map(WorkerListSql::view);
  }

  @Override
  public boolean drain(UUID workerId) {
    return request(workerId, true);
  }

  @Override
  public boolean resume(UUID workerId) {
    return request(workerId, false);
  }

  private boolean request(UUID workerId, boolean drain) {
    rejectDryRun(drain ? "drain" : "resume");
    store();
    Binds binds = new Binds().set("worker_id", workerId).set("drain", drain);
    return AutocommitConnection.with(
        login,
        "A request to a worker",
        connection ->
            !new RoundTrip()
                .add(WorkerListSql.REQUEST, binds)
                .send(connection, null)
                .get(0)
                .isEmpty());
  }

  /** Returns the store, and throws when it cannot be used. */
  private StoreIdentity store() {
    return ActiveStore.find(login, null, null);
  }

  /** Returns the keys of the scopes to look through, some hundred at a time. */
  private List<Long[]> scopes(WorkFilter filter) {
    List<Long> keys =
        filter.scope().isPresent()
            ? List.of(ScopeKey.of(filter.scope().get()))
            : allTenants().stream().map(t -> ScopeKey.of(t.scope())).toList();
    List<Long[]> some = new ArrayList<>();
    for (int from = 0; from < keys.size(); from += SCOPES) {
      some.add(keys.subList(from, Math.min(from + SCOPES, keys.size())).toArray(Long[]::new));
    }
    return some;
  }

  private List<Rows> ask(Script script, Binds binds) {
    return AutocommitConnection.withAnyIsolation(
        login,
        "A question of an operator",
        connection -> new RoundTrip().add(script, binds).send(connection, null));
  }
}

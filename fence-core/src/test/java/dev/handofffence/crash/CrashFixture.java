package dev.handofffence.crash;

import static dev.handofffence.fixture.OneDecision.TICKET;
import static dev.handofffence.fixture.OneDecision.about;
import static dev.handofffence.fixture.OneDecision.assertDone;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.Ledger;
import dev.handofffence.fixture.Provider;
import dev.handofffence.fixture.ProviderLine;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import dev.handofffence.internal.queue.Request;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.testing.history.HistoryChecker;
import dev.handofffence.testing.history.Observations;
import dev.handofffence.testing.history.Violation;
import dev.handofffence.worker.RunResult;
import dev.handofffence.worker.Worker;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import javax.sql.DataSource;

/** A database with one Work of each provider safety, for workers to take and not to finish. */
final class CrashFixture implements AutoCloseable {

  final Store store = new Store();
  final Provider provider;
  final Observations book = new Observations();
  private final Worker.Builder rescuer;
  private final Map<ProviderSafety, Request> requests = new EnumMap<>(ProviderSafety.class);
  private final List<HeldWorker> held = new ArrayList<>();
  private final Map<ProviderSafety, UUID> works = new EnumMap<>(ProviderSafety.class);

  CrashFixture() {
    Ledger.create(store.database);
    this.provider = Provider.start(book, store.database);
    this.rescuer = worker(Stops.NONE);
  }

  /** Accepts a Work of each provider safety. */
  CrashFixture enqueueAll() {
    for (ProviderSafety safety : ProviderSafety.values()) {
      accept(safety);
    }
    return this;
  }

  void accept(ProviderSafety safety) {
    requests.put(safety, Store.request(SendNotice.definition(safety), Store.SCOPE));
    works.put(safety, send(safety));
  }

  /** Sends the command of a Work once more. */
  void repeat(ProviderSafety safety) {
    send(safety);
  }

  private UUID send(ProviderSafety safety) {
    Request request = Objects.requireNonNull(requests.get(safety));
    UUID work = store.enqueue(request);
    book.enqueued(
        request.work().contract().name() + "/" + request.work().key(), work, Duration.ZERO, null);
    return work;
  }

  /** Returns a worker with the contracts of all safeties. */
  static Worker.Builder worker(
      DataSource worker,
      DataSource dispatcher,
      StoreIdentity store,
      ProviderLine provider,
      Stops stops) {
    WorkQueue queue =
        WorkQueue.builder(worker).storeId(store.storeId()).epoch(store.epoch()).build();
    return Worker.builder(queue)
        .dispatcher(dispatcher)
        .concurrency(8)
        .register(
            Arrays.stream(ProviderSafety.values())
                .map(
                    safety ->
                        new SendNotice(SendNotice.definition(safety), worker, provider, stops))
                .toArray(SendNotice[]::new));
  }

  /** Returns another worker, in this process. */
  Worker.Builder worker(Stops stops) {
    return worker(
        store.database.runtime(),
        store.database.dispatcher(),
        store.identity(),
        new ProviderLine(provider.port()),
        stops);
  }

  /** Returns another worker of this process, whose attempt waits at a stop. */
  HeldWorker hold(Stop stop) throws InterruptedException {
    HeldWorker worker = HeldWorker.at(stop, this);
    held.add(worker);
    return worker;
  }

  /** Ends all leases, as if their time had passed. */
  void expireLeases() {
    store.database.execute(
        "UPDATE durable.dispatch SET lease_expires_at = clock_timestamp() - interval '1 second'"
            + " WHERE lease_owner IS NOT NULL");
  }

  /** Ends all leases, settles them, and returns when what follows is due. */
  void loseLeases() {
    expireLeases();
    settleLeases();
    Waits.until(
        store.database,
        "SELECT count(*) = 0 FROM durable.dispatch"
            + " WHERE state = 'leased' OR state = 'ready' AND due_at > clock_timestamp()");
  }

  /** Runs a pass of a worker that has other contracts, and so settles leases and takes nothing. */
  void settleLeases() {
    store
        .worker(Store.definition(ProviderSafety.IDEMPOTENT), work -> WorkExit.succeeded(""))
        .runOnce(1, Duration.ofMinutes(5));
  }

  void cancel(ProviderSafety safety) {
    assertDone(store.operator().cancel(only(safety), TICKET));
  }

  /** Runs one pass of another worker. */
  RunResult rescue() {
    return rescuer.runOnce(100, Duration.ofMinutes(5));
  }

  /** An operator says that nothing was sent, and wants another attempt. */
  void proveNotApplied(ProviderSafety safety) {
    assertDone(store.operator().resolve(only(safety), Evidence.notApplied(), TICKET));
    if (state(safety).startsWith("suspended")) {
      assertDone(store.operator().retry(only(safety), TICKET));
    }
  }

  private WorkFilter only(ProviderSafety safety) {
    return about(Store.SCOPE, work(safety));
  }

  UUID work(ProviderSafety safety) {
    return Objects.requireNonNull(works.get(safety), "an accepted Work");
  }

  /** State, and the reason of a suspended Work behind a slash. */
  String state(ProviderSafety safety) {
    return store.state(work(safety));
  }

  /** States of the permits, oldest first. */
  String permits(ProviderSafety safety) {
    return store.permits(work(safety));
  }

  /** How often the provider was called. */
  int effects(ProviderSafety safety) {
    return provider.calls(work(safety));
  }

  /** How many handoffs the application committed. */
  int handoffs(ProviderSafety safety) {
    return Integer.parseInt(ask(safety, "SELECT count(*) FROM app.handoff"));
  }

  /** Number of the attempt and generation of the lease of each claim. */
  String claims(ProviderSafety safety) {
    return ask(
        safety,
        "SELECT string_agg(attempt || '/' || lease_generation, ' ' ORDER BY lease_generation)"
            + " FROM durable.permit");
  }

  private String ask(ProviderSafety safety, String select) {
    return store.database.queryValue(select + " WHERE work_id = '" + work(safety) + "'");
  }

  List<Violation> violations() {
    try {
      return HistoryChecker.check(store.database.superuser(), book);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Lets all workers end, and fails when the history breaks a rule of the protocol. */
  @Override
  public void close() {
    try (store;
        provider) {
      held.forEach(HeldWorker::end);
      assertThat(violations()).isEmpty();
    }
  }
}

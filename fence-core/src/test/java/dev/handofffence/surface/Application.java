package dev.handofffence.surface;

import dev.handofffence.ProviderSafety;
import dev.handofffence.TransactionRunner;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.ApplicationSchema;
import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.Store;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.jooq.DSLContext;
import org.jspecify.annotations.Nullable;

/** An application with a ledger and a provider that remembers what it was sent. */
final class Application implements AutoCloseable {

  final Store store = new Store();
  final ApplicationSchema tables = ApplicationSchema.create(store.database);
  final List<UUID> sent = new CopyOnWriteArrayList<>();

  /** An executor whose success is believed only after a handoff, as that of any application. */
  record Executor<P, R>(WorkContract<P, R> contract, Body<P, R> body)
      implements WorkExecutor<P, R> {

    @Override
    public WorkExit<R> execute(WorkContext<P, R> work) throws Exception {
      return body.run(work);
    }
  }

  /** The state of a Work after one attempt, and the exit that its executor has returned. */
  record Attempted(UUID work, WorkExit<String> exit) {}

  static WorkContract<String, String> contract(ProviderSafety safety) {
    return Store.definition(safety);
  }

  /** The provider's call. */
  String send(UUID key) {
    sent.add(key);
    return "sent";
  }

  /** The application's step: false when the ledger has the operation. */
  static boolean record(DSLContext tx, String operation) {
    return ApplicationSchema.record(tx.configuration(), operation);
  }

  WorkQueue queue() {
    return store.queue().scope(Store.SCOPE);
  }

  WorkQueue queue(TransactionRunner transactions) {
    return WorkQueue.builder(store.database.runtime()).transactions(transactions).build();
  }

  Worker.Builder worker(WorkQueue queue, WorkExecutor<?, ?>... executors) {
    return Worker.builder(queue).dispatcher(store.database.dispatcher()).register(executors);
  }

  Worker.Builder worker(WorkExecutor<?, ?>... executors) {
    return worker(queue(), executors);
  }

  /** Accepts Work and makes one attempt. */
  Attempted attempt(ProviderSafety safety, Body<String, String> body) {
    return attempt(queue(), contract(safety), body);
  }

  Attempted attempt(
      WorkQueue queue, WorkContract<String, String> contract, Body<String, String> body) {
    AtomicReference<@Nullable WorkExit<String>> exit = new AtomicReference<>();
    UUID work = store.enqueue(contract);
    worker(
            queue,
            new Executor<>(
                contract,
                given -> {
                  WorkExit<String> said = body.run(given);
                  exit.set(said);
                  return said;
                }))
        .runOnce(1, Duration.ofMinutes(5));
    return new Attempted(work, Objects.requireNonNull(exit.get(), "the executor threw"));
  }

  @Override
  public void close() {
    store.close();
  }
}

package dev.handofffence.internal.worker;

import dev.handofffence.internal.dispatch.ContractTable;
import dev.handofffence.internal.dispatch.Leases;
import dev.handofffence.internal.operator.Reconciliations;
import dev.handofffence.internal.thread.Threads;
import java.util.concurrent.Executor;

/**
 * The components that the threads of one worker share.
 *
 * @param rows the cache of stored contracts
 * @param executor runs executors and reconcilers
 * @param signals runs cancellation callbacks, which may block
 */
record WorkerContext(
    WorkerConfig config,
    Attempts attempts,
    ActiveReconciliations activeReconciliations,
    Invoker invoker,
    Leases leases,
    ContractTable rows,
    Executor executor,
    Executor signals,
    Events events) {

  static WorkerContext of(WorkerConfig config) {
    Executor executor = config.threadPool();
    Events events = new Events(config.queue().listener());
    Leases leases = new Leases(config.store(), config.workerId());
    return new WorkerContext(
        config,
        new Attempts(config.concurrency(), executor),
        new ActiveReconciliations(config.concurrency()),
        new Invoker(config, events),
        leases,
        leases.contracts(),
        executor,
        Threads.pool("signal"),
        events);
  }

  /** Returns a new reconciliation cursor, which is not thread-safe. */
  Reconciliations reconciliations() {
    return new Reconciliations(
        config.store(),
        config.contracts().reconciled().stream().map(Registrations.Key::name).toList(),
        config.contracts().reconciled().stream().map(Registrations.Key::version).toList());
  }
}

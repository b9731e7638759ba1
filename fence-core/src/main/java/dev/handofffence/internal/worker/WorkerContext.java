package dev.handofffence.internal.worker;

import dev.handofffence.internal.dispatch.ContractTable;
import dev.handofffence.internal.dispatch.Leases;
import dev.handofffence.internal.operator.Reconciliations;
import dev.handofffence.internal.thread.Threads;
import java.util.concurrent.Executor;

/**
 * State that a host and its passes share.
 *
 * @param rows the contracts that the store knows
 * @param executor where executors and reconcilers run
 * @param signals where executors are told that they should stop: their reaction may take long
 */
record WorkerContext(
    WorkerConfig options,
    Attempts attempts,
    ActiveReconciliations questions,
    Invoker invoker,
    Leases leases,
    ContractTable rows,
    Executor executor,
    Executor signals,
    Events events) {

  static WorkerContext of(WorkerConfig options) {
    Executor executor = options.threadPool();
    Events events = new Events(options.queue().listener());
    return new WorkerContext(
        options,
        new Attempts(options.concurrency(), executor),
        new ActiveReconciliations(options.concurrency()),
        new Invoker(options, events),
        new Leases(options.store(), options.workerId()),
        new ContractTable(),
        executor,
        Threads.pool("signal"),
        events);
  }

  /** Returns where suspended Work is found; for one thread. */
  Reconciliations reconciliations() {
    return new Reconciliations(
        options.store(),
        options.contracts().reconciled().stream().map(Registrations.Key::name).toList(),
        options.contracts().reconciled().stream().map(Registrations.Key::version).toList());
  }
}

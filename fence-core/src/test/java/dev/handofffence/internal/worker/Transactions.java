package dev.handofffence.internal.worker;

import dev.handofffence.TransactionRunner;
import dev.handofffence.WorkContext;

/**
 * Gives a test executor the {@link TransactionRunner} through which the worker's {@code WorkQueue}
 * runs application transactions. A real application would inject the runner into the executor.
 */
public final class Transactions {
  private Transactions() {}

  public static TransactionRunner of(WorkContext<?, ?> work) {
    return ((RunningWork<?, ?>) work).sending.transactions();
  }
}

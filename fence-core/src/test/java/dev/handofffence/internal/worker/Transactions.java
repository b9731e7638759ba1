package dev.handofffence.internal.worker;

import dev.handofffence.TransactionRunner;
import dev.handofffence.WorkContext;

/** Gives a test executor the transactions that an application would inject into it. */
public final class Transactions {
  private Transactions() {}

  public static TransactionRunner of(WorkContext<?, ?> work) {
    return ((RunningWork<?, ?>) work).sending.transactions();
  }
}

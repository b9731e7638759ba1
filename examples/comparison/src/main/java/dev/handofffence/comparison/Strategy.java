package dev.handofffence.comparison;

/**
 * The implementations of the payment job that docs/comparison.md compares. Their code is in {@link
 * DbSchedulerTasks} and {@link FencedCharge}.
 */
enum Strategy {
  PLAIN("db-scheduler, plain check"),
  LEDGER("db-scheduler, ledger"),
  LOOKUP("db-scheduler, lookup"),
  KEYED("Handoff Fence, keyed"),
  MANUAL("Handoff Fence, manual"),
  RECONCILER("Handoff Fence, reconciler");

  final String label;

  Strategy(String label) {
    this.label = label;
  }

  boolean isFenced() {
    return this == KEYED || this == MANUAL || this == RECONCILER;
  }
}

package dev.handofffence.comparison;

/** An implementation of the payment job, and a column of the matrix. */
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

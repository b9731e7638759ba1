package dev.handofffence.comparison;

/** The ways to write the payment job. Each has a table in examples/comparison/README.md. */
public enum Style {
  /** Retries with a stable idempotency key. */
  GUIDE("Plain retry with the same key"),
  /** Queries the provider before a repeat, and does not send if its authorization is too old. */
  LOOKUP("With a careful lookup"),
  /** Leaves the payment to an operator if an attempt may have sent. */
  ONCE("At most one send");

  final String heading;

  Style(String heading) {
    this.heading = heading;
  }
}

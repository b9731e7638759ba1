package dev.handofffence.benchmarks;

import java.util.List;
import java.util.Locale;

/**
 * The workloads that the benchmarks measure. In the "Whole payment" workloads, each job authorizes
 * the charge, calls the provider and marks the order as paid. Every library runs the same
 * application SQL, except that the callback of {@link #BATCH_PAYMENT} marks several orders with one
 * statement. The workloads that {@linkplain #usesSets use sets} run only in {@link SetPayments}.
 */
enum Workload {
  PAYMENT("Whole payment", 6_000),
  BATCH_PAYMENT("Whole payment, batch callback", 6_000),
  KEYLESS_PAYMENT("Whole payment, no idempotency keys", 6_000),
  SPRING_PAYMENT("Whole payment, Spring", 6_000),
  JPA_PAYMENT("Whole payment, JPA", 6_000),
  SLOW_PROVIDER("Whole payment, 200 ms provider", 8_000),
  DECLARED_PROVIDER("Whole payment, with a Provider", 6_000),
  MANY_SCOPES("Whole payment, 1,000 scopes", 6_000),
  RESTRICTED_ROLE("Whole payment, restricted role", 6_000),
  HANDOFF("Handoff and send", 6_000),
  SPRING_HANDOFF("Handoff and send, Spring", 6_000),
  ENQUEUE("Enqueue in a transaction", 8_000),
  EMPTY("Empty jobs", 40_000),
  FAILING("One retry, then a failure", 10_000),
  SET_PAYMENT("Payment in sets", 12_000),
  SET_DENIALS("Payment in sets, 10% denials", 12_000),
  SET_SCOPES("Payment in sets, 1,000 scopes", 6_000),
  SET_SPRING("Payment in sets, Spring", 12_000),
  SET_RESTRICTED("Payment in sets, restricted role", 12_000);

  final String title;
  final int jobs;

  Workload(String title, int jobs) {
    this.title = title;
    this.jobs = jobs;
  }

  /** The name on the command line. */
  String key() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  boolean callsProvider() {
    return this != ENQUEUE && this != EMPTY && this != FAILING;
  }

  boolean marksPaid() {
    return callsProvider() && this != HANDOFF && this != SPRING_HANDOFF;
  }

  boolean usesSpring() {
    return this == SPRING_PAYMENT
        || this == JPA_PAYMENT
        || this == SPRING_HANDOFF
        || this == SET_SPRING;
  }

  boolean usesSets() {
    return compareTo(SET_PAYMENT) >= 0;
  }

  boolean isRestricted() {
    return this == RESTRICTED_ROLE || this == SET_RESTRICTED;
  }

  boolean denies(int customer) {
    return this == SET_DENIALS && customer * 37 % 100 < 10;
  }

  /** The JPA entities lack the distribution column. */
  boolean runsOnCitus() {
    return this != JPA_PAYMENT;
  }

  /**
   * The lowest acceptable throughput relative to db-scheduler; 0 if there is no bound. The median
   * of {@link #PAYMENT} varies from 0.45 to 0.62 between runs, so a higher bound would fail by
   * chance.
   */
  double minimumRatio() {
    return switch (this) {
      case PAYMENT -> 0.42;
      case BATCH_PAYMENT -> 0.78;
      case SET_PAYMENT -> 2.5;
      case SET_SPRING, SET_RESTRICTED -> 2;
      case SET_DENIALS -> 1.5;
      case SET_SCOPES -> 1;
      default -> 0;
    };
  }

  /** Like {@link #minimumRatio}, relative to db-scheduler with set-based SQL. */
  double minimumRatioToSets() {
    return switch (this) {
      case SET_PAYMENT -> 1.4;
      case SET_SPRING, SET_RESTRICTED -> 1.12;
      default -> 0;
    };
  }

  /**
   * The most statements that Handoff Fence may run for each job. Unlike the throughput, this count
   * hardly varies, so it reveals one additional statement for each payment.
   */
  double maximumStatements() {
    return switch (this) {
      case PAYMENT -> 8.9;
      case BATCH_PAYMENT -> 5.9;
      default -> Double.POSITIVE_INFINITY;
    };
  }

  int scopes() {
    return this == MANY_SCOPES || this == SET_SCOPES ? 1000 : 1;
  }

  /** Consecutive orders are in different scopes. For sets, a scope has different customers. */
  int scopeOf(int order) {
    return (usesSets() ? order + order / Shop.CUSTOMERS * 167 : order) % scopes();
  }

  int concurrency() {
    return this == SLOW_PROVIDER ? 200 : 32;
  }

  int providerMillis() {
    return this == SLOW_PROVIDER ? 200 : 0;
  }

  List<Library> libraries() {
    return this == PAYMENT || this == SLOW_PROVIDER
        ? List.of(Library.FENCE, Library.DB_SCHEDULER, Library.JDBC)
        : List.of(Library.FENCE, Library.DB_SCHEDULER);
  }
}

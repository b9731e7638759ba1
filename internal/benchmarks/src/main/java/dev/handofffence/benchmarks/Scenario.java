package dev.handofffence.benchmarks;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * The workloads that model a deployment instead of loopback and empty tables. If the last contender
 * is db-scheduler, the first column is compared with its figure in the same round.
 */
enum Scenario {
  SIZING(
      Kind.SIZING,
      0,
      0,
      List.of(
          Contender.FENCE,
          Contender.UNPREPARED,
          Contender.DEFAULT_DB_SCHEDULER,
          Contender.DB_SCHEDULER)),
  STARTUP(Kind.STARTUP, 0, 0, List.of(Contender.FENCE, Contender.DEFAULT_DB_SCHEDULER)),
  CHECKOUT(Kind.CHECKOUT, 0, 10, List.of(Contender.FENCE, Contender.DB_SCHEDULER)),
  CHECKOUT_FEATURES(
      Kind.CHECKOUT,
      0,
      10,
      Stream.concat(Contender.FEATURES.stream(), Stream.of(Contender.DB_SCHEDULER)).toList()),
  DEFAULTS_2MS(Kind.BACKLOG, 2, 2, List.of(Contender.FENCE, Contender.DEFAULT_DB_SCHEDULER)),
  DEFAULTS_10MS(Kind.BACKLOG, 10, 10, List.of(Contender.FENCE, Contender.DEFAULT_DB_SCHEDULER)),
  SLOW_CALLBACK(
      Kind.SLOW_CALLBACK, 10, 10, List.of(Contender.FENCE, Contender.DEFAULT_DB_SCHEDULER)),
  OLD_SNAPSHOT(Kind.OLD_SNAPSHOT, 0, 0, List.of(Contender.FENCE)),
  OLD_SNAPSHOT_FEATURES(Kind.OLD_SNAPSHOT, 0, 0, Contender.FEATURES),
  LONG_REPORT(
      Kind.LONG_REPORT,
      0,
      0,
      List.of(
          Contender.FENCE,
          Contender.BEST_CASE_DB_SCHEDULER,
          Contender.STAGGERED_DB_SCHEDULER,
          Contender.DEFAULT_DB_SCHEDULER)),
  AGED_STORE(Kind.AGED, 0, 0, List.of(Contender.FENCE)),
  GENERATOR(Kind.GENERATOR, 0, 0, List.of(Contender.FENCE));

  /** What a trial does, with the titles of the figures that it returns. */
  enum Kind {
    SIZING(
        "Database CPU at five payments per second (% of a core)",
        "Database CPU when idle (% of a core)",
        "WAL per payment (KB)",
        "Storage per payment (KB)",
        "Statements per payment",
        "Statements in an idle minute"),
    STARTUP("Time to the first charge (ms)", "First jOOQ query before that (ms)"),
    CHECKOUT("Median checkout (ms)", "p99 (ms)"),
    BACKLOG("Orders paid per second"),
    SLOW_CALLBACK("Orders paid per second", "Most orders charged but not paid"),
    OLD_SNAPSHOT("Buffer accesses per payment", "Server CPU (ms/payment)"),
    LONG_REPORT(
        "Buffer accesses per payment",
        "Server CPU (ms/payment)",
        "Median wait (ms)",
        "p99 wait (ms)"),
    GENERATOR("Buffer accesses after real jobs", "After generated jobs"),
    AGED("WAL per payment (KB)");

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
    final List<String> columns;

    Kind(String... columns) {
      this.columns = List.of(columns);
    }
  }

  final Kind kind;

  /** The round trip between the application and the primary. */
  final Duration roundTrip;

  /** The round trip to the synchronous standby; zero if there is none. */
  final Duration commit;

  @SuppressWarnings("ImmutableEnumChecker") // the lists are immutable
  final List<Contender> contenders;

  Scenario(Kind kind, int roundTripMillis, int commitMillis, List<Contender> contenders) {
    this.kind = kind;
    this.roundTrip = Duration.ofMillis(roundTripMillis);
    this.commit = Duration.ofMillis(commitMillis);
    this.contenders = contenders;
  }

  /** Returns the contender with which the others are compared, unless it is Handoff Fence. */
  Contender last() {
    return contenders.getLast();
  }

  /** The name on the command line. */
  String key() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}

package dev.handofffence.internal.lifecycle;

import dev.handofffence.internal.lifecycle.Books.Behavior;

/**
 * The random design of the application and the provider in one {@link BookedHistory}.
 *
 * @param settings the job's settings, in the notation of {@link Scenario}
 * @param unnamedShare the share of successes that are reported without a reference
 * @param retriesDeclines whether some declines are reported as transient failures
 */
record BookedApplication(
    Books.Terms terms,
    String settings,
    Naming naming,
    Webhooks webhooks,
    double unnamedShare,
    boolean reconciles,
    boolean namesDeclines,
    boolean retriesDeclines,
    boolean checksSettlements) {

  /** Which reports name their payment. */
  enum Naming {
    ALL,
    /** As in the README, an attempt names its success, but not its decline. */
    SUCCESSES,
    /** Without references, there are no webhooks, pending exits or settlement reports. */
    NONE,
    /** Webhooks name their payment, but some or all other successes do not. */
    MIXED,
    /** The provider accepts every request without an ID, which only its later reports have. */
    LATER
  }

  /** Which events the application receives. */
  enum Webhooks {
    ALL,
    FAILURES,
    NONE
  }

  static BookedApplication random(Timeline time, Naming naming) {
    Behavior behavior = time.pick("world", Behavior.values());
    String safety =
        switch (behavior) {
          case UNKEYED -> time.pick("safety", "unkeyed", "unkeyed", "manual");
          case RESUMES -> time.pick("safety", "unkeyed", "keyed", "idempotent");
          case REPLAYS, CURRENT, FREES -> "keyed";
        };
    boolean hasReferences = naming != Naming.NONE;
    Webhooks subscribed =
        time.pick("world", Webhooks.ALL, Webhooks.ALL, Webhooks.FAILURES, Webhooks.NONE);
    Webhooks webhooks = hasReferences ? subscribed : Webhooks.NONE;
    boolean reconciles = time.chance("world", 0.7) && !safety.equals("manual");
    double usualShare = time.pick("world", 0.0, 0.0, 0.5, 1.0);
    double pendingShare = naming == Naming.LATER ? 1 : usualShare;
    boolean learnsOutcomes = hasReferences && (reconciles || webhooks == Webhooks.ALL);
    double unnamedIfMixed = time.pick("world", 1.0, 1.0, 0.3);
    double unnamedShare =
        switch (naming) {
          case ALL, SUCCESSES, LATER -> 0;
          case MIXED -> unnamedIfMixed;
          case NONE -> 1;
        };
    boolean namesDeclines =
        (time.chance("world", 0.5) && naming == Naming.MIXED) || naming == Naming.ALL;
    boolean retriesDeclines = time.chance("world", 0.15);
    boolean checksSettlements = time.chance("world", 0.2) && hasReferences;
    double returnShare = time.chance("world", 0.25) || behavior == Behavior.RESUMES ? 0.7 : 0;
    return new BookedApplication(
        new Books.Terms(behavior, learnsOutcomes ? pendingShare : 0, returnShare),
        safety + " attempts=4" + (reconciles ? "" : " no-reconciler"),
        naming,
        webhooks,
        unnamedShare,
        reconciles,
        namesDeclines,
        retriesDeclines,
        checksSettlements);
  }
}

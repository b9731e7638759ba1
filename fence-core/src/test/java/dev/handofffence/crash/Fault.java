package dev.handofffence.crash;

import static dev.handofffence.ProviderSafety.IDEMPOTENT;
import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;

import dev.handofffence.crash.ChangedProduct.Change;
import dev.handofffence.testing.history.Rule;
import java.time.Duration;
import java.util.List;

/**
 * Mistakes that the product could have, each with a course of events in which it does harm and the
 * rule that the harm breaks.
 */
enum Fault {
  EXECUTOR_BEGINS_THOUGH_THE_COMMIT_OF_ITS_PERMIT_FAILED(Rule.NO_PERMIT_NO_EFFECT) {
    @Override
    void play(CrashFixture scene) throws Exception {
      scene.accept(IDEMPOTENT);
      scene.worker(Stops.NONE).runOnce(1, Duration.ofMinutes(5));
    }

    @Override
    List<Change> changes() {
      return List.of(
          new Change(
              "worker/Claimer",
              "c -> engine.context().leases().claim(c, partitions, slots, maxPerPartition)",
              """
          c -> {
            c.setAutoCommit(false);
            var lost = engine.context().leases().claim(c, partitions, slots, maxPerPartition);
            c.rollback();
            c.setAutoCommit(true);
            return lost;
          }"""));
    }
  },

  END_DOES_NOT_NAME_ITS_CLAIM(Rule.NO_EFFECT_MEANS_NONE) {
    @Override
    void play(CrashFixture scene) throws Exception {
      scene.accept(PROVIDER_KEYED);
      HeldWorker late = scene.hold(Stop.BEGUN);
      scene.loseLeases();
      HeldWorker current = scene.hold(Stop.SENT);
      late.goOn();
      current.goOn();
    }

    @Override
    List<Change> changes() {
      return List.of(
          new Change("dispatch/SettleSql", "LeaseBatch.isOwned(ROW)", "IS_LEASED"),
          new Change("dispatch/LeaseBatch", ".and(row.LEASE_GENERATION.eq(generation))", ""));
    }
  },

  UNKNOWN_OUTCOME_IS_REPEATED_WHERE_IT_MUST_NOT(Rule.UNKNOWN_OUTCOME_IS_NOT_REPEATED) {
    @Override
    void play(CrashFixture scene) throws Exception {
      scene.accept(RECONCILE_BEFORE_RETRY);
      scene.hold(Stop.SENT);
      scene.loseLeases();
      scene.rescue();
    }

    @Override
    List<Change> changes() {
      return List.of(
          new Change(
              "dispatch/TransitionRules",
              "ambiguous.and(reconciled.or(manual))",
              "manual.and(reconciled)"));
    }
  },

  HANDOFF_LOCKS_NOTHING(Rule.HANDOFF_HOLDS_ITS_CLAIM) {
    @Override
    void play(CrashFixture scene) throws Exception {
      scene.accept(PROVIDER_KEYED);
      HeldWorker open = scene.hold(Stop.DECIDED);
      scene.expireLeases();
      scene.settleLeases();
      open.goOn();
    }

    @Override
    List<Change> changes() {
      return List.of(
          new Change(
              "handoff/HandoffRowsSql",
              ".forNoKeyUpdate() .asTable(WORK_ROW)",
              ".asTable(WORK_ROW)"),
          new Change(
              "handoff/HandoffRowsSql",
              ".forKeyShare() .asTable(DISPATCH_ROW)",
              ".asTable(DISPATCH_ROW)"),
          new Change(
              "handoff/HandoffRowsSql",
              ".forNoKeyUpdate() .asTable(PERMIT_ROW)",
              ".asTable(PERMIT_ROW)"));
    }
  },

  LOST_LEASE_IS_NEVER_SETTLED(Rule.EVERY_WORK_ENDS) {
    @Override
    void play(CrashFixture scene) throws Exception {
      scene.accept(IDEMPOTENT);
      scene.hold(Stop.BEGUN);
      scene.expireLeases();
      scene.rescue();
      scene.book.atRest();
    }

    @Override
    List<Change> changes() {
      return List.of(
          new Change(
              "worker/Claimer", "if (!overdue.isEmpty()) {", "if (overdue.size() > 10_000) {"));
    }
  },

  DOUBT_DOES_NOT_STOP_A_CANCELLATION(Rule.NO_FAILURE_IN_DOUBT) {
    @Override
    void play(CrashFixture scene) throws Exception {
      scene.accept(PROVIDER_KEYED);
      scene.hold(Stop.SENT);
      scene.cancel(PROVIDER_KEYED);
      scene.loseLeases();
    }

    @Override
    List<Change> changes() {
      return List.of(
          new Change(
              "dispatch/TransitionRules",
              ".when(ambiguous, suspend(",
              ".when(ambiguous.andNot(canceled), suspend("));
    }
  },

  TAKE_IGNORES_THE_EPOCH(Rule.NOTHING_OF_AN_OLD_EPOCH_COMMITS) {
    @Override
    void play(CrashFixture scene) throws Exception {
      scene.accept(IDEMPOTENT);
      var outdated = scene.worker(Stops.NONE);
      scene.store.rotateEpoch();
      outdated.runOnce(1, Duration.ofMinutes(5));
    }

    @Override
    List<Change> changes() {
      return List.of(
          new Change(
              "store/StoreCheck",
              "when(!expected.epoch().equals(store.activeEpoch()), Problem.EPOCH_MISMATCH)",
              "Optional.empty()"),
          new Change("store/StoreSql", ".and(STORE.ACTIVE_EPOCH.eq(EPOCH))", ""),
          new Change("dispatch/PollSql", ".and(row.EPOCH_NO.eq(StoreSql.epochNo()))", ""),
          new Change("dispatch/ClaimSql", ".and(r.EPOCH_NO.eq(StoreSql.epochNo()))", ""));
    }
  },

  LATE_SUCCESS_IS_RECORDED_AGAIN(Rule.SUCCESS_HAS_ONE_APPLIED_PERMIT) {
    @Override
    void play(CrashFixture scene) throws Exception {
      scene.accept(PROVIDER_KEYED);
      HeldWorker late = scene.hold(Stop.SENT);
      scene.loseLeases();
      scene.rescue();
      late.goOn();
    }

    @Override
    List<Change> changes() {
      return List.of(
          new Change(
              "dispatch/LateSql",
              ".set(PERMIT.STATE, inline(PermitState.no_effect))",
              ".set(PERMIT.STATE, inline(PermitState.applied))"),
          new Change(
              "dispatch/LateSql",
              ".and(REPORTED_STATE.eq(inline(PermitState.no_effect.getLiteral())))",
              ".and(REPORTED_STATE.eq(inline(PermitState.applied.getLiteral())))"));
    }
  },

  REPEATED_COMMAND_IS_QUEUED_AGAIN(Rule.DISPATCH_ROW_HAS_A_WORK) {
    @Override
    void play(CrashFixture scene) throws Exception {
      scene.accept(IDEMPOTENT);
      scene.repeat(IDEMPOTENT);
    }

    @Override
    List<Change> changes() {
      return List.of(
          new Change(
              "queue/EnqueueSql",
              "({0} in (select work_id from kept)) is true",
              "({0} is not null) is true"));
    }
  },

  CLAIM_IS_HANDED_BACK_THOUGH_IT_RAN(Rule.NO_EFFECT_MEANS_NONE) {
    @Override
    void play(CrashFixture scene) throws Exception {
      scene.accept(IDEMPOTENT);
      scene.worker(Stops.NONE).runOnce(1, Duration.ofMinutes(5));
    }

    @Override
    List<Change> changes() {
      return List.of(
          new Change(
              "worker/Invoker",
              "applyExit(attempt, contract.definition(), exit, call.invocation.wasPrepared());",
              "attempt.setOutcome(Exit.CLAIM_RELEASED, \"no_free_slot\", null);"));
    }
  };

  /** The rule that is broken. */
  final Rule rule;

  Fault(Rule rule) {
    this.rule = rule;
  }

  /** What happens. Without the fault it breaks no rule. */
  abstract void play(CrashFixture scene) throws Exception;

  abstract List<Change> changes();
}

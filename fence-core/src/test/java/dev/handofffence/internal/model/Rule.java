package dev.handofffence.internal.model;

import static dev.handofffence.internal.model.Setup.Feature.COMMANDS;
import static dev.handofffence.internal.model.Setup.Feature.FAILOVER;
import static dev.handofffence.internal.model.Setup.Feature.FALSE_RULED_OUT;
import static dev.handofffence.internal.model.Setup.Feature.KEY_EXPIRY;
import static dev.handofffence.internal.model.Setup.Feature.LOSSLESS_FAILOVER;
import static dev.handofffence.internal.model.Setup.Feature.MISTAKES;
import static dev.handofffence.internal.model.Setup.Feature.PENDING_LOOKUPS;
import static dev.handofffence.internal.model.Setup.Feature.REPORTS;
import static dev.handofffence.internal.model.Setup.Feature.RESTORE;
import static dev.handofffence.internal.model.Setup.Feature.REVERSALS;
import static dev.handofffence.internal.model.Setup.Feature.ROTATION;
import static dev.handofffence.internal.model.Setup.Feature.SLOW_PROVIDER;
import static dev.handofffence.internal.model.Setup.Feature.START_TIME;

import java.util.Set;

/**
 * The rules of docs/internals/protocol.md that the model checker can disable. {@link ProtocolTest}
 * shows that each rule is needed: without it, an {@link Invariant} is violated.
 *
 * <p>The rule texts use these terms:
 *
 * <ul>
 *   <li>A commit is <em>flushed</em> when it has been written to disk, and <em>acknowledged</em>
 *       when the caller has received the response.
 *   <li>A <em>lost claim</em> is a claim whose lease expired without an outcome. In {@link
 *       #FAILOVER_SKIPS_GENERATIONS}, it is instead a claim whose commit a failover undid.
 *   <li>The <em>exact claim</em> is the claim with the same epoch and lease generation.
 *   <li>A <em>repeated enqueue</em> enqueues a job again after a failover has lost it.
 * </ul>
 */
enum Rule {
  // Section 3: time, locks and commits
  EPOCH_IS_READ_UNDER_ITS_LOCK(
      "One statement acquires the epoch lock, and a later statement reads the store row."),
  LOCKS_IN_ONE_ORDER("Recording an outcome locks the work row before the dispatch row."),
  ENDING_A_CLAIM_LOCKS_FOR_UPDATE(
      "Everything that ends a claim or cancels a job locks the dispatch row FOR UPDATE."),
  ENQUEUE_READS_LOCKED_SCOPE("Enqueueing reads the scope while holding the scope lock."),
  CLAIM_CHECKS_LOCKED_ROW("Claiming checks the dispatch row that it has locked."),
  OUTCOME_CHECKS_LOCKED_ROW("Recording an outcome checks the dispatch row that it has locked."),
  RECOVERY_CHECKS_LOCKED_ROW(
      "Lease recovery reads without a lock, and writes only if the locked row is unchanged."),
  CANCEL_CHECKS_LOCKED_ROW("A cancellation checks the dispatch row that it has locked."),
  COMMAND_CHECKS_LOCKED_ROW("A command checks scope and dispatch row while it holds their locks."),
  ENQUEUE_IS_FLUSHED("Enqueueing is flushed before it is acknowledged."),
  CLAIM_IS_FLUSHED("Claim and permit are flushed before they are acknowledged."),
  HANDOFF_IS_FLUSHED("A handoff is flushed before it is acknowledged."),
  OUTCOME_IS_FLUSHED("An outcome is flushed before it is acknowledged."),
  CANCEL_IS_FLUSHED("A cancellation is flushed before it is acknowledged."),
  DISABLING_IS_FLUSHED("The disabling of a scope is flushed before it is acknowledged."),
  ROTATION_IS_FLUSHED("The rotation of the epoch is flushed before it is acknowledged."),
  COMMAND_IS_FLUSHED("A command is flushed before it is acknowledged."),

  // Section 4: job lifecycle
  PERMIT_IS_CONFIRMED("An executor runs only after the commit of its permit was confirmed."),
  CLAIM_BEFORE_DEADLINE("A job past its deadline is not claimed."),
  LATE_SUCCESS_COUNTS("A success that arrives after lease recovery finishes the job."),
  OUTCOME_MATCHES_CLAIM("An outcome or requeue must match the exact claim."),
  REQUEUE_IS_FINAL(
      "A worker that requeues a claim never starts the attempt, even if the requeue fails."),
  REQUEUE_USES_NO_ATTEMPT("Requeuing a claim costs no attempt."),
  LOST_LEASE_USES_NO_ATTEMPT(
      "A lost claim does not count as an attempt, because the executor may not have started."),
  EXPIRED_LEASE_IS_RECOVERED("Any worker recovers expired leases."),
  LATE_OUTCOME_KEEPS_AMBIGUITY("A late outcome without an effect rules out only its own attempt."),
  FAILOVER_MARKS_DUE_JOBS("After a failover, leased and due jobs are ambiguous."),
  FAILOVER_SKIPS_GENERATIONS(
      "A claim after a failover never reuses the lease generation of a lost claim.", FAILOVER),
  FAILOVER_MARKS_FINISHED_JOBS(
      "After a failover, a failed or canceled job is ambiguous, because it may have been retried.",
      FAILOVER,
      COMMANDS),
  CLAIM_WAITS_FOR_REVIEW("After a failover, a job is claimed only once it is reviewed.", FAILOVER),
  REPEATED_ENQUEUE_IS_AMBIGUOUS(
      "A job that is enqueued in the replay period is ambiguous.", FAILOVER),
  REPLAY_PERIOD_AWAITS_ACKNOWLEDGMENT(
      "The replay period lasts until an operator acknowledges the failover.", FAILOVER),
  REPEATED_ENQUEUE_INHERITS_WINDOW(
      "The idempotency window of a repeated enqueue starts when the loss interval starts.",
      FAILOVER,
      KEY_EXPIRY),
  NO_LOSS_KEEPS_UNKNOWN(
      "A job with an unknown permit stays ambiguous even if no data was lost.", LOSSLESS_FAILOVER),
  NO_LOSS_KEEPS_RESTORED(
      "Clearing one failover keeps the loss of another.", LOSSLESS_FAILOVER, RESTORE),
  NO_LOSS_KEEPS_EVIDENCE(
      "A job with evidence of an accepted request stays ambiguous even if no data was lost.",
      FAILOVER,
      MISTAKES),
  SUSPENSION_KEEPS_START_TIME("The start time survives suspension and resolution.", START_TIME),
  CANCELLATION_KEEPS_START_TIME("The start time survives cancellation.", START_TIME),
  DISABLING_STOPS_JOBS("Disabling a scope cancels or suspends its jobs in the same commit."),
  CANCELLATION_IS_ALWAYS_STORED("A cancellation is stored even if the job has finished.", COMMANDS),

  // Section 5: facts and transitions
  EXIT_IS_CHECKED("If an executor sends but reports that it did not, the outcome is ambiguous."),
  AMBIGUOUS_IS_SUSPENDED("An ambiguous outcome suspends a job that is not safe to repeat."),
  AMBIGUOUS_DOES_NOT_FINISH("A job does not fail and is not canceled while it is ambiguous."),
  REPEAT_WITHIN_WINDOW("An ambiguous job is not repeated after its idempotency window."),
  REVERSAL_VOIDS_EARLIER_SUCCESS("A reversal voids the successes of its operation.", REVERSALS),
  REVERSAL_VOIDS_LATER_SUCCESS("A success that arrives after its reversal is void too.", REVERSALS),
  REVERSAL_STOPS_THE_JOB("An unfinished job treats a reversal as a rejection.", REVERSALS),
  AMBIGUITY_PERSISTS(
      "A later attempt without an effect does not clear the ambiguity of an earlier one."),

  // Section 6: the fence
  HANDOFF_HOLDS_EPOCH("A handoff holds the epoch lock until its commit."),
  HANDOFF_HOLDS_DISPATCH_ROW("A handoff holds the dispatch row FOR KEY SHARE until its commit."),
  HANDOFF_CHECKS_CLAIM("A handoff checks the exact claim on the locked row."),
  HANDOFF_CHECKS_CANCELLATION("A handoff checks the locked row for a cancellation request."),
  HANDOFF_CHECKS_TIME("A handoff checks lease and deadline before the callback and after it."),
  COMMIT_IS_VERIFIED("A handoff counts as committed only if its handoff record is visible."),
  RECORDED_HANDOFF_IS_AMBIGUOUS("A lost claim with a handoff record may have had an effect."),
  MISSING_RECORD_IS_NO_EFFECT("A lost claim without a handoff record is settled as no_effect."),
  RECORD_IS_READ_AFTER_LOCK(
      "Recovery that found no handoff record looks again after it has locked the job."),
  RECOVERY_LOCKS_DISPATCH_ROW_FIRST(
      "Recovery locks the dispatch row, and not only the job, before it looks again."),
  RECORD_CAN_BE_LOST(
      "A missing handoff record proves nothing after a failover or restore.", FAILOVER),
  SUCCESS_REFUSES_HANDOFF("The fence refuses handoffs after a late success.", MISTAKES),
  PENDING_REFUSES_HANDOFF("The fence refuses handoffs after a late pending outcome.", MISTAKES),
  IDEMPOTENT_NEEDS_NO_HANDOFF("A missing handoff record proves nothing for an idempotent job."),

  // Section 7: operator commands and reconciliation
  COMMAND_CHECKS_REVISION("A command names the epoch and the revision that it expects."),
  RULED_OUT_IS_FINAL("\"Ruled out\" also means that no earlier attempt can still send."),
  OPEN_OPERATION_IS_NOT_RULED_OUT("\"Ruled out\" is refused while an operation is open.", MISTAKES),
  NOT_FOUND_KEEPS_ATTEMPTS_OPEN("An empty lookup never closes a recorded attempt.", SLOW_PROVIDER),
  NOT_FOUND_WAITS_FOR_SENDER("notFound closes a loss only once its sender has ended.", FAILOVER),
  RULED_OUT_WAITS_FOR_SENDER("ruledOut counts only once the sender has ended."),
  RULED_OUT_COUNTS_ONCE("ruledOut closes recorded attempts once in a job's life.", FALSE_RULED_OUT),
  PENDING_LOOKUP_OPENS_OPERATION(
      "An operation that a lookup finds processing is open.", PENDING_LOOKUPS, MISTAKES),
  REPORT_COVERS_THE_LOSS("A report releases a job only if its period covers each loss.", REPORTS),
  REPORT_FOLLOWS_LOST_SENDERS("A complete report ends after every lost request has.", REPORTS),
  PENDING_LINE_OPENS_OPERATION("An operation that a report lists as pending is open.", REPORTS),
  RELEASE_CLOSES_ONLY_LOSSES("A job with an unanswered attempt is not released.", REPORTS),
  RELEASE_KEEPS_A_LOST_REJECTION("A job whose lost attempt was declined fails.", REPORTS),
  RETRY_ONLY_IF_SAFE("An operator can retry an ambiguous job only if repeating is safe."),
  RETRY_KEEPS_GENERATION("A retried job continues the lease generation from its last permit."),
  RESTORED_IS_AMBIGUOUS("An epoch rotation is recorded as a failover."),
  OLD_EPOCH_REPORTS_EVIDENCE(
      "A success counts as evidence even if its claim belongs to an older epoch.", ROTATION),
  UNEXPECTED_EFFECT_IS_CONFLICT(
      "If an effect was ruled out, evidence that it happened is a conflict.", MISTAKES),
  LATE_DUPLICATE_IS_CONFLICT(
      "A late success after another success is a conflict.", FAILOVER, MISTAKES),
  CURRENT_DUPLICATE_IS_CONFLICT(
      "If the current attempt succeeds after a late success, that is a conflict.",
      FAILOVER,
      MISTAKES),

  // The view work_state
  SUCCESS_IS_STORED(
      "A job has succeeded if that is stored, and not because its dispatch row is gone.");

  final String text;

  /**
   * The model features that are needed to find a violation when this rule is disabled. To save
   * time, the test skips configurations that lack them.
   */
  @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
  final Set<Setup.Feature> requiredFeatures;

  Rule(String text, Setup.Feature... requiredFeatures) {
    this.requiredFeatures = Set.of(requiredFeatures);
    this.text = text;
  }
}

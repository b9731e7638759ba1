package dev.handofffence.internal.model;

import org.jspecify.annotations.Nullable;

/** A worker, the application or an operator. */
final class Actor {

  /** The actor's position in its workflow. */
  enum Step {
    IDLE,
    /** A worker has a claim that it has not started. */
    CLAIMED,
    /** Its handoff has locked the rows, and the callback runs. */
    IN_HANDOFF,
    /** The response to the handoff's commit was lost. */
    COMMIT_UNKNOWN,
    /** Its handoff has committed: it may send. */
    PREPARED,
    /** The executor has returned, but its outcome is not yet recorded. */
    RETURNED,
    /** The application or an operator has read the job and is about to issue a command. */
    ISSUING_COMMAND,
    /** The application has read the job's row but not yet its dispatch row. */
    READING
  }

  /** The evidence for a command. */
  enum Finding {
    APPLIED("learns from the provider that the effect happened", "resolves the job as applied"),
    NOT_APPLIED(
        "learns from the provider that there is no effect", "resolves the job as not applied"),
    /** A retry needs no evidence. */
    NONE("reads the job", "retries the job");

    final String observation;

    final String decision;

    Finding(String observation, String decision) {
      this.observation = observation;
      this.decision = decision;
    }
  }

  private static final Step[] STEPS = Step.values();
  private static final Exit[] EXITS = Exit.values();
  private static final Finding[] FINDINGS = Finding.values();
  private static final Transaction[] TRANSACTIONS = Transaction.values();

  Step step = Step.IDLE;

  /** A transaction that relies on an unlocked read. Set only if a rule is disabled. */
  @Nullable Transaction unlockedRead;

  int epoch;

  // A worker's claim
  int generation;
  Exit exit = Exit.SUCCEEDED;

  /** The handoff's transaction was lost in a crash, so its id can be reused. */
  boolean isForgotten;

  /** A failover or restore lost the claim. */
  boolean isLost;

  /** A failover or restore lost the verified handoff record. */
  boolean lostRecord;

  /** The outcome has committed, although the worker may not know it. */
  boolean hasReported;

  /** Found no handoff record before locking the job. Set only if a rule is disabled. */
  boolean sawNoRecord;

  // An operator command
  Finding evidence = Finding.NONE;
  int revision = -1;

  void visitWorker(Bits bits) {
    visit(bits);
    generation = bits.number(generation, 3);
    exit = bits.constant(exit, EXITS, 4);
    isForgotten = bits.flag(isForgotten);
    isLost = bits.flag(isLost);
    lostRecord = bits.flag(lostRecord);
    hasReported = bits.flag(hasReported);
    sawNoRecord = bits.flag(sawNoRecord);
  }

  /** Packs only whether the observed revision is current, which reduces the state space. */
  void visitOperator(Bits bits, int currentRevision) {
    visit(bits);
    evidence = bits.constant(evidence, FINDINGS, 2);
    revision = bits.flag(revision == currentRevision) ? currentRevision : -1;
  }

  private void visit(Bits bits) {
    step = bits.constant(step, STEPS, 3);
    unlockedRead = bits.optional(unlockedRead, TRANSACTIONS, 4);
    epoch = bits.number(epoch, 1);
  }

  /** Resets everything except the epoch. */
  void resetToIdle() {
    step = Step.IDLE;
    unlockedRead = null;
    generation = 0;
    exit = Exit.SUCCEEDED;
    isForgotten = false;
    isLost = false;
    lostRecord = false;
    hasReported = false;
    sawNoRecord = false;
    evidence = Finding.NONE;
    revision = -1;
  }
}

package dev.handofffence.internal.model;

import org.jspecify.annotations.Nullable;

/** The in-memory state of a worker, the application or an operator in the protocol model. */
final class Actor {

  /** The actor's position in its workflow. */
  enum Step {
    IDLE,
    /** The worker has claimed the job but has not started the attempt. */
    CLAIMED,
    /** The worker's handoff has locked the rows, and the handoff callback is running. */
    IN_HANDOFF,
    /** The response to the handoff's commit was lost. */
    COMMIT_UNKNOWN,
    /** The handoff has committed, so the worker may call the provider. */
    PREPARED,
    /** The executor has returned, but its outcome is not yet recorded. */
    RETURNED,
    /** The application or an operator has read the job and is about to issue a command. */
    ISSUING_COMMAND,
    /** The application has read the job's row but not yet its dispatch row. */
    READING
  }

  /** What the actor has learned about the effect. This determines which command it issues. */
  enum Finding {
    APPLIED("learns from the provider that the effect happened", "resolves the job as applied"),
    RULED_OUT_BY_OPERATOR(
        "learns from the provider that there is no effect", "resolves the job as ruled out"),
    NOT_FOUND("finds nothing at the provider", "answers notFound"),
    RULED_OUT("concludes that no request can take effect", "answers ruledOut"),
    PENDING("finds an operation that is still processing", "answers pending"),
    UNLISTED("gets a report that lacks the job", "releases the job on the report"),
    LISTED_AS_PENDING("gets a report that lists the operation as pending", "records the report"),
    LISTED_AS_REJECTED("gets a report that lists a decline", "records the report"),
    /** The report ends before a failover that has happened since. */
    OUTDATED_REPORT("keeps the report", "releases the job on a report from before the failover"),
    /** A retry needs no evidence. */
    NONE("reads the job", "retries the job");

    /** The text that the model checker's trace shows when the actor makes this finding. */
    final String observation;

    /** The text that the trace shows when the actor issues the resulting command. */
    final String decision;

    Finding(String observation, String decision) {
      this.observation = observation;
      this.decision = decision;
    }

    boolean isReport() {
      return switch (this) {
        case UNLISTED, LISTED_AS_PENDING, LISTED_AS_REJECTED, OUTDATED_REPORT -> true;
        default -> false;
      };
    }
  }

  private static final Step[] STEPS = Step.values();
  private static final Exit[] EXITS = Exit.values();
  private static final Finding[] FINDINGS = Finding.values();
  private static final Transaction[] TRANSACTIONS = Transaction.values();

  Step step = Step.IDLE;

  /**
   * The transaction whose precondition the actor has checked without a lock. Set only if the test
   * disables the {@link Rule} that makes the transaction lock rows before reading them.
   */
  @Nullable Transaction unlockedRead;

  int epoch;

  // A worker's claim
  int generation;
  Exit exit = Exit.SUCCEEDED;

  /** The handoff's transaction was lost in a crash, so PostgreSQL can reuse the transaction ID. */
  boolean transactionLost;

  /** A failover or restore lost the claim. */
  boolean claimLost;

  /**
   * A failover or restore lost the handoff record after the worker had learned that the handoff
   * committed.
   */
  boolean handoffRecordLost;

  /** The outcome has committed, although the worker may not know it. */
  boolean hasReported;

  /**
   * The worker read the handoff table before locking the job and found no record. Set only if the
   * test disables {@link Rule#RECORD_IS_READ_AFTER_LOCK}.
   */
  boolean sawNoHandoffRecord;

  // An operator command
  Finding evidence = Finding.NONE;

  /**
   * The job revision that the actor has read, or -1 if the actor has not read the job or the job
   * has changed since.
   */
  int revision = -1;

  /**
   * Packs a worker's fields into a {@code long}, or unpacks them. The numbers are field widths in
   * bits.
   */
  void packOrUnpackWorker(Bits bits) {
    packOrUnpack(bits);
    generation = bits.number(generation, 3);
    exit = bits.constant(exit, EXITS, 4);
    transactionLost = bits.flag(transactionLost);
    claimLost = bits.flag(claimLost);
    handoffRecordLost = bits.flag(handoffRecordLost);
    hasReported = bits.flag(hasReported);
    sawNoHandoffRecord = bits.flag(sawNoHandoffRecord);
  }

  /**
   * Packs or unpacks the fields of the application or the operator. To reduce the number of states,
   * the revision is stored as one bit that says whether it is current.
   */
  void packOrUnpackOperator(Bits bits, int currentRevision) {
    packOrUnpack(bits);
    evidence = bits.constant(evidence, FINDINGS, 4);
    revision = bits.flag(revision == currentRevision) ? currentRevision : -1;
  }

  private void packOrUnpack(Bits bits) {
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
    transactionLost = false;
    claimLost = false;
    handoffRecordLost = false;
    hasReported = false;
    sawNoHandoffRecord = false;
    evidence = Finding.NONE;
    revision = -1;
  }
}

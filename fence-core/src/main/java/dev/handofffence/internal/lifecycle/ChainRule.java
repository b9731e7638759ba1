package dev.handofffence.internal.lifecycle;

import dev.handofffence.Effect;
import dev.handofffence.Problem;
import dev.handofffence.ReplaceResult.Status;
import dev.handofffence.WorkState;
import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.ledger.Note;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A chain has its effect at most once, as far as the store can know (protocol section 5). No other
 * job is affected by these rules.
 *
 * <p>A job that has finished without an effect can be <em>replaced</em> once, and the jobs that are
 * linked in this way are a <em>chain</em>. Only its last job can send. The earlier ones still get
 * facts, as when a bank reports that a declined payment was made after all. Each job therefore
 * stores the <em>earlier effect</em>, which sums up the jobs before it, and the transaction that
 * changes a replaced job passes it on. So no rule has to read or lock an earlier job.
 */
public final class ChainRule {

  /** The code of a job that was canceled because an earlier job has had the effect. */
  static final String EARLIER_JOB_APPLIED = "earlier_job_applied";

  private ChainRule() {}

  /** Returns whether a job or an earlier one of its chain has had the effect. */
  public static Effect effectUpTo(Job job) {
    return either(job.row.earlierEffect, Answer.of(job).effect());
  }

  private static Effect either(Effect one, Effect other) {
    return one == Effect.NO || other == Effect.YES ? other : one;
  }

  // Replacing a job

  /**
   * Returns whether the last job of a chain, or a job without one, may be replaced.
   *
   * <p>Suppose that a customer cancels an order. The job's callback is told "no", just as after a
   * decline, and asks for a replacement. That must not charge the customer.
   *
   * <p>A doubt about an earlier job is no reason to refuse, because nobody would ask again once it
   * has ended. The replacement waits instead.
   */
  public static Status admit(
      WorkState state, Effect effect, Effect earlierEffect, boolean hasCancellation) {
    if (!state.isTerminal() || effect != Effect.NO || earlierEffect == Effect.YES) {
      return Status.MAY_HAVE_EFFECT;
    }
    return hasCancellation || state == WorkState.CANCELED ? Status.CANCELED : Status.REPLACED;
  }

  /** An operator who retries all declined payments must not repeat one that was made otherwise. */
  static @Nullable Problem retryRefusal(JobRow row) {
    if (row.replacedBy != null) {
      return Problem.WORK_REPLACED;
    }
    return row.earlierEffect == Effect.YES ? Problem.EFFECT_CONFIRMED : null;
  }

  // From a replaced job to its replacement

  /** Returns the job to which a change may have to be passed on. */
  public static Optional<UUID> replacementOf(Change change) {
    return Optional.ofNullable(change.row().replacedBy);
  }

  /**
   * Returns what a change of a replaced job means for its replacement, if anything.
   *
   * <p>A failover makes every failed job unknown, because a lost retry may have paid. A replaced
   * job cannot have been retried, so only a doubt of its own holds the chain.
   */
  public static Optional<Cause.EarlierJob> passOn(Change change, Job replacement) {
    JobRow row = change.row();
    boolean isOnlyLost = row.effect == Effect.UNKNOWN && !change.hasOwnDoubt();
    Effect effect = either(row.earlierEffect, isOnlyLost ? Effect.NO : row.effect);
    boolean isCanceled =
        change.cause() instanceof Cause.Cancel
            || (change.cause() instanceof Cause.EarlierJob earlier && earlier.isCanceled());
    boolean needsCancellation =
        isCanceled && (replacement.row.cancelRequestedAt == null || replacement.isReplaced());
    return needsCancellation || effect != replacement.row.earlierEffect
        ? Optional.of(new Cause.EarlierJob(effect, needsCancellation))
        : Optional.empty();
  }

  /**
   * Once an earlier job has paid, the job is canceled instead of being held. It would otherwise
   * send by surprise if that payment were refunded months later.
   */
  static JobRow intent(Job job, Cause.EarlierJob earlier) {
    boolean stops = earlier.isCanceled() || (earlier.effect() == Effect.YES && !job.isFinished());
    JobRow row = stops ? new Cause.Cancel().intent(job) : job.row.copy();
    row.earlierEffect = earlier.effect();
    return row;
  }

  /** Returns the history entry of a job that has learned something about an earlier one. */
  public static Change.Audit audit(Cause.EarlierJob earlier) {
    if (earlier.isCanceled()) {
      return new Change.Audit("cancel", "store", "An earlier job of the chain was canceled.");
    }
    String reason =
        switch (earlier.effect()) {
          case YES -> "An earlier job of the chain has had its effect.";
          case UNKNOWN -> "An earlier job of the chain may have had its effect.";
          case NO -> "No earlier job of the chain has had its effect.";
        };
    return new Change.Audit("earlier_job", "store", reason);
  }

  // The steps of a transition

  /**
   * Blocks a replacement while an earlier job may have paid. If the bank disputes the first decline
   * after the replacement was claimed, the fence refuses its handoff. That attempt stays blocked
   * even if the doubt ends first, so that {@link #countedExit} can tell why it has not sent.
   */
  static void hold(Job job, JobRow row) {
    if (!row.isReplacement || row.state.isTerminal()) {
      return;
    }
    boolean isRunning = row.is(WorkState.LEASED);
    row.blocked = row.earlierEffect != Effect.NO || (isRunning && job.row.blocked);
    row.maySend &= !(isRunning && row.blocked);
    if (job.row.blocked && !row.blocked && job.isDue() && row.is(WorkState.READY)) {
      // A worker resumes its scan at the latest due time that it has claimed, and would miss a job
      // that became due before that.
      NextAttempt next = NextAttempt.movedTo(job, row.notBefore);
      row.dueAt = next.dueAt();
      row.retryUntil = row.retryUntil == null ? null : next.retryUntil();
    }
  }

  /**
   * Returns the exit by which the retry policy judges an attempt. One that the chain has stopped
   * does not count, or a dispute that comes to nothing would fail a payment with one attempt.
   */
  static @Nullable Exit countedExit(Draft draft) {
    JobRow row = draft.job().row;
    boolean wasHeld = row.isReplacement && row.blocked;
    Exit exit = draft.exit();
    boolean wasRefused = exit == Exit.RETRY_BEFORE_EFFECT || exit == Exit.SEND_EXPIRED;
    return wasHeld && wasRefused ? Exit.REQUEUED : exit;
  }

  /**
   * Adds the note that opens a conflict when a job and an earlier one turn out to have both paid,
   * in whichever order that becomes known. The conflict is a duplicate, so only a person closes it.
   */
  static Draft withDuplicate(Draft draft, Cause cause) {
    JobRow old = draft.job().row;
    Effect earlier = cause instanceof Cause.EarlierJob it ? it.effect() : old.earlierEffect;
    Effect own =
        draft.job().isFinished() && draft.keepsStoredEffect()
            ? old.effect
            : draft.ledger().effect();
    boolean wasKnown = old.effect == Effect.YES && old.earlierEffect == Effect.YES;
    return own == Effect.YES && earlier == Effect.YES && !wasKnown
        ? draft.with(
            new Note(Fact.Stamp.by(Fact.Source.STORE), Note.Kind.SECOND_IN_CHAIN, null, null))
        : draft;
  }
}

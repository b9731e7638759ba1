package dev.handofffence.internal.lifecycle;

import static dev.handofffence.operator.SuspendReason.AWAITING_OUTCOME;

import dev.handofffence.WorkState;
import java.time.Instant;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Adds the history entries of a change. Claims, handoffs, reports on time and final states need
 * none, because the view {@code work_history} derives them from other rows.
 */
final class History {
  private History() {}

  /**
   * Adds the entries, in the order in which things happened.
   *
   * @param endCode the code of the attempt that has just ended, or of the time limit that expired
   */
  static void record(
      Change change, Cause cause, Change.@Nullable Audit audit, @Nullable String endCode) {
    JobRow old = change.job.row;
    JobRow row = change.row;
    if (change.job.isFinished() && !row.state.isTerminal()) {
      Instant finishedAt = Objects.requireNonNullElse(old.finishedAt, change.job.now());
      change.events.add(
          new Change.Event(finishedAt, old.generation, old.label(), old.code, null, null));
    }
    boolean isPlanned = cause instanceof Cause.Planned;
    if (change.facts.stream()
        .anyMatch(fact -> fact.isLoss() && (fact.failover() > 0 || isPlanned))) {
      String reason =
          cause instanceof Cause.Planned run && run.keyMayDiffer()
              ? "The timing or contract of the schedule changed. This run may have happened with"
                  + " another provider key."
              : null;
      change.addEvent(old.generation, "failover", row.label(), null, reason);
    }
    String reporter = null;
    for (Fact fact : change.facts) {
      boolean isAudited =
          cause instanceof Cause.Resolved own && own.fact().source() == fact.source();
      if (fact.isListing()) {
        change.addEvent(0, fact.kind().name().toLowerCase(Locale.ROOT), null, null, null);
      } else if (!fact.isLoss() && !isAudited) {
        reporter = fact.source().name().toLowerCase(Locale.ROOT);
        String name = fact.source() == Fact.Source.WORKER ? "late_outcome" : "outcome";
        String code = Objects.requireNonNullElse(fact.code(), "succeeded");
        change.addEvent(Math.max(0, fact.generation()), name, code, reporter, fact.reference());
      }
    }
    if (change.conflict != null) {
      String kind = change.conflict.kind().name().toLowerCase(Locale.ROOT);
      change.addEvent(0, "conflict", kind, null, null);
    }
    // Most lines of a settlement report only confirm a job, and need no second entry.
    boolean onlyConfirms =
        cause instanceof Cause.Settled
            && change.conflict == null
            && !change.changesState()
            && !change.changesEffect();
    if (audit != null && !onlyConfirms) {
      change.addEvent(row.generation, audit.command(), row.label(), audit.actor(), audit.reason());
    } else if (endCode == null && reporter != null && change.changesState()) {
      change.addEvent(
          row.generation, "complete", row.label(), reporter, "reported by the provider");
    } else if (endCode != null && row.reason != null && row.reason != AWAITING_OUTCOME) {
      change.addEvent(row.generation, "suspended", endCode, null, row.label());
    } else if (cause instanceof Cause.Review
        && !old.is(WorkState.LEASED)
        && old.failoverId != null
        && change
            .job
            .timeline()
            .lossy()
            .map(Timeline.Failover::id)
            .noneMatch(old.failoverId::equals)) {
      String reason = "failover " + old.failoverId + " lost no send";
      change.addEvent(row.generation, "sends_intact", row.label(), "workers", reason);
    }
  }
}

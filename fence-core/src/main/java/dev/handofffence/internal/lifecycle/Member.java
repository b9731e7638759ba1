package dev.handofffence.internal.lifecycle;

import static dev.handofffence.internal.ledger.Lists.any;
import static dev.handofffence.internal.ledger.Lists.only;

import dev.handofffence.Effect;
import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.ledger.Ledger;
import dev.handofffence.internal.ledger.Permit;
import dev.handofffence.internal.ledger.Request;
import dev.handofffence.internal.store.FileId;
import dev.handofffence.operator.FileView.State;
import dev.handofffence.operator.SettlementLine;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A job's attempt in one file, and what the bank's word on the whole file means for it. */
public final class Member {
  private final Job job;
  private final Ledger ledger;
  private final Permit permit;
  private final FileId file;

  /** The outcomes of the operations that appeared with this attempt. */
  private final List<Fact> outcomes;

  private Member(Job job, Permit permit, FileId file) {
    this.job = job;
    this.ledger = job.ledger();
    this.permit = permit;
    this.file = file;
    this.outcomes = ledger.reports().appearedWith(permit.generation());
  }

  /** Returns empty if the job was not in the file, or a failover has lost that record. */
  public static Optional<Member> of(Job job, FileId file) {
    return attemptIn(job, file).map(permit -> new Member(job, permit, file));
  }

  static Optional<Permit> attemptIn(Job job, FileId file) {
    return job.facts.permits().stream().filter(it -> file.value().equals(it.file())).findAny();
  }

  public Job job() {
    return job;
  }

  /** Returns what has become of this attempt, whatever a later one has done. */
  public State state() {
    Fact report = report();
    if (report == null) {
      return State.UPLOADING;
    } else if (any(
        ledger.requests().all(), it -> isOwn(it) && ledger.operations().mayHaveEffect(it))) {
      if (ledger.effect() == Effect.YES && (report.isSuccess() || report.reference() != null)) {
        return State.PAID;
      }
      return isKnownToTheBank() ? State.WAITING : State.UNANSWERED;
    } else if (any(outcomes, each -> each.is(Fact.Status.REVERSED))) {
      return State.RETURNED;
    }
    return isKnownToTheBank() ? State.NOT_PAID : State.NOT_SENT;
  }

  /** Whether the bank has said anything that shows that it has received this attempt. */
  public boolean isKnownToTheBank() {
    return isAnswered() || !outcomes.isEmpty();
  }

  /** An outcome that has only appeared with the attempt is no answer. It can be that of a copy. */
  private boolean isAnswered() {
    return report() instanceof Fact.Outcome
        || ledger.reports().hasAcknowledgment(permit.generation());
  }

  /** Whether "the file never arrived" would also close another request, such as a loss. */
  public boolean hasOtherOpenRequest() {
    return any(ledger.requests().open(), each -> !isOwn(each));
  }

  private @Nullable Fact report() {
    List<Fact> reports = ledger.reports().of(permit);
    return reports.isEmpty() ? null : reports.getLast();
  }

  private boolean isOwn(Request request) {
    return request.permit() != null && request.generation() == permit.generation();
  }

  private boolean isOpen() {
    return report() == null || any(ledger.requests().open(), this::isOwn);
  }

  /**
   * The bank has the file. That also overrules anybody's word that it was not sent, and so stops
   * the next upload. It is no news once the bank has declined the request.
   */
  public Cause accepted(Duration timeout) {
    boolean isNews = isOpen() || !isAnswered();
    boolean hasEnded = !isOpen() && wasFoundDeclined();
    return new Cause.Statuses(
        isNews && !hasEnded
            ? List.of(Fact.Acknowledgment.accepted(permit.generation(), job.now(), timeout))
            : List.of(),
        timeout);
  }

  /**
   * Whether the finding that has ended this request is a rejection. One that follows the next
   * upload can be about that one, even as a duplicate, and a failover may have lost that upload.
   */
  private boolean wasFoundDeclined() {
    Fact report = Objects.requireNonNull(report());
    List<Request> later =
        only(ledger.requests().attempts(), it -> it.generation() > permit.generation());
    return report.isRequest()
        && ledger.reports().negativeLookups().stream()
            .filter(it -> it.revision() > report.revision() && !it.is(Fact.Conclusion.NOT_FOUND))
            .findFirst()
            .filter(Fact::isRejection)
            .filter(finding -> !any(later, it -> it.endedAt() < finding.revision()))
            .isPresent();
  }

  /**
   * The bank has refused the file, or a copy of it. An interrupted transfer and its repetition
   * cause exactly that, so no reason is final here.
   */
  public Cause rejected(String code) {
    Fact decline = LineFacts.of(SettlementLine.rejected(code, "whole_file_" + file));
    return new Cause.Statuses(isOpen() ? List.of(decline) : List.of(), null);
  }
}

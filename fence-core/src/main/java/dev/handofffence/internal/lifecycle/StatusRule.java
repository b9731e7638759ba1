package dev.handofffence.internal.lifecycle;

import static dev.handofffence.internal.ledger.Lists.any;
import static dev.handofffence.internal.ledger.Lists.only;

import dev.handofffence.Amount;
import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.ledger.Ledger;
import dev.handofffence.internal.ledger.Lists;
import dev.handofffence.internal.ledger.Note;
import dev.handofffence.internal.ledger.Permit;
import dev.handofffence.internal.store.FileId;
import dev.handofffence.operator.SettlementLine;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a bank's statuses settle for one job, beyond what each says about its own operation
 * (protocol section 5). A copy of a file has the IDs of the original, so all of it rests on the
 * application's declaration that a reason is <em>final</em>: every copy would get it.
 */
public final class StatusRule {

  /**
   * One status of the job.
   *
   * @param file the ID of the file that it quotes, which need not be one of the job's
   */
  public record Status(SettlementLine line, @Nullable String file) {}

  private final Job job;
  private final Ledger ledger;
  private final Set<String> finalReasons;

  public StatusRule(Job job, Set<String> finalReasons) {
    this.job = job;
    this.ledger = job.ledger();
    this.finalReasons = finalReasons;
  }

  /** Returns the cause for statuses that the application reports. */
  public Cause causeOf(List<Status> statuses, @Nullable Amount expected, NotedAmounts amounts) {
    List<Status> current = only(statuses, each -> !isAboutEarlierFile(each));
    JobLines listed =
        JobLines.of(job, current.stream().map(Status::line).distinct().toList(), expected);
    return new Cause.Statuses(amounts.addTo(facts(current, listed), listed), null);
  }

  /** Returns the facts of a report's lines, which name no file. */
  public List<Fact> facts(JobLines listed) {
    return facts(listed.lines().stream().map(line -> new Status(line, null)).toList(), listed);
  }

  private List<Fact> facts(List<Status> statuses, JobLines listed) {
    List<Fact> returns = new ArrayList<>();
    List<Fact> ends = new ArrayList<>();
    for (Status status : only(statuses, each -> isFinal(each.line, listed))) {
      returnOfPayment(status.line, listed).ifPresent(returns::add);
      attemptEndedBy(status)
          .filter(_ -> !mayPrecedeItsPayment(status.line, listed))
          .filter(attempt -> ledger.reports().of(attempt).isEmpty() || isOpen(attempt))
          .ifPresent(it ->
              ends.add(Fact.Acknowledgment.declined(it.generation(), status.line.reference())));
    }
    return Lists.concat(Lists.concat(returns, listed.facts()), ends);
  }

  private boolean isFinal(SettlementLine line, JobLines listed) {
    return line.rejectionCode().filter(finalReasons::contains).isPresent()
        && !listed.exceedsLimit()
        && !listed.undecided().contains(line);
  }

  /**
   * Whether a line returns an operation that was never seen. It may have a reference of its own,
   * and if it ended the attempt, its payment could later look like that of a retry.
   */
  private boolean mayPrecedeItsPayment(SettlementLine line, JobLines listed) {
    return line.isReversed()
        && !any(
            Lists.concat(ledger.reports().all(), listed.facts()),
            it ->
                line.reference().equals(it.reference())
                    && (it.isSuccess() || it.is(Fact.Status.ACCEPTED)));
  }

  private boolean isOpen(Permit attempt) {
    return any(
        ledger.requests().open(), it -> !it.isLoss() && it.generation() == attempt.generation());
  }

  /**
   * Whether a decline is only the late word on a file whose request has ended. Without its file, it
   * would look like the decline of the retry.
   */
  private boolean isAboutEarlierFile(Status status) {
    return status.line.rejectionCode().isPresent()
        && !status.line.isReversed()
        && !job.hasReference(status.line.reference())
        && attemptIn(status)
            .filter(it -> !isOpen(it) && !ledger.reports().of(it).isEmpty())
            .filter(it ->
                any(calls(), later -> later.generation() > it.generation())
                    || !ledger.reports().of(it).getLast().isRequest())
            .isPresent();
  }

  private Optional<Permit> attemptIn(Status status) {
    return Optional.ofNullable(status.file)
        .flatMap(FileId::parse)
        .flatMap(id -> Member.attemptIn(job, id));
  }

  /**
   * Returns the attempt that a final decline is about: the one in its file or, if it names none,
   * the only one. A file that the job does not know may be one whose record a failover has lost.
   */
  private Optional<Permit> attemptEndedBy(Status status) {
    if (status.file != null) {
      return attemptIn(status);
    }
    List<Fact> known = only(ledger.reports().about(status.line.reference()), Fact::isVerdict);
    // A decline that is older than the attempt is that of an earlier job with the same key.
    return onlyCall().filter(it -> !any(known, each -> each.generation() < it.generation()));
  }

  /**
   * Returns the attempt that has made the job's only call. An upload that was refused counts too,
   * because the bank may list its transfers as declined after the retry has gone to a new account.
   */
  private Optional<Permit> onlyCall() {
    List<Permit> calls = calls();
    return calls.size() == 1
            && !any(
                ledger.requests().all(), it -> it.permit() == null || it.report().followsRepeat())
        ? Optional.of(calls.getFirst())
        : Optional.empty();
  }

  private List<Permit> calls() {
    return only(
        job.facts.permits(),
        permit ->
            permit.wasAbleToSend()
                && !any(
                    ledger.reports().of(permit),
                    it -> it instanceof Fact.NotSent unsent && unsent.wasStopped()));
  }

  /**
   * Returns the reversal of the job's payment, if a return that has a reference of its own can only
   * be about that one. It needs one request, one payment, and the job's whole amount. If the
   * payment is not known yet, this returns a note, with which the ledger reverses it later.
   */
  private Optional<Fact> returnOfPayment(SettlementLine line, JobLines listed) {
    List<String> payments =
        Stream.concat(ledger.reports().all().stream(), listed.facts().stream())
            .filter(Fact::isSuccess)
            .map(each -> Objects.requireNonNullElse(each.reference(), ""))
            .distinct()
            .toList();
    boolean isWhole =
        listed.expected() != null && line.amount().isPresent() && listed.differing().isEmpty();
    if (!line.isReversed()
        || !isWhole
        || ledger.requests().all().size() != 1
        || payments.size() > 1) {
      return Optional.empty();
    } else if (payments.isEmpty()) {
      Note.Kind early = Note.Kind.EARLY_RETURN;
      return ledger.reports().isSending() || early.isAmong(job.facts.outcomes(), line.reference())
          ? Optional.empty()
          : Optional.of(early.about(line.reference()));
    }
    String payment = payments.getFirst();
    boolean isAsBooked =
        !Mismatch.AMOUNT.isNoted(payment, job, listed.facts())
            && !Mismatch.LISTED_TWICE.isNoted(payment, job, listed.facts());
    return !payment.isEmpty() && isAsBooked
        ? Optional.of(
            LineFacts.of(SettlementLine.reversed(line.rejectionCode().orElseThrow(), payment)))
        : Optional.empty();
  }
}

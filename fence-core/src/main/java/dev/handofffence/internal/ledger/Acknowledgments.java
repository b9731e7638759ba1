package dev.handofffence.internal.ledger;

import static dev.handofffence.internal.ledger.Lists.any;
import static dev.handofffence.internal.ledger.Lists.only;

import dev.handofffence.internal.ledger.Fact.Kind;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The rules for a provider that accepts a request, and names its operation only later, as a bank
 * does with a file of transfers. Such an attempt is stored as ambiguous, with an {@linkplain
 * Fact#acknowledgmentOf acknowledgment}. Once it is clear which operation is its own, it counts as
 * if the provider had answered it with that one. Until then, it is an open request.
 */
final class Acknowledgments {
  /**
   * An executor may pass on a provider's status as its code, so none of these may look like one.
   */
  private static final String STOPPED =
      "DUR\\d+|canceled_by_worker|send_time_limit_passed|account_changed_since_claim|scope_unavailable";

  private final List<Permit> senders;
  private final List<Fact> reports;

  /** The operation of each accepted attempt by its generation, or null while that is not clear. */
  private final Map<Integer, @Nullable String> names = new TreeMap<>();

  Acknowledgments(List<Permit> permits, List<Fact> reports, List<Fact> acknowledgments) {
    this.senders = only(permits, Permit::wasAbleToSend);
    this.reports = reports;
    acknowledgments.forEach(each -> names.put(each.generation(), null));
    for (int attempt : List.copyOf(names.keySet())) {
      names.put(attempt, nameOf(attempt).orElse(null));
    }
  }

  boolean includes(int generation) {
    return names.containsKey(generation);
  }

  /** Returns what a stored report means. Only that of an accepted attempt changes. */
  Fact complete(Fact report) {
    return report.source() == Fact.Source.WORKER && includes(report.generation())
        ? report.accepted(names.get(report.generation()))
        : report;
  }

  /**
   * Returns the operation of an accepted attempt. An earlier request without a name can be the
   * origin of any operation. If an upload has timed out, and the bank accepts the next one, the
   * decline of payment A may be about the first. The attempt then gets no name.
   *
   * <p>Even an earlier call that was refused can have left declined operations behind, whatever ID
   * its refusal had: a bank rejects a file, and lists its transfers a day later. Only an operation
   * that was paid must then be this attempt's. A first call prefers one that was pending or paid,
   * so that a stray decline beside it cannot end the job.
   *
   * <p>A client that has repeated the attempt's request has made such an earlier call too.
   */
  private Optional<String> nameOf(int attempt) {
    List<Fact> earlier = only(reports, each -> isEarlierCall(each, attempt));
    if (any(
        earlier,
        each -> each.isRequest() && !each.isRejection() && complete(each).reference() == null)) {
      return Optional.empty();
    }
    Map<String, List<Fact>> candidates = new LinkedHashMap<>();
    for (Fact report : reports) {
      String name = report.reference();
      if (name != null && !names.containsValue(name)) {
        candidates.merge(name, List.of(report), Lists::concat);
      }
    }
    candidates.values().removeIf(about -> !appearedWith(attempt, about));
    boolean isFirstCall = earlier.isEmpty() && !any(reports, each -> wasRepeated(each, attempt));
    Predicate<Fact> isOwn = each -> isFirstCall ? !each.isRejection() : each.is(Kind.APPLIED);
    return candidates.entrySet().stream()
        .filter(operation -> any(operation.getValue(), isOwn))
        .map(Map.Entry::getKey)
        .findFirst()
        .or(() -> candidates.keySet().stream().filter(name -> isFirstCall).findFirst());
  }

  private static boolean wasRepeated(Fact report, int attempt) {
    return report.generation() == attempt && report.followsRepeat();
  }

  private boolean isEarlierCall(Fact report, int attempt) {
    boolean isCall =
        report.isRequest()
            || (report.is(Kind.NOT_SENT)
                && !wasStopped(report)
                && any(senders, each -> each.generation() == report.generation()));
    return isCall && (report.generation() < attempt || report.source() == Fact.Source.LOST_ATTEMPT);
  }

  /** Whether the library itself has kept the attempt from calling, as for a pause or a shutdown. */
  private static boolean wasStopped(Fact report) {
    return report.code() != null && report.code().matches(STOPPED);
  }

  /**
   * Whether an operation's first outcome arrived while the attempt was the last that could have
   * sent. A copy of last week's decline is not about the retry. An operation without an outcome
   * keeps the job from sending, so it can only be that of the last attempt.
   */
  private boolean appearedWith(int attempt, List<Fact> about) {
    int first =
        only(about, Fact::isVerdict).stream()
            .mapToInt(Fact::generation)
            .min()
            .orElse(Integer.MAX_VALUE);
    return first >= attempt
        && !any(about, Fact::isOfAttempt)
        && !any(senders, each -> each.generation() > attempt && each.generation() <= first);
  }
}

package dev.handofffence.internal.ledger;

import static dev.handofffence.internal.ledger.Lists.any;
import static dev.handofffence.internal.ledger.Lists.only;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Quirk: a provider accepts a request, and names its operation only later, as a bank does with a
 * file of transfers. Such an attempt is unanswered, and has an {@link Fact.Acknowledgment}. <b>Once
 * it is clear which operation is its own, it counts as answered with that one.</b> Until then, it
 * is accepted without a reference, which is an open request.
 */
final class LateNames {
  private final List<Permit> senders;
  private final List<Fact> reports;

  /** The operation of each accepted attempt by its generation, or null while that is not clear. */
  private final Map<Integer, @Nullable String> names = new TreeMap<>();

  private LateNames(List<Permit> permits, List<Fact> reports) {
    this.senders = only(permits, Permit::wasAbleToSend);
    this.reports = reports;
    only(reports, Fact.Acknowledgment.class::isInstance)
        .forEach(each -> names.put(each.generation(), null));
    for (int attempt : List.copyOf(names.keySet())) {
      names.put(attempt, nameOf(attempt).orElse(null));
    }
  }

  static List<Fact> apply(List<Permit> permits, List<Fact> reports) {
    return reports.stream().map(new LateNames(permits, reports)::complete).toList();
  }

  private Fact complete(Fact report) {
    if (report.source() != Fact.Source.WORKER || !names.containsKey(report.generation())) {
      return report;
    }
    String name = names.get(report.generation());
    return new Fact.Outcome(
        report.stamp(), Fact.Status.ACCEPTED, name, report.code(), null, report.followsRepeat());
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
    boolean isFirstCall =
        earlier.isEmpty() && !any(reports, it -> it.generation() == attempt && it.followsRepeat());
    Predicate<Fact> isOwn = each -> isFirstCall ? !each.isRejection() : each.isSuccess();
    return candidates.entrySet().stream()
        .filter(operation -> any(operation.getValue(), isOwn))
        .map(Map.Entry::getKey)
        .findFirst()
        .or(() -> candidates.keySet().stream().filter(name -> isFirstCall).findFirst());
  }

  /** An attempt that the library has stopped, as for a pause or a shutdown, has made no call. */
  private boolean isEarlierCall(Fact report, int attempt) {
    boolean isCall =
        report.isRequest()
            || (report instanceof Fact.NotSent refused
                && !refused.wasStopped()
                && any(senders, each -> each.generation() == report.generation()));
    return isCall && (report.generation() < attempt || report.source() == Fact.Source.LOST_ATTEMPT);
  }

  /**
   * Whether an operation's first outcome arrived while the attempt was the last that could have
   * sent. A copy of last week's decline is not about the retry. An operation without an outcome
   * keeps the job from sending, so it can only be that of the last attempt.
   */
  private boolean appearedWith(int attempt, List<Fact> about) {
    IntStream generations = only(about, Fact::isVerdict).stream().mapToInt(Fact::generation);
    int first = generations.min().orElse(Integer.MAX_VALUE);
    return first >= attempt
        && !any(about, Fact::isOfAttempt)
        && !any(senders, each -> each.generation() > attempt && each.generation() <= first);
  }
}

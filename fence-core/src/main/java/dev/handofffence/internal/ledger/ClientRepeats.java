package dev.handofffence.internal.ledger;

import static dev.handofffence.internal.ledger.Lists.any;

import dev.handofffence.ProviderSafety;
import java.util.List;

/**
 * Quirk: an HTTP client repeats a call within one attempt, and the attempt reports only the last
 * answer. <b>Once that answer's operation has failed, the attempt becomes unanswered,</b> because
 * its first call is as open as one that timed out.
 */
final class ClientRepeats {

  private ClientRepeats() {}

  static Story apply(Story story) {
    return story.withRequests(request ->
        request.report().followsRepeat() && leavesFirstCallOpen(request, story.reports())
            ? request.with(Request.Fate.UNANSWERED)
            : request);
  }

  /**
   * If the repeat is declined, the bank may free the key, and the first call can still pay. If it
   * was paid and returned, the key has made its one payment. An idempotent call has no key, so the
   * first one can still have the effect again.
   */
  private static boolean leavesFirstCallOpen(Request request, Reports reports) {
    List<Fact> about = reports.about(request.report().reference());
    return any(about, Fact::isRejection)
        && (!any(about, Fact::isSuccess)
            || request.declared().safety() == ProviderSafety.IDEMPOTENT);
  }
}

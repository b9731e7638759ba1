package dev.handofffence.internal.ledger;

import static dev.handofffence.internal.ledger.Lists.any;
import static dev.handofffence.internal.ledger.Lists.only;

import java.time.Instant;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Quirk: until a failover is acknowledged, every new job has a loss. A decline closes no earlier
 * request, so no keyed job could fail by itself for days. <b>A loss is ruled out if its key is
 * declined when the lost requests must have arrived.</b>
 */
final class OldLosses {

  private OldLosses() {}

  /** The function says when the requests of a loss must have arrived, or null if nobody knows. */
  static Story apply(Story story, Function<Fact, @Nullable Instant> arrivedBy) {
    return story.withRequests(request -> {
      Instant arrived = request.isLoss() ? arrivedBy.apply(request.report()) : null;
      return arrived != null && wasDeclinedAfter(arrived, request, story)
          ? request.with(Request.Fate.RULED_OUT)
          : request;
    });
  }

  private static boolean wasDeclinedAfter(Instant arrived, Request loss, Story story) {
    return any(
        only(story.operations(), Operation::wasDeclined),
        declined ->
            any(
                declined.attempts(),
                each -> each.repeats(loss) && arrived.isBefore(each.declared().windowStart())));
  }
}

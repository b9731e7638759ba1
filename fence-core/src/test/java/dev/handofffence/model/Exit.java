package dev.handofffence.model;

import dev.handofffence.model.Tables.Permit;

/** How a claim ended (section 5 of the protocol). */
enum Exit {
  SUCCEEDED("reports a success", Permit.APPLIED, false),
  /** Another attempt makes sense. */
  RETRY("reports that nothing was sent, and to try again", Permit.NO_EFFECT, false),
  NO_EFFECT("reports that nothing was sent and nothing will be", Permit.NO_EFFECT, false),
  /** Permitted and never begun, for want of a place. */
  CLAIM_RELEASED("hands back what it has not started", Permit.NO_EFFECT, true),
  /** Permitted and not begun, since an earlier attempt still runs in the same worker. */
  POSTPONED("hands back what still runs here", Permit.NO_EFFECT, true),
  /** The worker cannot read the payload or build the executor. */
  UNAVAILABLE("hands back what it cannot run", Permit.NO_EFFECT, true),
  UNKNOWN("reports an unknown outcome", Permit.UNRESOLVED, false),
  /** The lease ended without a report. */
  LOST("says nothing", Permit.UNRESOLVED, false);

  /** What the worker does, for a history. */
  final String text;

  /** What becomes of the permit. */
  final Permit permit;

  /** Whether the executor was never started: the attempt does not count. */
  final boolean isHandBack;

  Exit(String text, Permit permit, boolean isHandBack) {
    this.text = text;
    this.permit = permit;
    this.isHandBack = isHandBack;
  }
}

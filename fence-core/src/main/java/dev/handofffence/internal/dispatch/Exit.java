package dev.handofffence.internal.dispatch;

import java.util.Locale;

/** How a claim ended (protocol section 5). */
public enum Exit {
  /** The effect happened. */
  SUCCEEDED,
  /** The executor says that nothing was sent, and that another attempt makes sense. */
  RETRY,
  /** The executor says that nothing was sent and nothing will be. */
  NO_EFFECT,
  /** Permitted and never begun, for want of a place: runs as soon as possible, costs no attempt. */
  CLAIM_RELEASED,
  /** Permitted and not begun, since an earlier attempt still runs here: a pause, no attempt. */
  POSTPONED,
  /** The payload cannot be read or the executor not built here: others may try, no attempt. */
  UNAVAILABLE,
  /** It is unknown whether there was an effect. */
  UNKNOWN,
  /** The lease ended without a report: as unknown, but costs no attempt, up to a hundred times. */
  LOST,
  /** Never permitted: the deadline or the last moment to begin passed while it was ready. */
  EXPIRED;

  private final String text = name().toLowerCase(Locale.ROOT);

  /** Returns how SQL calls it. */
  String text() {
    return text;
  }
}

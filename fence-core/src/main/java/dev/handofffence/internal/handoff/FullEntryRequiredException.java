package dev.handofffence.internal.handoff;

import java.io.Serial;

/**
 * Signals that the short entry could not decide whether the handoff may proceed, so that it must be
 * repeated with all locks and checks. The callback has not run. The exception rolls back the
 * transaction, and has no stack trace.
 */
final class FullEntryRequiredException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1L;

  FullEntryRequiredException() {
    super("The handoff is repeated with the full checks", null, true, false);
  }
}

package dev.handofffence.internal.model;

/**
 * The library's PostgreSQL locks, in acquisition order. The epoch and scope locks are advisory
 * locks, and the others are row locks. A constant such as {@code EPOCH} stands for the exclusive
 * mode. A constant with a suffix, such as {@code EPOCH_SHARED}, stands for a weaker mode of the
 * same lock.
 */
enum Lock {
  EPOCH_SHARED,
  EPOCH,
  SCOPE_SHARED,
  SCOPE,
  WORK,
  DISPATCH_KEY_SHARE,
  DISPATCH_NO_KEY_UPDATE,
  DISPATCH,
  PERMIT;

  /** Returns whether the two locks conflict. */
  boolean excludes(Lock other) {
    return switch (this) {
      case EPOCH_SHARED -> other == EPOCH;
      case EPOCH -> other == EPOCH || other == EPOCH_SHARED;
      case SCOPE_SHARED -> other == SCOPE;
      case SCOPE -> other == SCOPE || other == SCOPE_SHARED;
      case DISPATCH_KEY_SHARE -> other == DISPATCH;
      case DISPATCH_NO_KEY_UPDATE -> other == DISPATCH || other == DISPATCH_NO_KEY_UPDATE;
      case DISPATCH ->
          other == DISPATCH || other == DISPATCH_NO_KEY_UPDATE || other == DISPATCH_KEY_SHARE;
      case WORK, PERMIT -> other == this;
    };
  }
}

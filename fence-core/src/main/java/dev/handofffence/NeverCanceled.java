package dev.handofffence;

/** The token returned by {@link CancellationToken#none()}. */
enum NeverCanceled implements CancellationToken {
  INSTANCE;

  @Override
  public boolean isCancelled() {
    return false;
  }

  @Override
  public Registration onCancel(Runnable action) {
    return () -> {};
  }
}

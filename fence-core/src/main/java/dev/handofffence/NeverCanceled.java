package dev.handofffence;

/** The token returned by {@link CancellationToken#none()}. */
enum NeverCanceled implements CancellationToken {
  INSTANCE;

  @Override
  public boolean isCanceled() {
    return false;
  }

  @Override
  public Registration onCancel(Runnable action) {
    return () -> {};
  }
}

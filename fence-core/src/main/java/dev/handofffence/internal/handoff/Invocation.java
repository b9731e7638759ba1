package dev.handofffence.internal.handoff;

import dev.handofffence.FenceException;
import dev.handofffence.HandoffFence;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkExit;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.store.StoreIdentity;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One call of an executor. Its fence is valid only while {@link #run} executes (protocol section
 * 6).
 *
 * <p>Only {@link InvocationBinder} creates instances, so application code cannot activate a fence.
 */
public final class Invocation {

  /**
   * The invocation whose executor runs on this thread. Distinguishes another executor, which must
   * not use this fence, from a helper thread, which may.
   */
  private static final ThreadLocal<@Nullable Invocation> RUNNING = new ThreadLocal<>();

  private final AtomicReference<Phase> phase = new AtomicReference<>(Phase.PREPARED);
  private final Claim claim;
  private final StoreIdentity store;
  private final FenceSettings settings;
  private final CommitVerifier verifier;
  private final BooleanSupplier isCurrent;
  private final InvocationFence fence;
  private final AtomicBoolean inHandoff = new AtomicBoolean();

  private volatile boolean prepared;
  private volatile boolean committed;
  private volatile boolean sent;
  private volatile boolean usedHandoff;
  private volatile @Nullable WorkExit<?> observed;

  private enum Phase {
    PREPARED,
    LIVE,
    ENDED
  }

  Invocation(
      Claim claim,
      StoreIdentity store,
      FenceSettings settings,
      CommitVerifier verifier,
      BooleanSupplier isCurrent) {
    this.isCurrent = isCurrent;
    this.claim = Objects.requireNonNull(claim, "claim");
    this.store = Objects.requireNonNull(store, "store");
    this.settings = Objects.requireNonNull(settings, "settings");
    this.verifier = Objects.requireNonNull(verifier, "verifier");
    this.fence = new InvocationFence(this);
  }

  public HandoffFence fence() {
    return fence;
  }

  /** Returns the fence's implementation type, for library-managed transactions. */
  InvocationFence internalFence() {
    return fence;
  }

  /**
   * Activates the fence and calls the executor.
   *
   * @throws IllegalStateException if this invocation has already run or ended
   */
  public <T> T run(Callable<T> execution) throws Exception {
    if (!phase.compareAndSet(Phase.PREPARED, Phase.LIVE)) {
      throw new IllegalStateException("An invocation runs once");
    }
    Invocation outer = RUNNING.get();
    RUNNING.set(this);
    try {
      return execution.call();
    } finally {
      end();
      restore(outer);
    }
  }

  /** Permanently deactivates the fence, even if the executor is still running. Idempotent. */
  public void end() {
    phase.set(Phase.ENDED);
  }

  /** Returns whether the executor is running and this thread is not in another invocation. */
  boolean isLive() {
    Invocation running = RUNNING.get();
    return phase.get() == Phase.LIVE && (running == null || running == this);
  }

  /** Returns false if local state already rules out sending. */
  boolean maySend() {
    return isLive() && isCurrent.getAsBoolean();
  }

  /**
   * Returns whether a handoff committed, which a non-idempotent success requires. Queries the store
   * only if the executor did not verify the commit.
   */
  public boolean hasCommittedHandoff() {
    return committed || (prepared && verifier.mayHaveCommitted(claim));
  }

  void markCommitted() {
    committed = true;
  }

  void markPrepared() {
    prepared = true;
    if (!sent) {
      observed = null; // a new handoff supersedes a refused one
    }
  }

  /** Rejects a nested handoff and a handoff after a send. */
  void beginHandoff() {
    usedHandoff = true;
    if (!inHandoff.compareAndSet(false, true)) {
      throw new FenceException(Problem.HANDOFF_MISUSED, "handoffs cannot be nested");
    } else if (sent) {
      endHandoff();
      throw new FenceException(
          Problem.HANDOFF_MISUSED, "an attempt cannot hand off again after a send");
    }
  }

  /** Whether the executor may have called the provider. An idempotent job needs no handoff. */
  public boolean mayHaveSent(ProviderSafety safety) {
    return usedHandoff ? sent : (prepared || safety == ProviderSafety.IDEMPOTENT);
  }

  void endHandoff() {
    inHandoff.set(false);
  }

  /** Records that a send follows. Must be called before {@link #endHandoff}. */
  void beginSend() {
    sent = true;
    observed = WorkExit.ambiguous("send_incomplete");
  }

  void observe(WorkExit<?> exit) {
    observed = exit;
  }

  /**
   * Returns the exit of the last {@code thenSend}, or null if the executor calls the provider
   * itself.
   */
  public @Nullable WorkExit<?> observed() {
    return observed;
  }

  CommitVerifier verifier() {
    return verifier;
  }

  Claim claim() {
    return claim;
  }

  StoreIdentity store() {
    return store;
  }

  FenceSettings settings() {
    return settings;
  }

  private static void restore(@Nullable Invocation outer) {
    if (outer == null) {
      RUNNING.remove();
    } else {
      RUNNING.set(outer);
    }
  }
}

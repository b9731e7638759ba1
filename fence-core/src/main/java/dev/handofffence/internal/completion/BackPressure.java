package dev.handofffence.internal.completion;

import dev.handofffence.internal.claim.Backlog;
import dev.handofffence.internal.completion.CompletionEvent.EventBacklog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Limits a worker's claims to what its completion callbacks can keep up with (protocol section 4).
 * A job is outstanding from its claim until the first call of its callback has ended. Each contract
 * has a limit on its outstanding jobs. One scope may use 4/5 of it, so that its slow callbacks do
 * not stop the other scopes. While callbacks fail or hang, no limit applies, so that a broken
 * callback does not stop the jobs themselves. Thread-safe.
 */
final class BackPressure {

  /**
   * The lowest limit on outstanding jobs, per executor slot, that is, per attempt that the worker
   * can run at once. A job is also outstanding while its outcome waits to be written and while its
   * callback is queued, so a limit of one job per slot would leave executors idle.
   */
  private static final double JOBS_PER_EXECUTOR_SLOT = 2.5;

  /** If callbacks are fast, the limit is the number of jobs that they can handle in this time. */
  private static final long MAX_LAG_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A callback is presumed to hang after this time, or twice the usual time if that is longer. */
  private static final long HANG_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** How long a scope's failures are remembered if no call follows. */
  private static final long FAILURE_MEMORY_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The weight of the latest call in the moving averages. */
  private static final double WEIGHT = 1.0 / 16;

  private final int concurrency;
  private final int callbackSlots;
  private final Predicate<String> acceptsBatches;
  private final LongSupplier nanoClock;
  private final Map<String, ContractLoad> contracts = new HashMap<>();

  /** The callbacks of a contract, or of one of its scopes. */
  private static class Load {
    /** The number of jobs that this worker has finished, and whose callbacks are still to run. */
    int queuedJobs;

    /** When a call was last observed, or the wait for one began. */
    long observedAt;

    // The moving averages of the time spent in calls that committed, and in the others.
    double committedNanos;
    double failedNanos;

    /**
     * Whether failed calls take more time than successful ones. Counting the calls would mislead,
     * because one call that hangs blocks a slot for as long as many that commit.
     */
    final boolean isFailing() {
      return failedNanos > committedNanos;
    }

    final void recordCall(long nanos, boolean hasCommitted, long now) {
      committedNanos += WEIGHT * ((hasCommitted ? nanos : 0) - committedNanos);
      failedNanos += WEIGHT * ((hasCommitted ? 0 : nanos) - failedNanos);
      observedAt = now;
    }

    final void recordHang(long nanos, long now) {
      failedNanos = Math.max(failedNanos, (double) nanos);
      observedAt = now;
    }
  }

  private static final class ContractLoad extends Load {
    final Map<EventBacklog, Load> scopes = new HashMap<>();

    // The moving averages of the calls that committed, and of their jobs. Dividing committedNanos
    // by them gives the usual time per call and per job.
    double committedCalls;
    double committedJobs;

    /** False while attempts end without a callback, as when their jobs wait for a webhook. */
    boolean expectsCallbacks = true;

    Load scope(EventBacklog backlog) {
      return scopes.computeIfAbsent(backlog, key -> new Load());
    }

    void setQueuedJobs(Load scope, int jobs) {
      queuedJobs += jobs - scope.queuedJobs;
      scope.queuedJobs = jobs;
    }

    boolean isHang(long nanos) {
      return nanos > HANG_NANOS && nanos * committedCalls >= 2 * committedNanos;
    }

    /**
     * Updates the counts before a claim. The jobs of failing callbacks are no longer counted. They
     * would pile up, and then stop all claims at the moment when the callbacks are repaired.
     */
    void refresh(long now) {
      if (queuedJobs > 0 && isHang(now - observedAt)) {
        // No call has ended for a long time. That counts as a hang even if none of this contract's
        // calls is running, because other callbacks may occupy every slot.
        recordHang(now - observedAt, now);
      }
      for (Load scope : scopes.values()) {
        if (isFailing() || scope.isFailing()) {
          setQueuedJobs(scope, 0);
        }
      }
      scopes
          .values()
          .removeIf(scope ->
              scope.isFailing()
                  ? now - scope.observedAt > FAILURE_MEMORY_NANOS
                  : scope.queuedJobs == 0);
    }
  }

  /**
   * Creates the limits of one worker.
   *
   * @param callbackSlots how many calls of callbacks can run at once
   * @param acceptsBatches whether the callback of the named contract takes several jobs
   */
  BackPressure(
      int concurrency,
      int callbackSlots,
      Predicate<String> acceptsBatches,
      LongSupplier nanoClock) {
    this.concurrency = concurrency;
    this.callbackSlots = callbackSlots;
    this.acceptsBatches = acceptsBatches;
    this.nanoClock = nanoClock;
  }

  private ContractLoad contract(String name) {
    return contracts.computeIfAbsent(name, key -> new ContractLoad());
  }

  /** Records that an attempt has finished its job. */
  synchronized void expectCallback(EventBacklog backlog) {
    ContractLoad contract = contract(backlog.contract());
    if (contract.queuedJobs == 0) {
      contract.observedAt = nanoClock.getAsLong();
    }
    Load scope = contract.scope(backlog);
    contract.setQueuedJobs(scope, scope.queuedJobs + 1);
    contract.expectsCallbacks = true;
  }

  /**
   * Records that an attempt has left its job unfinished, for example to wait for a webhook. The
   * contract's running attempts may then need no callback either, so its limit is lifted until an
   * attempt finishes a job. The limit stays if jobs are still waiting for their callbacks.
   */
  synchronized void expectNoCallback(EventBacklog backlog) {
    ContractLoad contract = contract(backlog.contract());
    contract.expectsCallbacks = contract.queuedJobs > 0;
  }

  /** Records that at most {@code jobs} are left, because other workers have taken the rest. */
  public synchronized void expectAtMost(EventBacklog backlog, int jobs) {
    ContractLoad contract = contract(backlog.contract());
    Load scope = contract.scope(backlog);
    contract.setQueuedJobs(scope, Math.min(scope.queuedJobs, jobs));
  }

  /** Records how long a call has been running. */
  synchronized void running(EventBacklog backlog, long nanos) {
    ContractLoad contract = contract(backlog.contract());
    if (contract.isHang(nanos)) {
      contract.scope(backlog).recordHang(nanos, nanoClock.getAsLong());
    }
  }

  /**
   * Records the end of a call.
   *
   * @param jobs the number of its jobs that are no longer outstanding
   */
  synchronized void finished(EventBacklog backlog, int jobs, long nanos, boolean hasCommitted) {
    long now = nanoClock.getAsLong();
    ContractLoad contract = contract(backlog.contract());
    Load scope = contract.scope(backlog);
    scope.recordCall(nanos, hasCommitted, now);
    contract.recordCall(nanos, hasCommitted, now);
    contract.committedCalls += WEIGHT * ((hasCommitted ? 1 : 0) - contract.committedCalls);
    contract.committedJobs += WEIGHT * ((hasCommitted ? jobs : 0) - contract.committedJobs);
    contract.setQueuedJobs(scope, Math.max(0, scope.queuedJobs - jobs));
  }

  /**
   * Whether the backlog's callbacks mostly succeed, but the jobs that wait for a callback already
   * take more than a quarter of the contract's limit. {@link CompletionScheduler} then lets the
   * backlog use more than its share of the callback slots, so that it can catch up before claims
   * stop.
   */
  public synchronized boolean isBehind(EventBacklog backlog) {
    ContractLoad contract = contract(backlog.contract());
    Load scope = contract.scopes.get(backlog);
    return scope != null
        && scope.committedNanos > scope.failedNanos
        && contract.queuedJobs > limit(backlog.contract()) / 4;
  }

  private int limit(String name) {
    ContractLoad contract = contract(name);
    double min = JOBS_PER_EXECUTOR_SLOT * concurrency;
    if (acceptsBatches.test(name)) {
      // Each callback slot needs two batches of jobs: the one that it runs, and the next one, which
      // fills meanwhile.
      min += 2 * callbackSlots * CompletionEvent.MAX_BATCH_SIZE;
    }
    double perSlot = MAX_LAG_NANOS * contract.committedJobs / (1 + contract.committedNanos);
    return (int) Math.max(min, callbackSlots * perSlot);
  }

  /**
   * Returns how many jobs of each backlog the next claim may take.
   *
   * @param attempts the backlog of each unrecorded attempt whose contract has a callback
   */
  synchronized Room room(List<EventBacklog> attempts) {
    long now = nanoClock.getAsLong();
    contracts.values().forEach(contract -> contract.refresh(now));
    return new Room(attempts);
  }

  /**
   * Says how many jobs one claim may take. It gives the same answer each time it is asked about a
   * backlog. Not thread-safe.
   */
  final class Room {
    private final Map<Backlog, Integer> outstanding = new HashMap<>();
    private final Map<String, Integer> attemptsOfContract = new HashMap<>();
    private final Map<EventBacklog, Integer> answers = new HashMap<>();

    private Room(List<EventBacklog> attempts) {
      for (ContractLoad contract : contracts.values()) {
        contract.scopes.forEach(
            (backlog, load) -> outstanding.merge(backlog.ofJobs(), load.queuedJobs, Integer::sum));
      }
      for (EventBacklog backlog : attempts) {
        outstanding.merge(backlog.ofJobs(), 1, Integer::sum);
        attemptsOfContract.merge(backlog.contract(), 1, Integer::sum);
      }
    }

    /**
     * Returns how many jobs of the backlog may be claimed. Each claim costs a commit, so this is
     * zero until there is room for a quarter of the worker's concurrency.
     */
    int jobsFor(EventBacklog backlog) {
      return answers.computeIfAbsent(backlog, this::compute);
    }

    private int compute(EventBacklog backlog) {
      synchronized (BackPressure.this) {
        ContractLoad contract = contract(backlog.contract());
        Load scope = contract.scope(backlog);
        if (!contract.expectsCallbacks || contract.isFailing() || scope.isFailing()) {
          return Integer.MAX_VALUE;
        }
        int limit = limit(backlog.contract());
        int ofContract =
            contract.queuedJobs + attemptsOfContract.getOrDefault(backlog.contract(), 0);
        int ofScope = outstanding.getOrDefault(backlog.ofJobs(), 0);
        int jobs = Math.min(limit - ofContract, limit - limit / 5 - ofScope);
        return jobs < concurrency / 4 ? 0 : jobs;
      }
    }
  }
}

package dev.handofffence.internal.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks a small model of flow control: no claim may commit during a pause or exceed a concurrency
 * limit of one. The test explores every interleaving of three workers and one operator. The workers
 * may crash, and the operator pauses and resumes claiming.
 *
 * <p>{@link ProtocolTest} cannot check concurrency limits, because its model has only one job.
 */
class FlowControlTest {

  enum Safeguard {
    /** Claim transactions share a lock that a pause must acquire exclusively. */
    CLAIM_LOCK,
    PAUSE_IS_READ_AFTER_LOCK,
    /** An exclusive lock serializes the claim transactions for one provider. */
    PROVIDER_LOCK,
    LEASES_ARE_COUNTED_AFTER_LOCK
  }

  /** The steps of a claim transaction, in order. */
  private enum Step {
    IDLE,
    LOCK_CLAIMS,
    READ_PAUSE,
    LOCK_PROVIDER,
    COUNT_LEASES,
    COMMIT
  }

  /**
   * A state of the model.
   *
   * @param workers for each worker, the index of its last completed step
   * @param leases the number of committed leases
   * @param paused whether a pause has committed
   */
  private record Cluster(List<Integer> workers, int leases, boolean paused) {

    Cluster step(int worker, int step, int newLeases) {
      List<Integer> updated = new ArrayList<>(workers);
      updated.set(worker, step);
      return new Cluster(updated, leases + newLeases, paused);
    }
  }

  private final Set<Safeguard> safeguards = EnumSet.allOf(Safeguard.class);
  private final List<Step> steps = Arrays.asList(Step.values());
  private final Deque<Cluster> pending = new ArrayDeque<>();
  private boolean violated;

  @Test
  void allSafeguards_enforceTheLimitAndThePause() {
    search();
    assertThat(violated).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void everySafeguard_isNecessary(Safeguard removed) {
    safeguards.remove(removed);
    if (removed == Safeguard.PAUSE_IS_READ_AFTER_LOCK) {
      Collections.swap(steps, steps.indexOf(Step.LOCK_CLAIMS), steps.indexOf(Step.READ_PAUSE));
    } else if (removed == Safeguard.LEASES_ARE_COUNTED_AFTER_LOCK) {
      Collections.swap(steps, steps.indexOf(Step.LOCK_PROVIDER), steps.indexOf(Step.COUNT_LEASES));
    }
    search();
    assertThat(violated).isTrue();
  }

  private void search() {
    Set<Cluster> seen = new HashSet<>();
    pending.add(new Cluster(List.of(0, 0, 0), 0, false));
    while (!pending.isEmpty() && !violated) {
      Cluster cluster = pending.remove();
      if (seen.add(cluster)) {
        // An attempt ends.
        pending.add(new Cluster(cluster.workers, Math.max(0, cluster.leases - 1), cluster.paused));
        if (!isHeld(cluster, Safeguard.CLAIM_LOCK, Step.LOCK_CLAIMS)) {
          // The operator pauses or resumes claims.
          pending.add(new Cluster(cluster.workers, cluster.leases, !cluster.paused));
        }
        IntStream.range(0, 3).forEach(worker -> advance(cluster, worker));
      }
    }
  }

  private void advance(Cluster cluster, int worker) {
    pending.add(cluster.step(worker, 0, 0)); // the claim transaction rolls back
    int next = cluster.workers.get(worker) + 1;
    boolean proceeds =
        switch (steps.get(next)) {
          case READ_PAUSE -> !cluster.paused;
          case LOCK_PROVIDER -> !isHeld(cluster, Safeguard.PROVIDER_LOCK, Step.LOCK_PROVIDER);
          case COUNT_LEASES -> cluster.leases == 0;
          default -> true;
        };
    if (steps.get(next) == Step.COMMIT) {
      violated |= cluster.paused || cluster.leases > 0;
      pending.add(cluster.step(worker, 0, 1));
    } else if (proceeds) {
      pending.add(cluster.step(worker, next, 0));
    }
  }

  private boolean isHeld(Cluster cluster, Safeguard lock, Step acquiredBy) {
    return safeguards.contains(lock)
        && Collections.max(cluster.workers) >= steps.indexOf(acquiredBy);
  }
}

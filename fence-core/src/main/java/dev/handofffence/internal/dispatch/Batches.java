package dev.handofffence.internal.dispatch;

import dev.handofffence.DefinitionParts.Batching;
import dev.handofffence.internal.attempt.Attempt;
import dev.handofffence.internal.attempt.BatchIntake;
import dev.handofffence.internal.claim.Backlog;
import dev.handofffence.internal.claim.FlowWaits;
import dev.handofffence.internal.claim.Partition;
import dev.handofffence.internal.claim.PartitionCursor;
import dev.handofffence.internal.loop.LoopContext;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the jobs of {@code sendBatch} are claimed, and groups them by backlog. A backlog
 * first <em>gathers</em> jobs. Its turn then begins a batch, which claims the remaining jobs
 * itself. The backlog has no further turn while that batch is <em>filling</em>. Only the thread
 * that claims jobs may use this class.
 */
final class Batches {

  private static final Duration MAX_WAIT = Duration.ofMillis(200);

  private final LoopContext context;
  private final FairScheduler scheduler;
  private final FlowWaits waits;
  private final BiPredicate<BatchIntake, Deque<PartitionCursor>> claimMore;
  private final Map<Backlog, Filling> filling = new HashMap<>();

  /** A batch, and the partitions that may have more jobs for it. */
  private record Filling(Backlog backlog, BatchIntake intake, Deque<PartitionCursor> partitions) {}

  /**
   * Creates the batches of a dispatcher.
   *
   * @param claimMore claims from the first partition, and removes it once it is empty
   */
  Batches(
      LoopContext context,
      FairScheduler scheduler,
      FlowWaits waits,
      BiPredicate<BatchIntake, Deque<PartitionCursor>> claimMore) {
    this.context = context;
    this.scheduler = scheduler;
    this.waits = waits;
    this.claimMore = claimMore;
  }

  /** Returns the settings of a contract's {@code sendBatch}, or null if it has none. */
  @Nullable Batching<?, ?> of(long contractKey) {
    String name = context.leases().contracts().get(contractKey).name();
    return context.config().registrations().get(name).parts().batching().orElse(null);
  }

  /**
   * Whether a partition's backlog is gathering or filling. Retries and lookups make jobs due one by
   * one, and without gathering, each would be a batch of its own.
   */
  boolean delays(Partition partition) {
    Batching<?, ?> batching = of(partition.contractKey());
    if (batching == null) {
      return false;
    }
    Backlog backlog = context.leases().contracts().backlogOf(partition);
    long gatheredAt = scheduler.foundAt(backlog) + batching.gatherTime().toNanos();
    boolean isGathering = context.isBackground() && gatheredAt - System.nanoTime() > 0;
    if (isGathering) {
      waits.skipUntil(partition, gatheredAt);
    }
    return isGathering || filling.containsKey(backlog);
  }

  /** Adds an attempt to a batch if its contract has any. Returns whether it needs a slot. */
  boolean place(Attempt attempt) {
    Batching<?, ?> batching = of(attempt.contractRow().key());
    if (batching == null) {
      return true;
    }
    Filling open = filling.get(attempt.backlog());
    if (open != null && open.intake.room() > 0) {
      open.intake.add(attempt);
      return false;
    }
    Deque<PartitionCursor> partitions = new ArrayDeque<>();
    scheduler
        .partitionsOf(attempt.backlog())
        .forEach(each -> partitions.add(new PartitionCursor(each, PartitionCursor.FIRST)));
    var intake =
        new BatchIntake(attempt, batching.maxSize(), own -> claimMore.test(own, partitions));
    filling.put(attempt.backlog(), new Filling(attempt.backlog(), intake, partitions));
    return true;
  }

  /**
   * Notes which batches have closed. A backlog that its batch has emptied gathers again, and any
   * other goes on at once.
   */
  void refresh() {
    for (Filling batch :
        filling.values().stream().filter(each -> each.intake.isClosed()).toList()) {
      filling.remove(batch.backlog);
      if (batch.partitions.isEmpty()) {
        scheduler.forget(batch.backlog);
      }
    }
  }

  /**
   * Waits briefly for a batch that was filling at the last refresh, and returns whether one was.
   */
  boolean awaitAny() {
    filling.values().stream().findAny().ifPresent(batch -> batch.intake.awaitClose(MAX_WAIT));
    return !filling.isEmpty();
  }
}

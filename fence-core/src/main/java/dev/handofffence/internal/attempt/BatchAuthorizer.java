package dev.handofffence.internal.attempt;

import static java.util.Objects.requireNonNull;

import dev.handofffence.DefinitionParts.BatchAuthorization;
import dev.handofffence.WorkContext;
import dev.handofffence.internal.claim.Backlog;
import dev.handofffence.internal.handoff.Invocation;
import dev.handofffence.internal.log.ApplicationError;
import dev.handofffence.internal.loop.Registration;
import dev.handofffence.internal.thread.Threads;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forms the {@linkplain HandoffGroup groups} of one contract with {@code authorizeBatch}. An
 * attempt joins a group only when it reaches its handoff, so it has a slot, and its adapter has
 * built the request. The first one of its scope <em>leads</em> the group: it waits briefly for the
 * others that the worker has claimed, and holds the group's connection slot. Thread-safe.
 */
final class BatchAuthorizer<P, R> {

  private static final Logger LOG = LoggerFactory.getLogger(BatchAuthorizer.class);

  final BatchAuthorization<P, R> authorization;
  final Executor threads = Threads.pool("authorization");

  private final Invoker invoker;
  private final Registration<P, R> registration;
  private final GroupBudget budget;

  /** The latest group of each scope, until it has ended. Guarded by this. */
  private final Map<Long, HandoffGroup<P, R>> groups = new HashMap<>();

  BatchAuthorizer(Invoker invoker, Registration<P, R> registration) {
    this.invoker = invoker;
    this.registration = registration;
    this.authorization = registration.parts().batchAuthorization().orElseThrow();
    this.budget = new GroupBudget(invoker.config.concurrency(), System::nanoTime);
  }

  /** A backlog whose handoffs are slow is left to the rules of {@link ConnectionSlots}. */
  boolean mayShare(Attempt attempt) {
    return budget.allowsGroup() && !invoker.connectionSlots.isSlow(attempt.backlog());
  }

  /** Begins the group of a {@link Batch}, which offers it further jobs itself. */
  HandoffGroup<P, R> begin(RunningWork<P, R> first) {
    var group = new HandoffGroup<>(invoker, this, budget, authorization.maxSize());
    group.offer(first, keyOf(first));
    return group;
  }

  /** Returns the job's key, or null if the application's function fails. Call it without a lock. */
  @Nullable Object keyOf(RunningWork<P, R> job) {
    try {
      return requireNonNull(authorization.key().apply(job), "The key of a job is null");
    } catch (Throwable e) {
      warn(e);
      return null;
    }
  }

  void warn(Throwable failure) {
    ApplicationError error = invoker.config.redact(failure);
    String cause =
        "The batch authorization of " + registration.contract() + " failed, so jobs run alone";
    invoker.config.failures().warn(LOG, cause, cause + ": " + error.summary(), error);
  }

  /**
   * Waits for the decision of the job's group. Returns the shared handoff if it has committed for
   * the job, and null if the job must run its own.
   */
  @Nullable Invocation awaitShared(RunningWork<P, R> job, Consumer<Object> takeValue) {
    if (job.attempt.batch == null && !job.attempt.hasSoughtGroup) {
      join(job);
    }
    HandoffGroup<P, R> group = job.group.getAndSet(null); // a handoff authorizes one send
    return group == null ? null : group.await(job, takeValue);
  }

  private void join(RunningWork<P, R> job) {
    long scope = job.attempt.claim().scopeKey();
    Object key = keyOf(job);
    HandoffGroup<P, R> led;
    synchronized (this) {
      job.attempt.hasSoughtGroup = true;
      HandoffGroup<P, R> latest = groups.get(scope);
      if (latest != null && latest.offer(job, key)) {
        return;
      }
      int size = mayShare(job.attempt) ? expectedSize(job.attempt) : 1;
      if (size == 1) {
        return;
      }
      led = new HandoffGroup<>(invoker, this, budget, size);
      led.offer(job, key);
      groups.put(scope, led);
    }
    led.awaitExpected();
    led.run(job.attempt);
    synchronized (this) {
      groups.remove(scope, led);
    }
  }

  private int expectedSize(Attempt leader) {
    int others = Math.min(authorization.maxSize(), invoker.config.concurrency()) - 1;
    Backlog backlog = leader.backlog();
    Predicate<Attempt> mayJoin =
        each -> !each.hasSoughtGroup && each.backlog().equals(backlog) && !each.ending().isKnown();
    return 1 + (int) leader.owner().attempts().filter(mayJoin).limit(others).count();
  }

  /** Measures the check of a job that runs its own handoff. */
  WorkContext.Callback timed(WorkContext.Callback alone) {
    return tx -> {
      long startedAt = System.nanoTime();
      boolean isAllowed = alone.authorizeAndRecord(tx);
      budget.noteSingleCall(System.nanoTime() - startedAt);
      return isAllowed;
    };
  }
}

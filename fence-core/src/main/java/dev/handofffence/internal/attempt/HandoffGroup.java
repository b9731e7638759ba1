package dev.handofffence.internal.attempt;

import static java.util.Objects.requireNonNull;

import dev.handofffence.CancellationSource;
import dev.handofffence.CancellationToken;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.internal.handoff.Invocation;
import dev.handofffence.internal.handoff.SharedHandoff;
import dev.handofffence.internal.jdbc.FailureKind;
import dev.handofffence.internal.loop.BoundScope;
import dev.handofffence.internal.store.Claim;
import dev.handofffence.internal.thread.Threads;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import org.jooq.DSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The attempts of one backlog that wait for one {@link SharedHandoff}. That runs on a thread of its
 * own, so that they can all stop waiting for a check that hangs. Whatever goes wrong, the group
 * only ends without approvals, and each attempt runs its own handoff. Thread-safe.
 */
final class HandoffGroup<P, R> {

  /**
   * How long the group goes on after one of its attempts is canceled, so that the others rarely
   * abandon a commit and repeat its writes.
   */
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(1);

  /** The shared handoff never sends. Each job's own window applies the contract's limit. */
  private static final Duration NO_LIMIT = Duration.ofDays(365);

  private record Decision(@Nullable Invocation shared, Map<Claim, Object> values) {
    static final Decision NONE = new Decision(null, Map.of());
  }

  private final Invoker invoker;
  private final BatchAuthorizer<P, R> authorizer;
  private final GroupBudget budget;
  private final int expected;

  private final CancellationSource stop = new CancellationSource();
  private final CompletableFuture<Decision> decision = new CompletableFuture<>();

  // Guarded by this. They no longer change once the group is sealed.
  private final Map<Claim, RunningWork<P, R>> jobs = new LinkedHashMap<>();
  private final Set<Object> keys = new HashSet<>();
  private final Set<CancellationToken.Registration> registrations = new HashSet<>();
  private int offers;
  private boolean isSealed;

  /**
   * Creates an empty group.
   *
   * @param expected the number of offers for which the leader waits
   */
  HandoffGroup(
      Invoker invoker, BatchAuthorizer<P, R> authorizer, GroupBudget budget, int expected) {
    this.invoker = invoker;
    this.authorizer = authorizer;
    this.budget = budget;
    this.expected = expected;
  }

  synchronized boolean isOpen() {
    return !isSealed && jobs.size() < authorizer.authorization.maxSize();
  }

  /**
   * Adds a job, unless the group has one with its key. Returns false if the group is not open, so
   * that the job may begin another.
   *
   * @param key the result of {@link BatchAuthorizer#keyOf}
   */
  synchronized boolean offer(RunningWork<P, R> job, @Nullable Object key) {
    if (!isOpen()) {
      return false;
    }
    job.attempt.hasSoughtGroup = true;
    if (++offers == expected) {
      notifyAll();
    }
    if (key != null && !job.attempt.token().isCanceled() && keys.add(key)) {
      jobs.put(job.attempt.claim(), job);
      job.group.set(this);
      registrations.add(job.attempt.token().onCancel(() -> stop.cancelAfter(GRACE_PERIOD)));
    }
    return true;
  }

  synchronized void awaitExpected() {
    Threads.await(this, () -> offers >= expected, budget.gatherNanos());
  }

  /** Runs the shared handoff in the leader's connection slot, and waits for the decision. */
  void run(Attempt leader) {
    try {
      var _ = stop.token().onCancel(() -> decision.complete(Decision.NONE));
      invoker.connectionSlots.handOffShared(leader, () -> awaitOwnThread(leader));
    } catch (Throwable e) {
      log(e);
    } finally {
      seal();
      decision.complete(Decision.NONE);
      registrations.forEach(CancellationToken.Registration::close);
      stop.close();
    }
  }

  private void awaitOwnThread(Attempt leader) {
    long startedAt = System.nanoTime();
    var task = new FutureTask<>(() -> decide(leader), null);
    var _ = stop.token().onCancel(() -> task.cancel(/* mayInterruptIfRunning= */ true));
    authorizer.threads.execute(task);
    boolean hasApproved = !decision.join().values.isEmpty();
    int size = seal().size();
    if (size > 1) {
      budget.noteEnd(size, System.nanoTime() - startedAt, hasApproved);
    }
  }

  private synchronized List<Claim> seal() {
    isSealed = true;
    return List.copyOf(jobs.keySet());
  }

  private void decide(Attempt leader) {
    boolean hasThread = budget.threads.tryAcquire();
    try (BoundScope _ = BoundScope.open(invoker.config, leader.claim().scope())) {
      if (hasThread) {
        handOff(leader);
      }
    } catch (Throwable e) { // nothing was sent, and the job at fault will report its own error
      log(e);
    } finally {
      decision.complete(Decision.NONE);
      budget.threads.release(hasThread ? 1 : 0);
    }
  }

  private void handOff(Attempt leader) throws Exception {
    WorkContract<?, ?> contract = leader.registration().contract();
    var limits =
        new Invocation.Limits(
            NO_LIMIT,
            contract.providerSafety(),
            _ -> true,
            (_, _) -> Optional.empty(),
            leader.batch == null ? null : Batch.maxWait(contract));
    Invocation shared = invoker.binder.prepare(leader.claim(), limits);
    Map<Claim, Object> values = new HashMap<>();
    List<Claim> approved =
        SharedHandoff.run(
            shared,
            seal(),
            invoker.config.queue().transactions(),
            (tx, asked) -> check(tx, asked, values),
            stop.token());
    values.keySet().retainAll(Set.copyOf(approved));
    decision.complete(new Decision(shared, values));
  }

  /** Calls the application, and returns the jobs that may send. Replaces their values. */
  private List<Claim> check(DSLContext tx, List<Claim> asked, Map<Claim, Object> values) {
    long startedAt = System.nanoTime();
    Map<Work<P, R>, ?> allowed;
    try (CancellationSource timer =
        new CancellationSource().cancelAfter(SharedHandoff.TIME_LIMIT)) {
      var _ = timer.token().onCancel(stop::cancel);
      List<Work<P, R>> list = asked.stream().<Work<P, R>>map(this::job).toList();
      allowed = authorizer.authorization.call().apply(tx, list);
    }
    long now = System.nanoTime();
    budget.noteCall(asked.size(), now - startedAt);
    values.clear();
    for (Claim each : asked) {
      Object value = allowed.get(job(each));
      if (value != null && Invoker.isCurrent(job(each).attempt, now)) {
        values.put(each, value);
      }
    }
    return asked.stream().filter(values::containsKey).toList();
  }

  private RunningWork<P, R> job(Claim claim) {
    return requireNonNull(jobs.get(claim));
  }

  /** Waits for the decision, and returns whether the handoff has committed for the job. */
  boolean hasApproved(RunningWork<P, R> job) {
    return decision.join().values.containsKey(job.attempt.claim());
  }

  /** Waits for the decision, and returns the shared handoff if it has committed for the job. */
  @Nullable Invocation await(RunningWork<P, R> job, Consumer<Object> takeValue) {
    Object value = decision.join().values.get(job.attempt.claim());
    if (value == null) {
      return null;
    }
    job.attempt.markHandoffEnded();
    takeValue.accept(value);
    return decision.join().shared;
  }

  private void log(Throwable failure) {
    boolean isExpected =
        failure instanceof CancellationException || FailureKind.of(failure) == FailureKind.BUSY;
    if (!isExpected && !stop.token().isCanceled()) {
      authorizer.warn(failure);
    }
  }
}

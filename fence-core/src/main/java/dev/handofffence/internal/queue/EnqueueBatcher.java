package dev.handofffence.internal.queue;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.handofffence.FenceException;
import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets requests that come at the same time share a transaction: eight together cost the server and
 * the process a fifth of what they cost one by one. Thread-safe, and starts no thread.
 *
 * <p>The first request of a group leads it: it waits until the group before has been answered, and
 * sends all that have joined meanwhile. Callers that were answered just now often have another
 * request, so the leader gives them a moment, a part of what the last trip took. When the trip of a
 * group fails, each of its requests is sent again alone.
 */
final class EnqueueBatcher {

  private static final Logger LOG = LoggerFactory.getLogger(EnqueueBatcher.class);

  private static final int MOST_REQUESTS = 100;

  /** The part of a trip's length that the next group waits for callers to come again. */
  private static final int SHARE_OF_TRIP = 4;

  /** Requests that wait longer for the trip of their group are sent again alone. */
  private static final int PATIENCES_OF_A_TRIP = 100;

  private final Function<List<NewWork>, Map<UUID, OperationResult<Enqueued>>> together;
  private final Function<NewWork, OperationResult<Enqueued>> alone;
  private final long patienceNanos;

  private @Nullable Group gathering;
  private Future<?> latest = CompletableFuture.completedFuture(null);

  /** Callers that were answered by the latest trip or waited for its end. */
  private int callers;

  private long callersComeUntil = System.nanoTime();

  /**
   * Keeps the ways to send.
   *
   * @param together sends requests in transactions that do not wait for the locks of others
   * @param alone sends one request, which waits as long as it has to
   * @param patience how long a group waits for the one before: a connection that hangs holds up no
   *     other group
   */
  EnqueueBatcher(
      Function<List<NewWork>, Map<UUID, OperationResult<Enqueued>>> together,
      Function<NewWork, OperationResult<Enqueued>> alone,
      Duration patience) {
    this.together = together;
    this.alone = alone;
    this.patienceNanos = patience.toNanos();
  }

  OperationResult<Enqueued> accept(NewWork work) {
    Group group = join(work);
    if (group.leader.equals(work.id())) {
      lead(group);
    }
    try {
      return Objects.requireNonNull(answers(group).get(work.id()));
    } catch (ExecutionException e) {
      return afterFailure(group, work, Objects.requireNonNull(e.getCause()));
    } catch (TimeoutException e) {
      return afterFailure(
          group,
          work,
          new FenceException(Problem.STORE_UNAVAILABLE, "a connection does not answer", e));
    }
  }

  /** Waits for the trip of a group, but not for ever: its connection may have died unseen. */
  private Map<UUID, OperationResult<Enqueued>> answers(Group group)
      throws ExecutionException, TimeoutException {
    long until = System.nanoTime() + PATIENCES_OF_A_TRIP * patienceNanos;
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return group.results.get(until - System.nanoTime(), NANOSECONDS);
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private synchronized Group join(NewWork work) {
    Group group = gathering;
    if (group == null || group.works.size() == MOST_REQUESTS) {
      group = new Group(work, latest);
      gathering = group;
      latest = group.results;
    } else {
      group.works.add(work);
    }
    if (group.works.size() == callers) {
      group.isWhole.complete(true);
    }
    return group;
  }

  private synchronized void close(Group group) {
    if (gathering == group) {
      gathering = null;
    }
  }

  /** An interrupt ends the wait and not the acceptance. */
  private static void await(Future<?> event, long nanos) {
    try {
      event.get(nanos, NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("Goes on without waiting any longer", e);
    }
  }

  private void awaitCallers(Group group) {
    long left;
    synchronized (this) {
      left = group.works.size() >= callers ? 0 : callersComeUntil - System.nanoTime();
    }
    if (left > 0) {
      await(group.isWhole, left);
    }
  }

  /** An exception is the group's answer: the others wait for this one caller. */
  private void lead(Group group) {
    try {
      await(group.before, patienceNanos);
      awaitCallers(group);
      close(group);
      long startedAt = System.nanoTime();
      Map<UUID, OperationResult<Enqueued>> results = together.apply(group.works);
      expectCallers(group, startedAt);
      group.results.complete(results);
    } catch (RuntimeException | Error e) {
      close(group);
      group.results.completeExceptionally(e);
    }
  }

  private synchronized void expectCallers(Group answered, long startedAt) {
    long now = System.nanoTime();
    callers = answered.works.size() + (gathering == null ? 0 : gathering.works.size());
    callersComeUntil = now + (now - startedAt) / SHARE_OF_TRIP;
  }

  /**
   * Sends a request again alone. When the connection of its group was lost, the group may have been
   * accepted: then the same id is found, but a refusal is no answer.
   */
  private OperationResult<Enqueued> afterFailure(Group group, NewWork work, Throwable failure) {
    if (!(failure instanceof FenceException lost)) {
      return alone.apply(work);
    }
    if (group.works.size() > 1) {
      OperationResult<Enqueued> result = alone.apply(work);
      if (result.isSuccess()) {
        return result;
      }
    }
    throw lost;
  }

  /** Requests that are sent together. */
  private static final class Group {

    private final UUID leader;
    private final Future<?> before;
    private final List<NewWork> works = new ArrayList<>();
    private final CompletableFuture<Boolean> isWhole = new CompletableFuture<>();
    private final CompletableFuture<Map<UUID, OperationResult<Enqueued>>> results =
        new CompletableFuture<>();

    Group(NewWork first, Future<?> before) {
      this.leader = first.id();
      this.before = before;
      works.add(first);
    }
  }
}

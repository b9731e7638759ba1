package dev.handofffence.test;

import dev.handofffence.CancellationToken;
import dev.handofffence.Handoff;
import dev.handofffence.HandoffFence;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkState;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.jooq.DSLContext;

/** The context that the application's executor gets: the library's own, observed. */
final class WatchedWork<P, R> implements WorkContext<P, R> {

  private final WorkContext<P, R> work;
  private final WatchedAttempt watched;

  WatchedWork(WorkContext<P, R> work, WatchedAttempt watched) {
    this.work = work;
    this.watched = watched;
  }

  @Override
  public Handoff<Void, R> handOff(Callback step) {
    return new WatchedHandoff<>(
        work.handOff(tx -> watched.step(tx, step::authorizeAndRecord, said -> said)), watched);
  }

  @Override
  public <T> Handoff<T, R> handOffWith(Function<DSLContext, Optional<T>> step) {
    return new WatchedHandoff<>(
        work.handOffWith(tx -> watched.step(tx, step::apply, Optional::isPresent)), watched);
  }

  @Override
  public CancellationToken cancellation() {
    return watched.token();
  }

  @Override
  public HandoffFence fence() {
    return new WatchedFence(work.fence(), watched);
  }

  @Override
  public UUID id() {
    return work.id();
  }

  @Override
  public String scope() {
    return work.scope();
  }

  @Override
  public String key() {
    return work.key();
  }

  @Override
  public P payload() {
    return work.payload();
  }

  @Override
  public WorkState state() {
    return work.state();
  }

  @Override
  public Optional<R> result() {
    return work.result();
  }

  @Override
  public Optional<String> code() {
    return work.code();
  }

  @Override
  public int attempt() {
    return work.attempt();
  }

  @Override
  public Optional<Instant> dueAt() {
    return work.dueAt();
  }

  @Override
  public Map<String, String> headers() {
    return work.headers();
  }
}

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

/** Wraps the executor's context to record handoffs and inject faults. */
final class WatchedWork<P, R> implements WorkContext<P, R> {

  private final WorkContext<P, R> work;
  private final WatchedAttempt watched;

  WatchedWork(WorkContext<P, R> work, WatchedAttempt watched) {
    this.work = work;
    this.watched = watched;
  }

  @Override
  public Handoff<Void, R> handOff(Callback callback) {
    return new WatchedHandoff<>(
        work.handOff(tx -> watched.callback(tx, callback::authorizeAndRecord, allowed -> allowed)),
        watched);
  }

  @Override
  public <T> Handoff<T, R> handOffWith(Function<DSLContext, Optional<T>> callback) {
    return new WatchedHandoff<>(
        work.handOffWith(tx -> watched.callback(tx, callback::apply, Optional::isPresent)),
        watched);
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
  public UUID providerKey() {
    return work.providerKey();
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

package dev.handofffence.telemetry;

import dev.handofffence.Problem;
import dev.handofffence.worker.Worker;
import dev.handofffence.worker.WorkerHealth;
import java.time.Duration;
import java.util.Optional;

/** A worker with one stuck attempt, which is healthy until it is closed. */
final class StubWorker implements Worker, WorkerHealth {

  private final int concurrency;
  private volatile State state = State.HEALTHY;

  StubWorker() {
    this(4);
  }

  StubWorker(int concurrency) {
    this.concurrency = concurrency;
  }

  @Override
  public WorkerHealth health() {
    return this;
  }

  @Override
  public boolean drain(Duration timeout) {
    state = State.DRAINING;
    return true;
  }

  @Override
  public void close() {
    state = State.STOPPED;
  }

  @Override
  public State state() {
    return state;
  }

  @Override
  public Optional<Problem> problem() {
    return Optional.empty();
  }

  @Override
  public Optional<String> detail() {
    return Optional.empty();
  }

  @Override
  public int running() {
    return 1;
  }

  @Override
  public int concurrency() {
    return concurrency;
  }

  @Override
  public int stuck() {
    return 1;
  }
}

package dev.handofffence.spring;

import dev.handofffence.Problem;
import dev.handofffence.worker.Worker;
import dev.handofffence.worker.WorkerHealth;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;

/**
 * A worker that begins when the application is ready, and ends beside the requests of its web
 * server: before pools and other beans are closed.
 */
final class ManagedWorker implements Worker, SmartLifecycle {

  /** That of the web server's graceful shutdown, whose class has moved between Spring Boots. */
  static final int PHASE = DEFAULT_PHASE - 1024;

  private final Worker.Builder settings;
  private volatile @Nullable Worker worker;
  private volatile boolean isRunning;

  ManagedWorker(Worker.Builder settings) {
    this.settings = settings;
  }

  /** Health before the start. */
  private record NotStarted() implements WorkerHealth {

    @Override
    public State state() {
      return State.NOT_STARTED;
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
      return 0;
    }

    @Override
    public int concurrency() {
      return 0;
    }

    @Override
    public int stuck() {
      return 0;
    }
  }

  @Override
  public void start() {
    worker = settings.start();
    isRunning = true;
  }

  /** Spring waits for the callback, and stops the other beans of the phase meanwhile. */
  @Override
  public void stop(Runnable callback) {
    Thread thread =
        new Thread(
            () -> {
              try {
                stop();
              } finally {
                callback.run();
              }
            },
            "handoff-fence-shutdown");
    thread.start();
  }

  @Override
  public void stop() {
    close();
    isRunning = false;
  }

  @Override
  public boolean isRunning() {
    return isRunning;
  }

  @Override
  public int getPhase() {
    return PHASE;
  }

  @Override
  public WorkerHealth health() {
    Worker started = worker;
    return started == null ? new NotStarted() : started.health();
  }

  @Override
  public boolean drain(Duration patience) {
    Worker started = worker;
    return started == null || started.drain(patience);
  }

  @Override
  public void close() {
    Worker started = worker;
    if (started != null) {
      started.close();
    }
  }
}

package dev.handofffence.internal.soak;

import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.fixture.PreviousLibrary;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.testing.PostgresServer;
import dev.handofffence.testing.WireFault;
import dev.handofffence.testing.WirePoint;
import dev.handofffence.testing.WireProxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/**
 * The worker processes of the soak test. Each connects to PostgreSQL through a proxy that can reset
 * or stall its connections. Every third one runs the library of the previous release.
 */
final class Fleet implements AutoCloseable {

  private final SoakContext context;
  private final PostgresServer server;
  private final Random random;
  private final List<Worker> workers = new ArrayList<>();
  private final List<Pause> pauses = new ArrayList<>();
  private int started;

  Fleet(SoakContext context, PostgresServer server, long seed) {
    this.context = context;
    this.server = server;
    this.random = new Random(seed);
  }

  private record Worker(UUID id, ChildJvm process, WireProxy proxy, Future<String> greeting) {

    void kill() {
      process.kill();
      proxy.close();
    }
  }

  /**
   * A frozen process or a stalled connection. Unrelated to the operator's pause command.
   *
   * @param end the action that ends the pause
   * @param until the {@link System#nanoTime} at which the pause ends
   */
  private record Pause(Worker worker, Runnable end, long until) {}

  /** Starts workers without waiting for them. */
  void start(StoreIdentity store, int deployment, int count) {
    for (int i = 0; i < count; i++) {
      workers.add(worker(store, deployment));
    }
  }

  /** Returns the number of workers whose process is still starting. */
  long starting() {
    return workers.stream().filter(worker -> !worker.greeting().isDone()).count();
  }

  private Worker worker(StoreIdentity store, int deployment) {
    WireProxy proxy = server.proxy();
    UUID id = UUID.randomUUID();
    boolean isPreviousRelease = ++started % 3 == 0;
    String[] arguments = {
      "jdbc:postgresql://127.0.0.1:" + proxy.port() + "/" + context.database.name(),
      store.storeId().toString(),
      store.epoch().toString(),
      Integer.toString(context.provider.port()),
      id.toString(),
      Long.toString(random.nextLong()),
      Integer.toString(deployment),
      Boolean.toString(isPreviousRelease),
      Boolean.toString(started % 3 == 1)
    };
    ChildJvm process =
        isPreviousRelease
            ? PreviousLibrary.start(SoakWorker.class, arguments)
            : ChildJvm.start(SoakWorker.class, arguments);
    return new Worker(
        id,
        process,
        proxy,
        CompletableFuture.supplyAsync(process::next, Thread::startVirtualThread));
  }

  /** Returns whether the worker's process is alive. */
  boolean isAlive(UUID worker) {
    return workers.stream().anyMatch(candidate -> candidate.id().equals(worker));
  }

  /** Kills the oldest worker, even if it is paused. */
  void killOldest() {
    workers.remove(0).kill();
  }

  /** Kills a random worker. */
  void killRandomWorker() {
    workers.remove(random.nextInt(workers.size())).kill();
  }

  /** Freezes a random worker process until {@link #resumeDue} resumes it. */
  void pauseRandomWorker(int millis) {
    Worker worker = randomWorker();
    worker.process().pause();
    pause(worker, worker.process()::resume, millis);
  }

  /** Resets a connection before or after the server executes a request. */
  void resetRandomConnection() {
    randomWorker().proxy().cut(randomPoint());
  }

  /** Temporarily stalls a connection in one direction. */
  void stallRandomConnection(int millis) {
    Worker worker = randomWorker();
    WireFault stall = worker.proxy().hold(randomPoint());
    pause(worker, random.nextBoolean() ? stall::release : stall::cut, millis);
  }

  private WirePoint randomPoint() {
    return random.nextBoolean() ? WirePoint.before(sql -> true) : WirePoint.after(sql -> true);
  }

  private Worker randomWorker() {
    return workers.get(random.nextInt(workers.size()));
  }

  private void pause(Worker worker, Runnable end, int millis) {
    pauses.add(new Pause(worker, end, System.nanoTime() + millis * 1_000_000L));
  }

  /** Ends the pauses and stalls whose duration has elapsed. */
  void resumeDue() {
    long now = System.nanoTime();
    List<Pause> due = pauses.stream().filter(pause -> pause.until() - now <= 0).toList();
    due.stream()
        .filter(pause -> workers.contains(pause.worker()))
        .map(Pause::end)
        .forEach(Runnable::run);
    pauses.removeAll(due);
  }

  /** Fails if a worker has exited unexpectedly. */
  void check() {
    for (Worker worker : workers) {
      if (!worker.process().isAlive()) {
        throw new AssertionError("A worker exited unexpectedly: " + worker.process().output());
      }
    }
  }

  int size() {
    return workers.size();
  }

  /** Returns the tail of each worker's output. */
  List<String> output() {
    return workers.stream().flatMap(worker -> worker.process().output().stream()).toList();
  }

  /** Kills all workers. */
  @Override
  public void close() {
    workers.forEach(Worker::kill);
    workers.clear();
    pauses.clear();
  }
}

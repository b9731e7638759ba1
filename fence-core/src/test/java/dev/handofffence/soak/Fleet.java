package dev.handofffence.soak;

import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.testing.PostgresServer;
import dev.handofffence.testing.WireFault;
import dev.handofffence.testing.WirePoint;
import dev.handofffence.testing.WireProxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;

/** The worker processes, each behind a proxy of its own that can cut and stop its connections. */
final class Fleet implements AutoCloseable {

  private final Stage stage;
  private final PostgresServer server;
  private final Random random;
  private final List<Worker> workers = new ArrayList<>();
  private final List<Pause> pauses = new ArrayList<>();

  Fleet(Stage stage, PostgresServer server, long seed) {
    this.stage = stage;
    this.server = server;
    this.random = new Random(seed);
  }

  private record Worker(UUID id, ChildJvm process, WireProxy proxy) {

    void kill() {
      process.kill();
      proxy.close();
    }
  }

  /** Something of a worker that stands still, and goes on at a time. */
  private record Pause(Worker worker, Runnable end, long until) {}

  /** Starts workers of an epoch, which take a while to be there. */
  void start(StoreIdentity store, int deployment, int count) {
    for (int i = 0; i < count; i++) {
      workers.add(worker(store, deployment));
    }
  }

  /** Waits until all workers are there. */
  void awaitStart() {
    workers.forEach(worker -> worker.process().next());
  }

  private Worker worker(StoreIdentity store, int deployment) {
    WireProxy proxy = server.proxy();
    UUID id = UUID.randomUUID();
    ChildJvm process =
        ChildJvm.start(
            SoakWorker.class,
            "jdbc:postgresql://127.0.0.1:" + proxy.port() + "/" + stage.database.name(),
            store.storeId().toString(),
            store.epoch().toString(),
            Integer.toString(stage.provider.port()),
            id.toString(),
            Long.toString(random.nextLong()),
            Integer.toString(deployment));
    return new Worker(id, process, proxy);
  }

  /** Whether a worker can still do something. */
  boolean isAlive(UUID worker) {
    return workers.stream().anyMatch(known -> known.id().equals(worker));
  }

  /** Kills the one that has run for the longest time, paused or not. */
  void killOldest() {
    workers.remove(0).kill();
  }

  /** Kills any one. */
  void killOne() {
    workers.remove(random.nextInt(workers.size())).kill();
  }

  /** Stops a process for a time; {@link #resumeDue} lets it go on. */
  void pauseOne(int millis) {
    Worker worker = any();
    worker.process().pause();
    pause(worker, worker.process()::resume, millis);
  }

  /** Cuts a connection before or after the server has done what it was asked for. */
  void cutOne() {
    any().proxy().cut(anyPoint());
  }

  /** The server does not hear a worker, or the worker does not hear the server, for a time. */
  void silenceOne(int millis) {
    Worker worker = any();
    WireFault silence = worker.proxy().hold(anyPoint());
    pause(worker, random.nextBoolean() ? silence::release : silence::cut, millis);
  }

  private WirePoint anyPoint() {
    return random.nextBoolean() ? WirePoint.before(sql -> true) : WirePoint.after(sql -> true);
  }

  private Worker any() {
    return workers.get(random.nextInt(workers.size()));
  }

  private void pause(Worker worker, Runnable end, int millis) {
    pauses.add(new Pause(worker, end, System.nanoTime() + millis * 1_000_000L));
  }

  void resumeDue() {
    long now = System.nanoTime();
    List<Pause> due = pauses.stream().filter(pause -> pause.until() - now <= 0).toList();
    due.stream()
        .filter(pause -> workers.contains(pause.worker()))
        .map(Pause::end)
        .forEach(Runnable::run);
    pauses.removeAll(due);
  }

  /** Fails when a worker has ended by itself. */
  void check() {
    for (Worker worker : workers) {
      if (!worker.process().isAlive()) {
        throw new AssertionError("A worker ended by itself: " + worker.process().output());
      }
    }
  }

  int size() {
    return workers.size();
  }

  /** Returns the end of what each worker printed. */
  List<String> output() {
    return workers.stream().flatMap(worker -> worker.process().output().stream()).toList();
  }

  /** Kills all. */
  @Override
  public void close() {
    workers.forEach(Worker::kill);
    workers.clear();
    pauses.clear();
  }
}

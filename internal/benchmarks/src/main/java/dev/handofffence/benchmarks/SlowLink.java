package dev.handofffence.benchmarks;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** A TCP proxy on loopback that lengthens each round trip, without limiting the bandwidth. */
final class SlowLink implements AutoCloseable {

  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private final ServerSocket listener = new ServerSocket(0, 200, LOOPBACK);
  private final long delayNanos;

  SlowLink(int serverPort, Duration roundTrip) throws IOException {
    this.delayNanos = roundTrip.toNanos();
    start(() -> {
      while (true) {
        Socket client = listener.accept();
        Socket server = new Socket(LOOPBACK, serverPort);
        client.setTcpNoDelay(true);
        server.setTcpNoDelay(true);
        start(() -> delay(client.getInputStream(), server.getOutputStream()));
        start(() -> copy(server, client));
      }
    });
  }

  int port() {
    return listener.getLocalPort();
  }

  private static void copy(Socket server, Socket client) throws IOException {
    try (server;
        client) {
      server.getInputStream().transferTo(client.getOutputStream());
    }
  }

  private void delay(InputStream from, OutputStream to) throws IOException {
    ExecutorService inFlight = Executors.newSingleThreadExecutor(SlowLink::daemon);
    try {
      byte[] buffer = new byte[1 << 16];
      for (int length = from.read(buffer); length >= 0; length = from.read(buffer)) {
        byte[] packet = Arrays.copyOf(buffer, length);
        long dueAt = System.nanoTime() + delayNanos;
        inFlight.execute(
            quietly(() -> {
              Shop.sleepUntil(dueAt);
              to.write(packet);
            }));
      }
    } finally {
      inFlight.execute(quietly(to::close));
      inFlight.shutdown();
    }
  }

  private interface Task {
    void run() throws IOException;
  }

  private static void start(Task task) {
    daemon(quietly(task)).start();
  }

  private static Thread daemon(Runnable task) {
    Thread thread = new Thread(task, "slow-link");
    thread.setDaemon(true);
    return thread;
  }

  private static Runnable quietly(Task task) {
    return () -> {
      try {
        task.run();
      } catch (IOException e) {
        // One side has disconnected.
      }
    };
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}

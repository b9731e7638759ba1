package dev.handofffence.patroni;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;

/** A payment provider with its own records. It deduplicates only the contract {@code keyed}. */
final class Provider implements AutoCloseable {

  record Charge(int order, String key, Instant at) {}

  final List<Charge> charges = new CopyOnWriteArrayList<>();

  /** Called with the order of each request of the mortal worker, before the response. */
  volatile IntConsumer onRequestOfTheMortal = order -> {};

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 128);

  Provider() throws IOException {
    server.createContext("/", this::handle);
    server.setExecutor(threads);
    server.start();
  }

  int port() {
    return server.getAddress().getPort();
  }

  long chargesOf(int order) {
    return charges.stream().filter(charge -> charge.order == order).count();
  }

  /** The path is /find/KEY or /charge/KEY/ORDER/WORKER. */
  private void handle(HttpExchange request) throws IOException {
    try (request) {
      String[] path = request.getRequestURI().getPath().split("/", -1);
      if (path[1].equals("find")) {
        request.sendResponseHeaders(knows(path[2]) ? 200 : 404, -1);
        return;
      }
      int order = Integer.parseInt(path[3]);
      boolean isAccepted = charge(order, path[2]);
      if (path[4].equals(Payments.MORTAL)) {
        onRequestOfTheMortal.accept(order);
      }
      LockSupport.parkNanos(Duration.ofMillis(250).toNanos());
      request.sendResponseHeaders(isAccepted ? 200 : 402, -1);
    }
  }

  private synchronized boolean charge(int order, String key) {
    if (Payments.isDeclined(order)) {
      return false;
    } else if (!(Payments.contractOf(order).equals(Payments.KEYED) && knows(key))) {
      charges.add(new Charge(order, key, Instant.now()));
    }
    return true;
  }

  private boolean knows(String key) {
    return charges.stream().anyMatch(charge -> charge.key.equals(key));
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}

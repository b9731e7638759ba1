package dev.handofffence.comparison;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.handofffence.comparison.Scenario.Point;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** The payment provider and the fault points, served over loopback HTTP to the worker processes. */
final class ProviderServer implements AutoCloseable {

  /** The provider's ledger for one payment, and what the harness observes about it. */
  static final class Account {
    final Payment payment;
    final FaultInjector injector;
    volatile String decision = "";
    private final List<String> chargedKeys = new ArrayList<>();

    private Account(Payment payment, FaultInjector injector) {
      this.payment = payment;
      this.injector = injector;
    }

    private synchronized void charge(String key) {
      if (!payment.scenario().honorsKeys() || !chargedKeys.contains(key)) {
        chargedKeys.add(key);
      }
    }

    synchronized void forgetKeys() {
      chargedKeys.replaceAll(key -> "expired");
    }

    synchronized int charges() {
      return chargedKeys.size();
    }
  }

  private static final int BACKLOG = 1_000;

  private final Map<Integer, Account> accounts = new ConcurrentHashMap<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server;

  ProviderServer() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), BACKLOG);
    server.setExecutor(threads);
    server.createContext("/", this::handle);
    server.start();
  }

  String url() {
    return "http://localhost:" + server.getAddress().getPort();
  }

  Account open(Payment payment, FaultInjector injector) {
    Account account = new Account(payment, injector);
    accounts.put(payment.id(), account);
    return account;
  }

  /** Serves {@code /payment/operation/argument}. */
  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      String[] path = exchange.getRequestURI().getPath().split("/", -1);
      Account account = Objects.requireNonNull(accounts.get(Integer.valueOf(path[1])));
      int status = 200;
      switch (path[2]) {
        case "charge" -> {
          account.charge(path[3]);
          status = account.injector.reach(Point.AFTER_SEND) ? 200 : 504;
        }
        case "lookup" -> status = account.charges() > 0 ? 200 : 404;
        case "reach" -> status = account.injector.reach(Point.valueOf(path[3])) ? 200 : 504;
        case "decided" -> account.decision = path[3];
        case "finished" -> account.injector.attemptFinished();
        default -> status = 400;
      }
      // A stale keep-alive connection would cause an unintended fault.
      exchange.getResponseHeaders().set("Connection", "close");
      exchange.sendResponseHeaders(status, -1);
    }
  }

  @Override
  public void close() {
    accounts.values().forEach(account -> account.injector.release());
    server.stop(0);
    threads.shutdown();
  }
}

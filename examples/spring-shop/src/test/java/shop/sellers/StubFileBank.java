package shop.sellers;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import tools.jackson.databind.json.JsonMapper;

/**
 * A bank that executes every line of every file. It acknowledges a file without any ID, and lists
 * its transfers only after {@link #nextDay}. It rejects a transfer to the IBAN {@code closed}.
 */
public final class StubFileBank implements AutoCloseable {

  /** What the bank does with an upload. */
  enum Mode {
    NORMAL,
    LOSE_RESPONSE,
    LOSE_REQUEST,
    REFUSE_FILE,
    /** Needs no {@link #nextDay}. */
    PAY_AT_ONCE
  }

  /** A line in the bank's books. */
  record Entry(
      String id,
      String fileId,
      String endToEndId,
      String iban,
      long cents,
      String status,
      String reason) {

    Entry with(String newStatus, String newReason) {
      return new Entry(id, fileId, endToEndId, iban, cents, newStatus, newReason);
    }
  }

  record Line(String endToEndId, String iban, long cents) {}

  record PaymentFile(String id, List<Line> lines) {}

  private static final JsonMapper JSON = JsonMapper.shared();

  private final List<PaymentFile> files = new ArrayList<>();
  private final List<Entry> books = new ArrayList<>();
  private final HttpServer server;
  private Mode mode = Mode.NORMAL;

  public StubFileBank() {
    try {
      server = HttpServer.create(new InetSocketAddress("localhost", 0), 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    server.createContext("/files", this::upload);
    server.createContext("/statuses", this::list);
    server.start();
  }

  public String url() {
    return "http://localhost:" + server.getAddress().getPort();
  }

  /** Executes the transfers that the bank has received. */
  public synchronized void nextDay() {
    books.replaceAll(each -> {
      if (!each.status.equals("received")) {
        return each;
      }
      return each.iban.equals("closed") ? each.with("rejected", "AC04") : each.with("paid", "");
    });
  }

  /** Takes back the payments to an account. */
  public synchronized void returnPayments(String iban) {
    books.replaceAll(each ->
        each.iban.equals(iban) && each.status.equals("paid")
            ? each.with("returned", "AC06")
            : each);
  }

  /** Takes back only a part of every payment. */
  synchronized void returnPartly(long cents) {
    books.replaceAll(each ->
        new Entry(each.id, each.fileId, each.endToEndId, each.iban, cents, "returned", "AC06"));
  }

  public synchronized List<Integer> fileSizes() {
    return files.stream().map(file -> file.lines.size()).toList();
  }

  synchronized List<Entry> books() {
    return List.copyOf(books);
  }

  synchronized void setMode(Mode next) {
    mode = next;
  }

  /** Books the last file again, as a bank can by mistake. */
  synchronized void repeatLastFile() {
    book(files.get(files.size() - 1));
  }

  synchronized void reset() {
    files.clear();
    books.clear();
    mode = Mode.NORMAL;
  }

  private synchronized void upload(HttpExchange exchange) throws IOException {
    try (exchange) {
      PaymentFile file = JSON.readValue(exchange.getRequestBody(), PaymentFile.class);
      if (mode == Mode.REFUSE_FILE) {
        exchange.sendResponseHeaders(422, -1);
      } else if (mode != Mode.LOSE_REQUEST) {
        book(file);
        if (mode == Mode.PAY_AT_ONCE) {
          nextDay();
        }
        if (mode != Mode.LOSE_RESPONSE) {
          exchange.sendResponseHeaders(202, -1);
        }
      }
    }
  }

  private void book(PaymentFile file) {
    files.add(file);
    for (Line line : file.lines) {
      String id = "tr_" + UUID.randomUUID();
      books.add(0, new Entry(id, file.id, line.endToEndId, line.iban, line.cents, "received", ""));
    }
  }

  /** No transfer is older than the period that the shop asks for, so a report lists them all. */
  private synchronized void list(HttpExchange exchange) throws IOException {
    try (exchange) {
      String query = exchange.getRequestURI().getQuery();
      Predicate<Entry> matches =
          each -> query.startsWith("since=") || query.equals("endToEndId=" + each.endToEndId);
      byte[] body =
          JSON.writeValueAsBytes(
              books.stream().filter(matches.and(each -> !each.status.equals("received"))).toList());
      exchange.sendResponseHeaders(200, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}

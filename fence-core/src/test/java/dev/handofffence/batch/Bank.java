package dev.handofffence.batch;

import dev.handofffence.SendCheck;
import java.io.EOFException;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A bank that takes files of transfers and keeps its own books. It has no idempotency keys, so it
 * books a repeated transfer again. Its client runs the send check.
 */
public final class Bank {

  /** What the bank does with a file. */
  public enum Mode {
    ANSWER_ALL,
    ANSWER_HALF,
    ACKNOWLEDGE,
    LOSE_RESPONSE,
    REJECT_FILE,
    UNAVAILABLE
  }

  /** A step of a test that runs inside the upload. */
  public interface Step {
    void run() throws Exception;
  }

  record Transfer(UUID endToEndId, String key, String iban) {}

  record Booking(String id, Transfer transfer) {}

  /** The bank's response, with its IDs of the transfers that it has answered. */
  record Response(Mode mode, Map<UUID, String> ids) {}

  /** What happens to the next files. The later ones are answered in full. */
  public final Queue<Mode> next = new ConcurrentLinkedQueue<>();

  /** The size of each booked file. */
  public final List<Integer> files = new CopyOnWriteArrayList<>();

  public volatile Step beforeSendCheck = () -> {};
  public volatile Step duringUpload = () -> {};

  volatile Runnable afterBooking = () -> {};

  final AtomicInteger lookups = new AtomicInteger();
  final Queue<Booking> books = new ConcurrentLinkedQueue<>();

  private final AtomicInteger ids = new AtomicInteger();

  Response upload(List<Transfer> file) throws Exception {
    SendCheck check = SendCheck.current();
    check.begin();
    beforeSendCheck.run();
    check.verify();
    duringUpload.run();
    return receive(file);
  }

  Response receive(List<Transfer> file) throws IOException {
    Mode mode = Objects.requireNonNullElse(next.poll(), Mode.ANSWER_ALL);
    Map<UUID, String> answers = new HashMap<>();
    if (mode == Mode.REJECT_FILE || mode == Mode.UNAVAILABLE) {
      return new Response(mode, answers);
    }
    for (int i = 0; i < file.size(); i++) {
      String id = book(file.get(i));
      if (mode == Mode.ANSWER_ALL || (mode == Mode.ANSWER_HALF && i % 2 == 0)) {
        answers.put(file.get(i).endToEndId, id);
      }
    }
    files.add(file.size());
    afterBooking.run();
    if (mode == Mode.LOSE_RESPONSE) {
      throw new EOFException("no response");
    }
    return new Response(mode, answers);
  }

  String book(Transfer transfer) {
    Booking booking = new Booking("B" + ids.incrementAndGet(), transfer);
    books.add(booking);
    return booking.id;
  }

  List<String> find(UUID endToEndId) {
    lookups.incrementAndGet();
    return books.stream()
        .filter(each -> each.transfer.endToEndId.equals(endToEndId))
        .map(Booking::id)
        .toList();
  }

  /** Returns the key of each booked transfer, in the order of the books. */
  public List<String> paid() {
    return books.stream().map(each -> each.transfer.key).toList();
  }
}

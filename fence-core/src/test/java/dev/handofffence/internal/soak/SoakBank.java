package dev.handofffence.internal.soak;

import static java.util.stream.Collectors.joining;

import dev.handofffence.Outcome;
import dev.handofffence.fixture.Provider;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A bank that takes files, and lists each transfer a little later. It receives some transfers
 * twice, and refuses the copy. What {@link ErraticFile} declares about it is true: it lists every
 * outcome within the timeout, and a final reason hits a transfer and its copy alike.
 */
final class SoakBank {

  static final String FINAL_REASON = "AC04";
  static final String DUPLICATE = "AM05";
  static final String NO_FUNDS = "AM04";
  private static final int MAX_DELAY_MILLIS = 2_000;

  /**
   * A line of the books.
   *
   * @param file null if the sender was a worker of the previous release, which issues no ID
   * @param decline null if it is paid
   */
  record Transfer(
      String id,
      UUID work,
      String providerKey,
      String contract,
      String scope,
      @Nullable String file,
      @Nullable String decline,
      Instant receivedAt,
      Instant listedAt) {

    boolean isPaid() {
      return decline == null;
    }

    Outcome<String> outcome() {
      return isPaid() ? Outcome.applied("receipt", id) : Outcome.rejected(decline, id);
    }
  }

  private final Provider provider;
  private final Random random;
  private final Map<UUID, List<Transfer>> books = new HashMap<>();

  SoakBank(Provider provider, long seed) {
    this.provider = provider;
    this.random = new Random(seed);
    provider.serve("transfer", this::receive);
    provider.serve("search", request -> search(UUID.fromString(request[1])));
  }

  /** The request is that of a send, followed by the file, the contract and the scope. */
  private synchronized String receive(String[] request) {
    int fate = random.nextInt(100);
    String decline = fate < 70 ? null : fate < 85 ? FINAL_REASON : NO_FUNDS;
    boolean isCopied = random.nextInt(3) == 0;
    Instant now = Instant.now();
    Instant listedAt = now.plusMillis(random.nextInt(MAX_DELAY_MILLIS));
    if (isCopied) {
      Instant refusedAt = request[8].equals(SoakContracts.COPY_FIRST) ? now : listedAt;
      book(request, FINAL_REASON.equals(decline) ? decline : DUPLICATE, now, refusedAt);
    }
    book(request, decline, now, listedAt);
    return decline == null ? provider.send(request) : "done";
  }

  private void book(String[] request, @Nullable String decline, Instant now, Instant listedAt) {
    UUID work = UUID.fromString(request[1]);
    List<Transfer> own = books.computeIfAbsent(work, _ -> new ArrayList<>());
    String file = request[7].equals(ErraticFile.NO_ID) ? null : request[7];
    String id = "T" + own.size() + "-" + work;
    own.add(
        new Transfer(id, work, request[4], request[8], request[9], file, decline, now, listedAt));
  }

  /** Answers with a line for each listed transfer: its ID, and its reason if it is declined. */
  private String search(UUID work) {
    return "found\n"
        + listed(transfers(work)).stream()
            .map(each -> each.isPaid() ? each.id : each.id + " " + each.decline)
            .collect(joining("\n"));
  }

  /** Returns what is listed at one moment, so that lines with the same time appear together. */
  static List<Transfer> listed(List<Transfer> transfers) {
    Instant now = Instant.now();
    return transfers.stream().filter(each -> !each.listedAt.isAfter(now)).toList();
  }

  synchronized List<Transfer> transfers() {
    return books.values().stream().flatMap(List::stream).toList();
  }

  synchronized List<Transfer> transfers(UUID work) {
    return List.copyOf(books.getOrDefault(work, List.of()));
  }

  /** Returns the job's payment, which need not be listed yet. */
  Optional<Transfer> payment(UUID work) {
    return transfers(work).stream().filter(Transfer::isPaid).findFirst();
  }

  boolean hasReceivedWithin(Duration time, UUID work) {
    Instant since = Instant.now().minus(time);
    return transfers(work).stream().anyMatch(each -> each.receivedAt.isAfter(since));
  }
}

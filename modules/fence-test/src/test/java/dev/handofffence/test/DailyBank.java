package dev.handofffence.test;

import dev.handofffence.Outcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;

/** A bank that executes every line of every file, and changes its books once a night. */
final class DailyBank {

  record Line(String fileId, UUID key, String seller) {}

  /** A line of the books. Its plan has a status for each coming night, or "" for no change. */
  static final class Transfer {
    final String id;
    final Line line;
    private final Deque<String> plan;
    private String status = "";
    private int changedOn;

    private Transfer(String id, Line line, String plan) {
      this.id = id;
      this.line = line;
      this.plan = new ArrayDeque<>(List.of(plan.split(",", -1)));
    }

    /** Whether the seller has the money, or will get it. */
    boolean pays() {
      return status.equals("paid") || plan.contains("paid");
    }

    Outcome<Void> outcome() {
      return switch (status) {
        case "paid" -> Outcome.applied(null, id);
        case "declined" -> Outcome.rejected("AC04", id);
        case "returned" -> Outcome.reversed("AC04", id);
        default -> throw new IllegalStateException(status);
      };
    }
  }

  /** Gives the plan of a seller's transfers, such as "paid,,returned". */
  volatile Function<String, String> plans = _ -> "paid";

  private final List<Transfer> books = new ArrayList<>();
  private final Map<UUID, List<Transfer>> byKey = new HashMap<>();
  private int day;

  synchronized void receive(List<Line> file) {
    for (Line line : file) {
      Transfer transfer = new Transfer("T" + books.size(), line, plans.apply(line.seller));
      books.add(transfer);
      byKey.computeIfAbsent(line.key, _ -> new ArrayList<>()).add(transfer);
    }
  }

  synchronized void passNight() {
    day++;
    for (Transfer transfer : books) {
      String next = transfer.plan.poll();
      if (next != null && !next.isEmpty()) {
        transfer.status = next;
        transfer.changedOn = day;
      }
    }
  }

  synchronized int day() {
    return day;
  }

  synchronized List<Transfer> books() {
    return List.copyOf(books);
  }

  synchronized boolean pays(UUID key) {
    return byKey.getOrDefault(key, List.of()).stream().anyMatch(Transfer::pays);
  }

  /** Returns the transfers whose status has changed in the last days. */
  synchronized List<Transfer> listed(int days) {
    return books.stream().filter(it -> it.changedOn > Math.max(0, day - days)).toList();
  }

  synchronized List<Outcome<Void>> find(UUID key) {
    return byKey.getOrDefault(key, List.of()).stream()
        .filter(it -> it.changedOn > 0)
        .map(Transfer::outcome)
        .toList();
  }
}

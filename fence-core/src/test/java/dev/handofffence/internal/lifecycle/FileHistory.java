package dev.handofffence.internal.lifecycle;

import static java.util.stream.Collectors.joining;

import dev.handofffence.Effect;
import dev.handofffence.WorkState;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Plays the life of one payout against the books of a bank that takes files, with a minute for each
 * day. The bank makes copies, lists refused files, and returns payments. Its statuses are late,
 * repeated and reordered. The declarations are true: every outcome is listed within the timeout,
 * and a final reason hits a transfer and its copy alike. Some uploads have no record of their file,
 * like those of an earlier version.
 */
final class FileHistory {
  private static final int DAYS = 30;
  private static final int MAX_ATTEMPTS = 4;

  /** A line of the books. It is listed from a day on, and may be held for a day before. */
  private record Transfer(
      char id, int attempt, int listedOn, boolean isHeld, String fate, int returnedOn) {

    boolean paysAfter(int day) {
      return fate.equals("applied") && day < returnedOn;
    }

    @Nullable String statusOn(int day) {
      if (day < listedOn) {
        return isHeld && day == listedOn - 1 ? "accepted " + id : null;
      }
      return (day >= returnedOn ? "reversed" : fate.replace(" final", "")) + " " + id;
    }
  }

  boolean hadFalseNo;
  boolean wasPaidTwice;

  private final SplittableRandom random;
  private final boolean quotesFiles;
  private final String delay;
  private final List<Transfer> books = new ArrayList<>();
  private final List<String> oldStatuses = new ArrayList<>();
  private final List<String> steps = new ArrayList<>();
  private Scenario scenario = new Scenario("unkeyed");
  private int day;

  FileHistory(long seed) {
    random = new SplittableRandom(seed);
    quotesFiles = random.nextBoolean();
    delay = random.nextBoolean() ? " unbounded" : "";
  }

  void run() {
    for (; day < DAYS; day++) {
      if (new MemoryJob(scenario.job()).isClaimable() && attempts() < MAX_ATTEMPTS && day < 15) {
        upload();
      }
      reportStatuses();
      lookUp();
      if (scenario.job().row.is(WorkState.FAILED) && chance(60)) {
        play("retry");
      }
      play("wait 1m");
    }
  }

  Effect effect() {
    return scenario.job().row.effect;
  }

  boolean isPaid() {
    return books.stream().anyMatch(each -> each.paysAfter(day));
  }

  private void upload() {
    play("wait 1s");
    int fate = random.nextInt(100);
    if (fate < 5) { // The worker dies before the record.
      play("claim, end expired");
      return;
    }
    play(chance(80) ? "send filed" : "send");
    if (fate < 20) { // The bank refuses the upload, and may list it later all the same.
      if (chance(50)) {
        book(random.nextInt(1, 4), chance(50) ? "rejected final" : "rejected");
      }
      play(fate < 12 ? "end retry_before_effect" : "end rejected");
      return;
    } else if (fate < 25) { // The file never arrives.
      play("end ambiguous, resolve ruled_out");
      return;
    }
    String outcome = chance(50) ? "applied" : chance(50) ? "rejected final" : "rejected";
    book(random.nextInt(1, 5), outcome);
    if (chance(30)) {
      book(1, outcome.endsWith("final") ? outcome : "rejected");
    } else if (chance(15)) {
      oldStatuses.add("file rejected in=" + attempts());
    }
    play(fate < 75 ? "end pending" : fate < 90 ? "end ambiguous" : "end expired");
    if (chance(50)) {
      oldStatuses.add("file accepted in=" + attempts());
    }
  }

  private void book(int delayInDays, String fate) {
    int listedOn = day + delayInDays;
    int returnedOn =
        fate.equals("applied") && chance(40) ? listedOn + random.nextInt(1, 4) : Integer.MAX_VALUE;
    books.add(
        new Transfer(
            (char) ('a' + books.size()), attempts(), listedOn, chance(20), fate, returnedOn));
    wasPaidTwice |= books.stream().filter(each -> each.paysAfter(day)).count() > 1;
  }

  private void reportStatuses() {
    for (Transfer transfer : books) {
      String status = transfer.statusOn(day);
      if (status != null && (chance(50) || day == DAYS - 1)) {
        boolean isFinal = transfer.fate.endsWith("final") && status.startsWith("rejected");
        String step =
            "status "
                + status
                + (isFinal ? " final" : "")
                + (quotesFiles ? " in=" + transfer.attempt : "");
        oldStatuses.add(step);
        play(step);
      }
    }
    if (!oldStatuses.isEmpty() && chance(60)) {
      play(oldStatuses.get(random.nextInt(oldStatuses.size())));
    }
  }

  private void lookUp() {
    if (!Instants.reaches(scenario.job().now(), scenario.job().row.reconcileAt)) {
      return;
    }
    List<String> seen =
        books.stream().map(it -> it.statusOn(day)).filter(Objects::nonNull).sorted().toList();
    if (seen.isEmpty()) {
      play("lookup not_found" + delay);
    } else if (seen.getFirst().startsWith("re")) {
      play(seen.stream().collect(joining(" and ", "lookup ", delay)));
    } else {
      seen.forEach(each -> play("found " + each));
    }
  }

  private void play(String step) {
    scenario = scenario.then(step);
    steps.add(step);
    hadFalseNo |= effect() == Effect.NO && !scenario.job().row.is(WorkState.LEASED) && isPaid();
  }

  private int attempts() {
    return scenario.job().facts.permits().size();
  }

  private boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }

  /** Returns a row that {@link Scenario} can replay. */
  @Override
  public String toString() {
    return "unkeyed: " + String.join(", ", steps);
  }
}

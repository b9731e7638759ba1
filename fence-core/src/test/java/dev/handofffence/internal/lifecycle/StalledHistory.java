package dev.handofffence.internal.lifecycle;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Interleaves one job's attempts, lookups and webhooks at random. Nobody lies, but a worker can
 * stall before or after it sends, and a lookup's answer is old when it arrives. The provider may
 * take a declined operation up again under its reference.
 */
final class StalledHistory {
  private static final int MAX_ATTEMPTS = 4;

  /** The lookup delay that {@link Scenario} declares. */
  private static final int MAX_LAG_MINUTES = 5;

  private static final String PENDING = "accepted";
  private static final String PAID = "applied";
  private static final String DECLINED = "rejected";

  private static final class Attempt {
    final int number;
    @Nullable String answer;
    boolean hasExpired;
    boolean hasReported;

    Attempt(int number) {
      this.number = number;
    }
  }

  private final SplittableRandom random;
  private final String safety;
  private final boolean reusesReferences;
  private final boolean namesDeclines;
  private final List<String> steps = new ArrayList<>();
  private final List<Attempt> attempts = new ArrayList<>();
  private final List<String> webhooks = new ArrayList<>();

  /** The provider's books: the status of each operation, and what they said in earlier minutes. */
  private final Map<String, String> books = new LinkedHashMap<>();

  private final TreeMap<Integer, Map<String, String>> oldBooks = new TreeMap<>();
  private final Map<Scenario, String> effects = new HashMap<>();
  private Scenario job;
  private int minute;
  private @Nullable String lastOperation;
  private @Nullable String answerOfLookup;

  StalledHistory(long seed) {
    random = new SplittableRandom(seed).split();
    safety = random.nextInt(3) == 0 ? "unkeyed" : "keyed";
    reusesReferences = random.nextInt(4) > 0;
    namesDeclines = random.nextInt(4) > 0;
    job = new Scenario(safety);
    oldBooks.put(Integer.MIN_VALUE, Map.of());
  }

  /** Plays the history until its end, or until the job's effect is wrong. */
  void run() {
    for (int left = random.nextInt(10, 80); left > 0 && !isWrong(); left--) {
      Attempt attempt = attempts.isEmpty() ? null : attempts.get(random.nextInt(attempts.size()));
      boolean isRunning = attempt != null && !attempt.hasReported;
      switch (random.nextInt(13)) {
        case 0, 1 -> startAttempt();
        case 2 -> when(isRunning, () -> send(attempt));
        case 3, 4 -> when(isRunning, () -> report(attempt));
        case 5 ->
            when(isRunning && !attempt.hasExpired, () -> attempt.hasExpired = play("end expired"));
        case 6 -> finishOperation();
        case 7 -> when(!webhooks.isEmpty(), this::deliverWebhook);
        case 8 -> askOperator();
        case 9 -> passTime();
        default -> lookUp();
      }
    }
  }

  /** Whether the job says "no" beside a payment that is paid or pending, or "yes" without one. */
  boolean isWrong() {
    return switch (reads()) {
      case "no" -> hasLiveOperation();
      case "yes" -> !books.containsValue(PAID);
      default -> false;
    };
  }

  /** Whether the job has ended although one of its workers had stalled. */
  boolean hasEndedAfterStall() {
    return !reads().equals("unknown")
        && attempts.stream().anyMatch(each -> each.hasExpired && each.hasReported);
  }

  /** Returns the effect that a reader sees. Most steps leave the job as it is. */
  private String reads() {
    return effects.computeIfAbsent(job, it -> it.answer("reads"));
  }

  private static void when(boolean condition, Runnable action) {
    if (condition) {
      action.run();
    }
  }

  private void startAttempt() {
    if (attempts.size() < MAX_ATTEMPTS && play("send")) {
      attempts.add(new Attempt(attempts.size() + 1));
    }
  }

  private void send(Attempt attempt) {
    if (attempt.answer != null) {
      return;
    }
    boolean wasDeclined = DECLINED.equals(books.get(lastOperation));
    if (lastOperation == null || wasDeclined || safety.equals("unkeyed")) {
      if (!(wasDeclined && reusesReferences)) {
        lastOperation = Character.toString('a' + books.size());
      }
      book(lastOperation, pick(DECLINED, DECLINED, PENDING, PENDING, PAID));
    }
    attempt.answer =
        switch (books.get(lastOperation)) {
          case PENDING -> "pending " + lastOperation;
          case PAID -> "succeeded " + lastOperation;
          default -> namesDeclines ? "rejected " + lastOperation : "rejected";
        };
  }

  private void report(Attempt attempt) {
    send(attempt);
    String exit = random.nextInt(6) == 0 ? "ambiguous" : attempt.answer;
    attempt.hasReported =
        play(attempt.hasExpired ? "late " + exit + " of=" + attempt.number : "end " + exit);
  }

  private void finishOperation() {
    books.keySet().stream()
        .filter(each -> books.get(each).equals(PENDING))
        .findFirst()
        .ifPresent(each -> book(each, pick(DECLINED, DECLINED, PAID)));
  }

  private void book(String operation, String status) {
    books.put(operation, status);
    oldBooks.put(minute, new LinkedHashMap<>(books));
    if (!status.equals(PENDING) && random.nextInt(4) > 0) {
      webhooks.add(status + " " + operation);
    }
  }

  private void deliverWebhook() {
    play("webhook " + webhooks.remove(random.nextInt(webhooks.size())));
  }

  /** The operator rules a job out only if that is true, and no worker can still send. */
  private void askOperator() {
    if (job.answer("state").equals("failed")) {
      play("retry");
    } else if (!hasLiveOperation() && attempts.stream().allMatch(each -> each.hasReported)) {
      play("resolve ruled_out");
    }
  }

  private void passTime() {
    int minutes = random.nextInt(1, 2 * MAX_LAG_MINUTES);
    minute += minutes;
    play("wait " + minutes + "m");
  }

  /** Begins a lookup, which reads the books at once, or delivers the answer of the running one. */
  private void lookUp() {
    boolean isStalled = attempts.stream().anyMatch(each -> each.hasExpired && !each.hasReported);
    if (answerOfLookup != null) {
      play(isStalled ? "sender overdue" : "sender gone");
      play("lookup " + answerOfLookup);
      answerOfLookup = null;
    } else if (play("lookup begins")) {
      Map<String, String> seen =
          oldBooks.floorEntry(minute - random.nextInt(MAX_LAG_MINUTES)).getValue();
      answerOfLookup =
          seen.isEmpty()
              ? "not_found"
              : seen.entrySet().stream()
                  .map(each -> each.getValue() + " " + each.getKey())
                  .collect(joining(" and "));
    }
  }

  private boolean hasLiveOperation() {
    return books.containsValue(PENDING) || books.containsValue(PAID);
  }

  private String pick(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  /** Plays a step, unless the job's state does not allow it. */
  private boolean play(String step) {
    try {
      job = job.despiteRefusal().then(step);
    } catch (Scenario.ImpossibleStepException _) {
      return false;
    }
    steps.add(step);
    return true;
  }

  /** Returns the history as a row for {@link Scenario}, followed by the provider's books. */
  @Override
  public String toString() {
    return safety + ": " + String.join(", ", steps) + " -> " + books;
  }
}

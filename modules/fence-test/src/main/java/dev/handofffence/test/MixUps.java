package dev.handofffence.test;

import dev.handofffence.Work;
import dev.handofffence.WorkExit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Finds a job of a batch that has got the answer for another job. Such a job names a reference, or
 * has a result, that is in the provider's answer for another job and not in its own. An ID that the
 * provider gives to the whole batch is therefore no mix-up.
 */
final class MixUps {

  private MixUps() {}

  /**
   * Compares the exits and final states of the jobs with the provider's answers. A proxy does not
   * know those, so the job's final reference stands in for them. If the exits were lost, that
   * reference is the reconciler's.
   */
  static boolean exist(
      List<? extends Work<?, ?>> jobs, ScenarioRun run, ObservedProvider provider) {
    Map<UUID, List<?>> answers = new HashMap<>();
    for (Work<?, ?> job : jobs) {
      List<?> responses = provider.responsesTo(job.providerKey());
      answers.put(
          job.workId(), responses.isEmpty() ? job.reference().stream().toList() : responses);
    }
    for (Work<?, ?> job : jobs) {
      List<?> own = answers.getOrDefault(job.workId(), List.of());
      for (Predicate<Object> isSource : claims(job, run)) {
        if (!own.isEmpty()
            && own.stream().noneMatch(isSource)
            && answers.values().stream().flatMap(List::stream).anyMatch(isSource)) {
          return true;
        }
      }
    }
    return false;
  }

  /** Returns a test for each reference and result of a job: can it come from a given response? */
  private static List<Predicate<Object>> claims(Work<?, ?> job, ScenarioRun run) {
    List<Predicate<Object>> claims = new ArrayList<>();
    job.reference().map(MixUps::mentions).ifPresent(claims::add);
    job.result().ifPresent(result -> claims.add(result::equals));
    for (RecordedAttempt attempt : run.attempts()) {
      WorkExit<?> exit = attempt.exit();
      if (exit != null && attempt.work().workId().equals(job.workId())) {
        exit.reference().map(MixUps::mentions).ifPresent(claims::add);
      }
    }
    return claims;
  }

  /** A response can be the reference itself, or a record or text that has it as a word. */
  private static Predicate<Object> mentions(String reference) {
    Pattern word = Pattern.compile("(?<![\\w-])" + Pattern.quote(reference) + "(?![\\w-])");
    return response -> word.matcher(String.valueOf(response)).find();
  }
}

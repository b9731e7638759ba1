package dev.handofffence.console;

import dev.handofffence.Problem;
import dev.handofffence.tools.RecordedCommand;
import java.time.Instant;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * What a confirmed form has done. It travels sealed in the URL of the next page, so that a reload
 * shows it again without repeating the action, and nobody can make one up.
 *
 * @param isComplete whether everything in the preview was applied, and has achieved its aim
 * @param unchanged some of the previewed jobs that were left unchanged
 */
record Result(boolean isComplete, String text, Map<Problem, Long> refused, List<UUID> unchanged) {

  static final String PARAMETER = "done";

  /** Returns the result of a form that makes a single change. */
  static Result ofOneChange(List<RecordedCommand> changes, String done) {
    return changes.isEmpty()
        ? new Result(
            false, "Nothing was changed, because someone else was faster.", Map.of(), List.of())
        : new Result(true, done, Map.of(), List.of());
  }

  /** Returns a copy that also says that the action has missed its aim, if it has. */
  Result despite(Optional<String> shortfall) {
    return shortfall
        .map(more -> new Result(false, text + " " + more, refused, unchanged))
        .orElse(this);
  }

  /** Adds the time of the change, because the page may be reloaded long after it was undone. */
  Result at(Instant time) {
    return new Result(isComplete, text + " (" + Labels.time(time) + ")", refused, unchanged);
  }

  String seal(PageContext context) {
    Map<String, String> fields = new LinkedHashMap<>();
    fields.put("complete", String.valueOf(isComplete));
    fields.put("text", text);
    fields.put("jobs", unchanged.stream().map(UUID::toString).collect(Collectors.joining(" ")));
    refused.forEach((problem, count) -> fields.put(problem.code(), count.toString()));
    return context.seals().seal(purpose(context), fields);
  }

  /** Returns the result in the request, if that is the user's own. */
  static Optional<Result> of(PageContext context) {
    return context
        .request()
        .parameter(PARAMETER)
        .flatMap(text -> context.seals().open(purpose(context), text))
        .map(Result::of);
  }

  private static Result of(Map<String, String> fields) {
    Map<Problem, Long> refused = new EnumMap<>(Problem.class);
    for (Problem problem : Problem.values()) {
      Optional.ofNullable(fields.get(problem.code()))
          .ifPresent(count -> refused.put(problem, Long.valueOf(count)));
    }
    return new Result(
        Boolean.parseBoolean(fields.get("complete")),
        fields.getOrDefault("text", ""),
        refused,
        Query.words(fields.getOrDefault("jobs", "")).stream().map(UUID::fromString).toList());
  }

  private static String purpose(PageContext context) {
    return "result for " + context.request().user().name();
  }

  Html render(PageContext context) {
    return Html.of(
        "{}{}",
        Layout.messageBox(isComplete ? "good" : "bad", text),
        new RefusedJobs(context).render(refused, unchanged));
  }
}

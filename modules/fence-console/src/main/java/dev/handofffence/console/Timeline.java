package dev.handofffence.console;

import dev.handofffence.Effect;
import dev.handofffence.tools.RecordedCommand;
import dev.handofffence.tools.WorkDetails;
import dev.handofffence.tools.WorkHistoryEntry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The history of a job, oldest entry first. */
record Timeline(PageContext context, WorkDetails details) {

  private static final Pattern RUN_AT = Pattern.compile("runAt=(\\S+)");

  Html render() {
    Map<WorkHistoryEntry, Instant> startTimes = startTimes();
    List<Html> entries = new ArrayList<>();
    for (WorkHistoryEntry entry : details.history()) {
      String event = displayedEvent(entry, details);
      entries.add(
          Html.of(
              "<li class=\"{}\">{}<strong>{}{}</strong>{}</li>\n",
              event,
              Labels.timestamp(entry.recordedAt()),
              Labels.event(event),
              Optional.ofNullable(startTimes.get(entry)).map(time -> " to " + Labels.time(time)),
              reason(entry)));
    }
    return Html.of("<ol class=\"timeline\">\n{}</ol>", entries);
  }

  /**
   * Returns the time that each reschedule has set, which only the record of its command has. The
   * entries and the records are paired from the end, because retention removes the oldest records.
   */
  private Map<WorkHistoryEntry, Instant> startTimes() {
    List<WorkHistoryEntry> entries =
        details.history().stream().filter(entry -> entry.event().equals("reschedule")).toList();
    if (entries.isEmpty()) {
      return Map.of();
    }
    List<RecordedCommand> commands =
        context.operator().tools().commands(details.work()).stream()
            .filter(command -> command.kind().equals("reschedule"))
            .toList();
    Map<WorkHistoryEntry, Instant> times = new HashMap<>();
    for (int back = 1; back <= Math.min(entries.size(), commands.size()); back++) {
      Matcher time = RUN_AT.matcher(commands.get(commands.size() - back).arguments());
      if (time.lookingAt()) {
        times.put(entries.get(entries.size() - back), Instant.parse(time.group(1)));
      }
    }
    return Map.copyOf(times);
  }

  /**
   * Returns the event to display. The history records both a pending and an ambiguous attempt as
   * {@code unknown}, and keeps {@code succeeded} after a success was reversed or disputed. This
   * method tells those cases apart.
   */
  private static String displayedEvent(WorkHistoryEntry entry, WorkDetails details) {
    return switch (entry.event()) {
      case "unknown" ->
          OutcomesSection.wasAccepted(details, entry.leaseGeneration())
              ? "accepted"
              : entry.event();
      case "succeeded" -> details.work().effect() == Effect.YES ? entry.event() : "former_success";
      default -> entry.event();
    };
  }

  /**
   * Renders why an event happened: the actor, if any, and the recorded reason or else the code. The
   * reason of a reported outcome is only its reference, so its code is shown too.
   */
  private Html reason(WorkHistoryEntry entry) {
    if (entry.event().equals("in_file")) {
      String file = entry.code().orElseThrow();
      return Html.of("<span class=\"why\">{}</span>", context.link(FilePage.PATH + file, file));
    }
    boolean isReport = Set.of("outcome", "late_outcome", "reversed").contains(entry.event());
    Optional<Html> code =
        entry.code().filter(any -> isReport).map(text -> Html.of(" {}", Labels.code(text)));
    return entry
        .actor()
        .map(actor -> Html.of("{}: {}{}", actor, entry.reason().orElse(""), code))
        .or(() -> entry.reason().or(entry::code).map(Labels::reason))
        .map(reason -> Html.of("<span class=\"why\">{}</span>", reason))
        .orElse(Html.EMPTY);
  }
}

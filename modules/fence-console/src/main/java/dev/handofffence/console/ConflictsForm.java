package dev.handofffence.console;

import dev.handofffence.Amount;
import dev.handofffence.Problem;
import dev.handofffence.tools.ConflictGroups;
import dev.handofffence.tools.RecordedCommand;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Acknowledges one conflict of a group, or up to 1,000 of them. */
record ConflictsForm(PageContext context) implements Submission {

  private static final int MAX_CONFLICTS = 1_000;

  /** The IDs of the selected conflicts. Before the preview, none stands for the whole group. */
  private static final String IDS = "conflicts";

  /** The times of the oldest and the newest of them, which limit the search for those IDs. */
  private static final String FROM = "from";

  private static final String UNTIL = "until";

  Html forAll(ConflictGroups.Group group) {
    return context.form(
        ConflictsPage.PATH,
        subject(group.id(), "", "", ""),
        Html.hidden(Map.of("group", group.id())),
        Html.button(
            "all",
            group.count() > MAX_CONFLICTS
                ? "Acknowledge the newest " + Labels.count(MAX_CONFLICTS)
                : "Acknowledge all " + Labels.count(group.count())));
  }

  /** Returns the form of one row. If it is on a page of its group, the form leads back there. */
  Html forOne(String group, OpenConflict conflict, Optional<Integer> skip) {
    String time = conflict.recordedAt().toString();
    return context.form(
        ConflictsPage.PATH,
        subject(group, conflict.id(), time, time),
        Html.hidden(
            Map.of(
                "group",
                group,
                IDS,
                conflict.id(),
                FROM,
                time,
                UNTIL,
                time,
                "skip",
                skip.map(String::valueOf).orElse(""))),
        Html.button("acknowledge", "Acknowledge"));
  }

  private static String subject(String group, String ids, String from, String until) {
    return String.join(" ", "conflicts", group, from, until, ids);
  }

  @Override
  public String subject() {
    return subject(
        context.field("group"), context.field(IDS), context.field(FROM), context.field(UNTIL));
  }

  @Override
  public String back() {
    return context.field("skip").isEmpty()
        ? "/attention"
        : new ConflictsPage(context).url(context.field("group"), context.position("skip"));
  }

  @Override
  public Plan preview() {
    Optional<ConflictGroups.Group> group = ConflictsPage.group(context);
    List<OpenConflict> conflicts = group.map(this::selected).orElse(List.of());
    if (conflicts.isEmpty()) {
      throw Refusal.ofState(
          context.field(IDS).isEmpty()
              ? "None of these conflicts can be acknowledged. They are closed, or need their jobs' outcomes first."
              : "The conflict is already closed.");
    }
    return plan(group.orElseThrow(), conflicts)
        .pin(IDS, conflicts.stream().map(OpenConflict::id).collect(Collectors.joining(" ")))
        .pin(FROM, conflicts.get(conflicts.size() - 1).recordedAt().toString())
        .pin(UNTIL, conflicts.get(0).recordedAt().toString())
        .inScopes(conflicts.stream().flatMap(each -> each.scope().stream()))
        .withTotal(conflicts.size());
  }

  /** Acknowledging is dangerous unless the operator has chosen that one operation's row. */
  private static Plan plan(ConflictGroups.Group group, List<OpenConflict> conflicts) {
    String name = "Acknowledge " + Labels.count(conflicts.size(), "conflict", "conflicts");
    String advice = OpenConflict.advice(group);
    boolean hasJobs = group.kind().isPresent();
    boolean isDangerous = hasJobs || conflicts.size() > 1;
    Html details =
        Html.of(
            "<p>{}: {}.</p><p>These conflicts are no longer listed as problems. No job changes, and nothing is sent. {}</p>{}{}",
            String.join(", ", group.contracts()),
            conflicts.get(0).description(),
            isDangerous ? "" : advice,
            totals(conflicts),
            Layout.table(
                "Conflicts",
                List.of("Conflict", hasJobs ? "Reference" : "Job type", "Amount", "Reported"),
                conflicts.stream()
                    .map(each ->
                        List.<Object>of(
                            each.subject(),
                            each.detail(),
                            each.amounts(),
                            Labels.timestamp(each.recordedAt())))
                    .toList()));
    return isDangerous
        ? Plan.dangerous(
            name,
            advice + " Do that first for each of them, because nothing reminds you afterward.",
            details)
        : Plan.harmless(name, details);
  }

  /** A large payment must not be closed unseen among a thousand fees. */
  private static List<Html> totals(List<OpenConflict> conflicts) {
    Map<String, List<OpenConflict>> byCurrency =
        conflicts.stream()
            .filter(each -> each.amount().isPresent())
            .collect(
                Collectors.groupingBy(
                    each -> each.amount().orElseThrow().currency().getCurrencyCode(),
                    TreeMap::new,
                    Collectors.toList()));
    return byCurrency.entrySet().stream()
        .map(entry -> {
          List<OpenConflict> lines = entry.getValue();
          BigDecimal sum =
              lines.stream().map(ConflictsForm::size).reduce(BigDecimal.ZERO, BigDecimal::add);
          OpenConflict largest = Collections.max(lines, Comparator.comparing(ConflictsForm::size));
          return Html.of(
              "<p>Total of {}: <strong>{}</strong>. Largest: <strong>{}</strong>, {}</p>",
              Labels.count(lines.size(), "amount", "amounts"),
              Amount.of(sum, entry.getKey()).toString(),
              largest.amount().map(Amount::toString),
              largest.subject());
        })
        .toList();
  }

  private static BigDecimal size(OpenConflict conflict) {
    return conflict.amount().orElseThrow().value().abs();
  }

  @Override
  public Map<Problem, Long> execute() {
    OpenConflict.acknowledge(
        context, ConflictsPage.group(context).map(this::selected).orElse(List.of()));
    return Map.of();
  }

  @Override
  public Result result(List<RecordedCommand> changes, Map<Problem, Long> refused) {
    int total = Query.words(context.field(IDS)).size();
    // Concurrent clicks in two processes can both record the same conflict.
    int acknowledged = Math.min(changes.size(), total);
    return new Result(
        acknowledged == total,
        Labels.count(acknowledged, "conflict acknowledged.", "conflicts acknowledged.")
            + (acknowledged == total
                ? ""
                : " Left out because they were closed meanwhile, or now need their jobs' outcomes: "
                    + Labels.count(total - acknowledged)
                    + "."),
        refused,
        List.of());
  }

  /** Returns the submitted conflicts that can be acknowledged, newest first. */
  private List<OpenConflict> selected(ConflictGroups.Group group) {
    Set<String> ids = Set.copyOf(Query.words(context.field(IDS)));
    Instant from = context.request().parameter(FROM).map(Instant::parse).orElse(Instant.MIN);
    Instant until =
        context.request().parameter(UNTIL).map(Instant::parse).orElse(ConflictsPage.LATEST);
    int wanted = ids.isEmpty() ? MAX_CONFLICTS : ids.size();
    Map<String, OpenConflict> found = new LinkedHashMap<>();
    for (int offset = 0; found.size() < wanted; offset += MAX_CONFLICTS) {
      List<OpenConflict> page = OpenConflict.read(context, group, until, offset, MAX_CONFLICTS);
      page.stream()
          .filter(
              each -> !each.isResolutionRequired() && (ids.isEmpty() || ids.contains(each.id())))
          .forEach(each -> found.putIfAbsent(each.id(), each));
      if (page.size() < MAX_CONFLICTS || page.get(page.size() - 1).recordedAt().isBefore(from)) {
        break;
      }
    }
    return found.values().stream().limit(wanted).toList();
  }
}

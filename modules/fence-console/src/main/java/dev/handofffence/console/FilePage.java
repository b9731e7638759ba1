package dev.handofffence.console;

import dev.handofffence.Amount;
import dev.handofffence.Problem;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.FileView;
import dev.handofffence.tools.RecordedCommand;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Shows one file of {@code sendBatch}, and settles it if it never arrived. */
record FilePage(PageContext context) implements Submission {

  static final String PATH = "/files/";

  private static final int MEMBERS_PER_PAGE = 100;

  private String id() {
    return context.request().path().substring(PATH.length());
  }

  ConsoleResponse show() {
    FileView file = context.operator().files().find(id()).orElse(null);
    if (file == null) {
      return ErrorPage.of(context.request(), 404, "No file has this ID.");
    }
    Html form =
        file.isPossiblyLost()
            ? context.form(
                back(), subject(), Html.EMPTY, Html.button("rule_out", "The file never arrived"))
            : Html.EMPTY;
    return context.page(
        "/work",
        "File",
        Html.of(
            "{}{}{}{}",
            summary(file),
            Layout.section("Next step", Html.of("<p>{}</p>{}", file.nextStep(), form)),
            Layout.section("States", states(file)),
            Layout.section("Members", members(file))));
  }

  private Html summary(FileView file) {
    return Layout.details(
        Layout.detail("File ID", Labels.code(file.id())),
        Layout.detail(
            "Job type",
            Html.of("{}{}", file.contract(), Labels.scope(file.scope(), context.showsScopes()))),
        Layout.detail("Recorded", Labels.timestamp(file.recordedAt())),
        Layout.detail("Members", Labels.count(file.members().size())),
        Layout.detail("Sum", sum(file, EnumSet.allOf(FileView.State.class))));
  }

  /** Amounts are application data. */
  private String sum(FileView file, Set<FileView.State> states) {
    return context.readsPayloads()
        ? file.sums(states).stream().map(Amount::toString).collect(Collectors.joining(", "))
        : "hidden";
  }

  private static String label(FileView.State state) {
    return Labels.capitalized(state).replace('_', ' ');
  }

  private Html states(FileView file) {
    List<List<Object>> rows = new ArrayList<>();
    for (FileView.State state : FileView.State.values()) {
      long count = file.members().stream().filter(each -> each.state() == state).count();
      if (count > 0) {
        rows.add(List.of(label(state), Labels.count(count), sum(file, Set.of(state))));
      }
    }
    return Layout.table("States", List.of("State", "Members", "Sum"), rows);
  }

  /** Lists the unsettled members first. */
  private Html members(FileView file) {
    int skip = context.position("skip");
    List<List<Object>> rows =
        file.members().stream()
            .sorted(Comparator.comparing(FileView.Entry::state))
            .skip(skip)
            .limit(MEMBERS_PER_PAGE)
            .map(each ->
                List.<Object>of(
                    context.link(WorkPage.PATH + each.workId(), each.key()),
                    label(each.state()),
                    each.amount()
                        .filter(_ -> context.readsPayloads())
                        .map(Amount::toString)
                        .orElse("")))
            .toList();
    int next = skip + MEMBERS_PER_PAGE;
    Html more =
        next < file.members().size()
            ? Html.of(
                "<p>{}</p>",
                context.link(context.url(back(), Map.of("skip", "" + next)), "More members"))
            : Html.EMPTY;
    return Html.of("{}{}", Layout.table("Members", List.of("Job", "State", "Amount"), rows), more);
  }

  @Override
  public String subject() {
    return "file " + id();
  }

  @Override
  public String back() {
    return PATH + id();
  }

  @Override
  public Plan preview() {
    FileView file =
        context
            .operator()
            .files()
            .find(id())
            .filter(FileView::isPossiblyLost)
            .orElseThrow(
                () -> Refusal.ofState("The file is settled, or the provider has reported on it."));
    CommandResult dryRun =
        context.operator().dryRun().files().ruleOut(id(), context.previewAudit());
    if (dryRun.changed() == 0) {
      throw Refusal.ofState(
          "No member can be ruled out. "
              + dryRun.refused().keySet().stream()
                  .map(Problem::message)
                  .collect(Collectors.joining(" ")));
    }
    return Plan.dangerous(
            "The file never arrived",
            "Confirm only if the provider has told you that it does not have this file. Otherwise its members can be paid twice.",
            summary(file))
        .sending(dryRun.preview(), "")
        .inScopes(Stream.of(file.scope()))
        .withTotal(dryRun.changed());
  }

  @Override
  public Map<Problem, Long> execute() {
    return context.operator().files().ruleOut(id(), context.audit()).refused();
  }

  @Override
  public Result result(List<RecordedCommand> changes, Map<Problem, Long> refused) {
    String text = Labels.count(changes.size(), "member was ruled out.", "members were ruled out.");
    return new Result(refused.isEmpty() && !changes.isEmpty(), text, refused, List.of());
  }
}

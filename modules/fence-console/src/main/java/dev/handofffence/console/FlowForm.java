package dev.handofffence.console;

import dev.handofffence.FenceException;
import dev.handofffence.Limit;
import dev.handofffence.Problem;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.PauseView;
import dev.handofffence.operator.ProviderView;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.tools.RecordedCommand;
import dev.handofffence.tools.WorkCount;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Pauses or resumes jobs, or changes the limit of a provider. */
record FlowForm(PageContext context) implements Submission {

  private static final int MAX_NAMED = 3;

  @Override
  public String subject() {
    return ProvidersPage.PATH;
  }

  @Override
  public String back() {
    return ProvidersPage.PATH;
  }

  @Override
  public Optional<ConsoleResponse> formAgain(int status, Html message) {
    return Optional.of(new ProvidersPage(context).show(status, message).keptInHistory());
  }

  @Override
  public Plan preview() {
    String action = context.field("action");
    FlowTarget target = target();
    if (!apply(context.operator().dryRun(), context.previewAudit())) {
      String state =
          switch (action) {
            case "pause" -> " is already paused.";
            case "resume" -> " is neither paused nor on hold.";
            default -> " has no override.";
          };
      throw Refusal.ofState(ProvidersPage.name(target) + state);
    }
    List<WorkCount> counts = context.operator().tools().counts();
    List<ProviderView> providers = providers(counts);
    Html jobs =
        Html.of(
            "{}{}",
            Layout.detail("Jobs", ProvidersPage.name(target)),
            waitingJobs(contracts(target, providers), counts));

    Plan plan =
        switch (action) {
          case "pause" ->
              Plan.dangerous(
                      "Pause",
                      "None of these jobs starts until you resume them, so customers are not charged or paid. Jobs still fail at their deadlines.",
                      Layout.details(jobs))
                  .boundTo();
          case "resume" -> resumption(jobs, providers);
          case "limit" -> override(jobs);
          default ->
              Plan.harmless(
                      "Remove override",
                      Html.of(
                          "<p>The limit that the application declares applies again.</p>{}",
                          Layout.details(
                              jobs,
                              currentLimit(),
                              Layout.detail(
                                  "New limit",
                                  Labels.limit(context.operator().flow().declaredLimit(target))))))
                  .boundTo(currentLimit());
        };
    return plan.inScopes(target.scope().stream());
  }

  private List<ProviderView> providers(List<WorkCount> counts) {
    return ProvidersPage.providers(Urgency.of(context), List.of(), counts);
  }

  private Plan resumption(Html jobs, List<ProviderView> providers) {
    List<PauseView> pauses = context.operator().flow().pauses();
    Optional<PauseView> own =
        pauses.stream().filter(pause -> pause.target().equals(target())).findAny();
    boolean staysPaused = others(pauses).anyMatch(other -> covers(other, target(), providers));
    Plan plan =
        Plan.dangerous(
            "Resume",
            (staysPaused
                    ? "These jobs do not start yet."
                    : "The waiting jobs can go to the provider at once, and charge or pay customers.")
                + remainingPauses(pauses, providers),
            Layout.details(
                jobs, own.map(pause -> Layout.detail("Pause", ProvidersPage.describe(pause)))));
    if (own.filter(this::holdsACopy).isPresent()) {
      plan =
          plan.beginningWith(
              "This database may be a copy. If its original still runs, customers are charged or paid twice.");
    }
    return plan.boundTo(own.map(PauseView::pausedAt));
  }

  /** Whether a pause dates from before the review of a failover that may have made a copy. */
  private boolean holdsACopy(PauseView pause) {
    return context.operator().failovers().list().stream()
        .filter(failover -> failover.isCopy() && !failover.isLossless())
        .anyMatch(
            failover -> failover.acknowledgedAt().filter(pause.pausedAt()::isAfter).isEmpty());
  }

  private Stream<FlowTarget> others(List<PauseView> pauses) {
    return pauses.stream().map(PauseView::target).filter(other -> !other.equals(target()));
  }

  /** Names the other pauses that hold some of the target's jobs. */
  private String remainingPauses(List<PauseView> pauses, List<ProviderView> providers) {
    FlowTarget target = target();
    List<String> names =
        others(pauses)
            .filter(other -> other.scope().isEmpty() || covers(target.scope(), other.scope()))
            .filter(other ->
                isOfAllContracts(other)
                    || isOfAllContracts(target)
                    || !Collections.disjoint(
                        contracts(other, providers), contracts(target, providers)))
            .map(ProvidersPage::name)
            .toList();
    String more = names.size() > MAX_NAMED ? ", and " + (names.size() - MAX_NAMED) + " more" : "";
    return names.isEmpty()
        ? ""
        : names.stream()
            .limit(MAX_NAMED)
            .collect(Collectors.joining(", ", " Still paused: ", more + "."));
  }

  private static boolean covers(FlowTarget wide, FlowTarget narrow, List<ProviderView> providers) {
    return covers(wide.scope(), narrow.scope())
        && (isOfAllContracts(wide)
            || (!isOfAllContracts(narrow)
                && contracts(wide, providers).containsAll(contracts(narrow, providers))));
  }

  private static boolean covers(Optional<String> wideScope, Optional<String> narrowScope) {
    return wideScope.isEmpty() || wideScope.equals(narrowScope);
  }

  private static boolean isOfAllContracts(FlowTarget target) {
    return target.provider().isEmpty() && target.contract().isEmpty();
  }

  private static List<String> contracts(FlowTarget target, List<ProviderView> providers) {
    return target
        .contract()
        .map(List::of)
        .orElseGet(() ->
            providers.stream()
                .filter(each -> target.provider().orElse(each.name()).equals(each.name()))
                .flatMap(each -> each.contracts().stream())
                .distinct()
                .toList());
  }

  private Plan override(Html jobs) {
    Limit current = current();
    Limit limit = limit(current);
    Plan plan =
        Plan.dangerous(
            "Set limit",
            "A limit that is too low delays payments, and jobs still fail at their deadlines. One that is too high can overload the provider. The override outlasts deployments.",
            Layout.details(jobs, currentLimit(), Layout.detail("New limit", Labels.limit(limit))));
    List<String> loosened = loosened(current, limit);
    if (!loosened.isEmpty()) {
      plan = plan.beginningWith(String.join(" ", loosened));
    }
    return plan.boundTo(currentLimit());
  }

  /** Says in which respects the new limit allows more than the old one. Zero means no limit. */
  private static List<String> loosened(Limit old, Limit next) {
    if (next.equals(Limit.none()) && !old.equals(next)) {
      return List.of("This removes all limits.");
    }
    List<String> sentences = new ArrayList<>();
    if (old.maxConcurrency() > 0 && next.maxConcurrency() > old.maxConcurrency()) {
      sentences.add("This raises the concurrency.");
    }
    if (old.maxPerPeriod() > 0 && rate(next) > rate(old)) {
      sentences.add(
          "This raises the rate from %s to %s.".formatted(describeRate(old), describeRate(next)));
    }
    return List.copyOf(sentences);
  }

  private static double rate(Limit limit) {
    return (double) limit.maxPerPeriod() / limit.period().toNanos();
  }

  private static String describeRate(Limit limit) {
    return Labels.limit(Limit.none().andRate(limit.maxPerPeriod(), limit.period()));
  }

  private Optional<ProviderView> listed() {
    return context.operator().flow().providers().stream()
        .filter(provider -> provider.target().equals(target()))
        .findAny();
  }

  /** A scope without a state of its own is not listed, and has the declared limit. */
  private Limit current() {
    return listed()
        .map(ProviderView::limit)
        .orElseGet(() -> context.operator().flow().declaredLimit(target()));
  }

  private Html currentLimit() {
    return Layout.detail(
        "Current limit",
        listed().map(ProvidersPage::describeLimit).orElseGet(() -> Labels.limit(current())));
  }

  /**
   * Renders the number of the target's queued and retrying jobs. Renders nothing for a target with
   * a scope, because jobs are not counted by scope.
   */
  private Html waitingJobs(List<String> contracts, List<WorkCount> counts) {
    if (target().scope().isPresent()) {
      return Html.EMPTY;
    }
    long waiting =
        counts.stream()
            .filter(count -> contracts.contains(count.contract()))
            .filter(count ->
                count.status() == DisplayStatus.QUEUED || count.status() == DisplayStatus.RETRYING)
            .mapToLong(WorkCount::count)
            .sum();
    return Html.of(
        "{}{}",
        Layout.detail("Job types", String.join(", ", contracts)),
        Layout.detail("Waiting now", Labels.count(waiting, "job", "jobs")));
  }

  @Override
  public Map<Problem, Long> execute() {
    apply(context.operator(), context.audit());
    return Map.of();
  }

  @Override
  public Result result(List<RecordedCommand> changes, Map<Problem, Long> refused) {
    return Result.ofOneChange(
        changes,
        switch (context.field("action")) {
          case "pause" -> "Paused.";
          case "resume" ->
              "Resumed."
                  + remainingPauses(context.operator().flow().pauses(), providers(List.of()));
          case "limit" -> "Limit set.";
          default -> "Override removed.";
        });
  }

  private FlowTarget target() {
    Optional<String> scope = context.request().parameter("scope");
    return scope.isEmpty() && context.field("jobs").equals(ProvidersPage.ALL_JOBS)
        ? FlowTarget.all()
        : FlowTarget.of(
            selected(ProvidersPage.PROVIDER_PREFIX),
            selected(ProvidersPage.CONTRACT_PREFIX),
            scope);
  }

  /** Runs the submitted command, and returns whether it changed anything. */
  private boolean apply(WorkOperator operator, AuditInfo audit) {
    FlowTarget target = target();
    return switch (context.field("action")) {
      case "pause" -> operator.flow().pause(target, audit);
      case "resume" -> operator.flow().resume(target, audit);
      case "reset" -> operator.flow().resetLimit(target, audit);
      case "limit" -> {
        operator.flow().overrideLimit(target, limit(current()), audit);
        yield true;
      }
      default -> throw ErrorPage.unknownAction();
    };
  }

  /**
   * Returns the provider or contract name from the {@code jobs} field, which has a value such as
   * {@code provider:payments}. Returns empty if the value does not start with the prefix.
   */
  private Optional<String> selected(String prefix) {
    return context
        .request()
        .parameter("jobs")
        .filter(jobs -> jobs.startsWith(prefix))
        .map(jobs -> jobs.substring(prefix.length()));
  }

  /** Changes only the values that the form names. Zero in both removes the limits. */
  private Limit limit(Limit current) {
    Optional<Integer> concurrency = intParameter("concurrency");
    Optional<Integer> rate = intParameter("rate");
    Optional<Duration> period = intParameter("seconds").map(Duration::ofSeconds);
    if (concurrency.isEmpty() && rate.isEmpty()) {
      throw new FenceException(Problem.INVALID_REQUEST, "enter a concurrency, a rate or both");
    } else if (rate.isEmpty() && period.isPresent()) {
      throw Refusal.ofInput("Enter the rate for that period, or choose none.");
    } else if (rate.orElse(0) != 0 && period.isEmpty()) {
      throw Refusal.ofInput("Choose the period of the rate.");
    }
    int running = concurrency.orElse(current.maxConcurrency());
    int calls = rate.orElse(current.maxPerPeriod());
    boolean removesOne =
        (running == 0) != (calls == 0)
            && (running == 0 ? current.maxConcurrency() : current.maxPerPeriod()) > 0;
    if (removesOne) {
      throw Refusal.ofInput(
          "An override cannot remove only one limit. Enter a high value instead, or 0 in both fields.");
    }
    Limit limit = running == 0 ? Limit.none() : Limit.concurrency(running);
    return calls == 0 ? limit : limit.andRate(calls, period.orElse(current.period()));
  }

  private Optional<Integer> intParameter(String name) {
    try {
      return context.request().parameter(name).map(Integer::valueOf);
    } catch (NumberFormatException e) {
      throw new FenceException(Problem.INVALID_REQUEST, name + " must be an integer");
    }
  }
}

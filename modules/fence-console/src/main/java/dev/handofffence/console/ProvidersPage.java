package dev.handofffence.console;

import dev.handofffence.Limit;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.FlowWait;
import dev.handofffence.operator.PauseView;
import dev.handofffence.operator.ProviderView;
import dev.handofffence.tools.StatusDescription;
import dev.handofffence.tools.WorkCount;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Shows and changes pauses, limits and circuit breakers. */
final class ProvidersPage {

  static final String PATH = "/providers";
  static final String PROVIDER_PREFIX = "provider:";
  static final String CONTRACT_PREFIX = "contract:";
  static final String ALL_JOBS = "all";

  /**
   * Stands in for the provider of a contract that declares none, under the name of that contract.
   */
  private record ImplicitProvider(
      FlowTarget target,
      List<String> contracts,
      Limit limit,
      boolean isOverridden,
      int running,
      Optional<FlowWait> waiting)
      implements ProviderView {}

  private record Wait(FlowWait.Reason reason, Optional<Instant> until) implements FlowWait {}

  private final PageContext context;

  ProvidersPage(PageContext context) {
    this.context = context;
  }

  ConsoleResponse show() {
    return show(200, Html.EMPTY);
  }

  ConsoleResponse show(int status, Html message) {
    List<PauseView> pauses = context.operator().flow().pauses();
    List<WorkCount> counts = context.operator().tools().counts();
    Urgency urgency = Urgency.of(context);
    List<ProviderView> providers = providers(urgency, pauses, counts);
    List<Html> parts = new ArrayList<>(List.of(message));
    boolean isUnrecorded = context.operator().failovers().pending().isPresent();
    if (isUnrecorded) {
      parts.add(FailoverSection.unrecorded());
    }
    pauses.forEach(pause -> parts.add(resumeSection(pause.target(), describe(pause), false)));
    providers.stream()
        .filter(ProvidersPage::isHeld)
        .forEach(provider ->
            parts.add(
                resumeSection(
                    provider.target(), state(provider), Urgency.hasOpenCircuit(provider))));
    boolean showsScopes = context.showsScopes();
    if (providers.isEmpty()) {
      parts.add(Layout.messageBox("plain", "No job has been enqueued yet."));
    } else {
      Map<String, List<ProviderView>> byName =
          providers.stream()
              .collect(
                  Collectors.groupingBy(ProviderView::name, TreeMap::new, Collectors.toList()));
      parts.add(
          Layout.table(
              "Providers",
              List.of("Provider", "Job types", "State", "Running", "Limit"),
              byName.values().stream()
                  .map(views -> row(views, urgency, pauses, showsScopes, isUnrecorded))
                  .toList()));
    }
    if (context.canOperate()) {
      parts.add(pauseForm(providers, showsScopes));
      parts.add(providers.isEmpty() ? Html.EMPTY : limitForm(providers, showsScopes));
    }
    return context.page(status, PATH, "Providers", Html.of("{}", parts));
  }

  /**
   * Returns all providers, sorted by name. Each is followed by an entry for each scope that has its
   * own limit, hold or open circuit breaker, and the stable sort keeps that order. If a contract
   * declares no provider, the contract's name serves as its provider name.
   */
  static List<ProviderView> providers(
      Urgency urgency, List<PauseView> pauses, List<WorkCount> counts) {
    List<ProviderView> providers = new ArrayList<>(urgency.providers());
    List<String> contracts = new ArrayList<>(urgency.statistics().contracts());
    providers.forEach(provider -> contracts.removeAll(provider.contracts()));
    Map<String, Long> running =
        counts.stream()
            .filter(count -> count.status() == DisplayStatus.RUNNING)
            .collect(Collectors.toMap(WorkCount::contract, WorkCount::count, Long::sum));
    for (String contract : contracts) {
      FlowTarget target = FlowTarget.ofProvider(contract);
      Optional<FlowWait> paused =
          pauses.stream()
              .map(PauseView::target)
              .filter(Set.of(target, FlowTarget.ofContract(contract), FlowTarget.all())::contains)
              .findAny()
              .map(pause -> new Wait(FlowWait.Reason.PAUSED, Optional.empty()));
      providers.add(
          new ImplicitProvider(
              target,
              List.of(contract),
              Limit.none(),
              false,
              running.getOrDefault(contract, 0L).intValue(),
              paused));
    }
    providers.sort(Comparator.comparing(ProviderView::name));
    return providers;
  }

  /**
   * Whether the circuit breaker is open or the provider has reported that its rate limit was
   * exceeded.
   */
  static boolean isHeld(ProviderView provider) {
    return provider
        .waiting()
        .map(FlowWait::reason)
        .filter(
            reason -> reason == FlowWait.Reason.CIRCUIT_OPEN || reason == FlowWait.Reason.THROTTLED)
        .isPresent();
  }

  static Html describe(PauseView pause) {
    return Html.of(
        "Paused by {} at {}: {}",
        pause.actor(),
        Labels.timestamp(pause.pausedAt()),
        pause.reason());
  }

  static String name(FlowTarget target) {
    return target
            .provider()
            .map("Provider "::concat)
            .or(() -> target.contract().map("Job type "::concat))
            .orElse("All jobs")
        + inScope(target);
  }

  private static String inScope(FlowTarget target) {
    return target.scope().map(" in scope "::concat).orElse("");
  }

  static Html state(ProviderView provider) {
    return provider
        .waiting()
        .map(StatusDescription::of)
        .map(Labels::explanation)
        .orElse(Labels.badge("succeeded", "active"));
  }

  /** Says how long the provider's attempts have been failing, if that amounts to an outage. */
  private static Optional<Html> failures(List<String> contracts, Urgency urgency) {
    List<WorkCount> recovering =
        contracts.stream()
            .filter(urgency::isFailing)
            .flatMap(contract -> urgency.recovering(contract).stream())
            .toList();
    return recovering.isEmpty()
        ? Optional.empty()
        : Optional.of(
            Html.of(
                "{} {} recovering for {}",
                Labels.badge("urgent", "failing"),
                Labels.count(Urgency.jobs(recovering), "job", "jobs"),
                Labels.upTo(Urgency.failingFor(recovering))));
  }

  /**
   * Renders a provider, with a line for each scope that has its own wait or limit.
   *
   * @param views the provider as a whole, followed by those scopes
   */
  private static List<Object> row(
      List<ProviderView> views,
      Urgency urgency,
      List<PauseView> pauses,
      boolean showsScopes,
      boolean isUnrecorded) {
    ProviderView whole = views.get(0);
    List<String> contracts =
        views.stream().flatMap(view -> view.contracts().stream()).distinct().toList();
    List<Html> states = new ArrayList<>(failures(contracts, urgency).stream().toList());
    List<Html> limits = new ArrayList<>(List.of(Html.of("{}", describeLimit(whole))));
    whole.waiting().ifPresent(wait -> states.add(state(whole)));
    if (isUnrecorded) {
      states.add(
          Html.of(
              "{} until the failover or restore is recorded", Labels.badge("caution", "unknown")));
    }
    if (whole.waiting().filter(wait -> wait.reason() == FlowWait.Reason.PAUSED).isEmpty()) {
      pauses.stream()
          .map(PauseView::target)
          .filter(target -> target.contract().filter(contracts::contains).isPresent())
          .forEach(target ->
              states.add(Html.of("{} {}", Labels.badge("caution", "paused"), name(target))));
    }
    for (ProviderView view : views.subList(1, views.size())) {
      Optional<String> scope = view.target().scope().map(name -> "Scope " + name + ": ");
      if (view.waiting().isPresent() && !view.waiting().equals(whole.waiting())) {
        states.add(Html.of("{}{}", showsScopes ? scope : "", state(view)));
      }
      if (view.isOverridden() || !view.limit().equals(Limit.none())) {
        limits.add(Html.of("{}{}", scope, describeLimit(view)));
      }
    }
    return List.of(
        whole.name(),
        String.join(", ", contracts),
        states.isEmpty() ? state(whole) : lines(states),
        whole.running(),
        lines(limits));
  }

  static String describeLimit(ProviderView provider) {
    return Labels.limit(provider.limit()) + (provider.isOverridden() ? " (override)" : "");
  }

  private static List<Html> lines(List<Html> lines) {
    return lines.stream().map(line -> Html.of("<div>{}</div>", line)).toList();
  }

  private Html resumeSection(FlowTarget target, Html explanation, boolean isUrgent) {
    String jobs =
        target
            .provider()
            .map(PROVIDER_PREFIX::concat)
            .or(() -> target.contract().map(CONTRACT_PREFIX::concat))
            .orElse(ALL_JOBS);
    return Html.of(
        "<section class=\"{}\"><h2>{}</h2><p>{}</p>{}</section>\n",
        isUrgent ? "alert" : "caution",
        name(target),
        explanation,
        context.form(
            PATH,
            PATH,
            Html.hidden(Map.of("jobs", jobs, "scope", target.scope().orElse(""))),
            Html.button("resume", "Resume")));
  }

  private Html pauseForm(List<ProviderView> providers, boolean showsScopes) {
    Html fields =
        Html.of(
            """
            <label>Jobs<select name="jobs" required><option value="">Choose…</option>
            <optgroup label="Providers">{}</optgroup><optgroup label="Job types">{}</optgroup>
            {}<option value="all">All jobs</option></select></label>{}
            """,
            options("pause", PROVIDER_PREFIX, providers.stream().map(ProviderView::name)),
            options(
                "pause",
                CONTRACT_PREFIX,
                // Only the workers know a contract that has neither a provider nor a job.
                Stream.concat(
                        providers.stream().flatMap(provider -> provider.contracts().stream()),
                        context.operator().workers().list().stream()
                            .flatMap(worker -> worker.contracts().stream()))
                    .sorted()),
            showsScopes
                ? Html.of("<option value=\"scope\">All jobs of a scope</option>")
                : Html.EMPTY,
            scopeField("pause", showsScopes));
    return Layout.section(
        "Pause",
        Html.of(
            "<p>Workers claim no more jobs until you resume. Running attempts finish. Waiting jobs do not use up their retries.</p>{}",
            context.form(PATH, PATH, fields, Html.button("pause", "Pause"))));
  }

  private Html limitForm(List<ProviderView> providers, boolean showsScopes) {
    Html fields =
        Html.of(
            """
            <label>Provider<select name="jobs" required><option value="">Choose…</option>{}</select></label>
            {}<label>Concurrency<input type="number" name="concurrency" value="{}" min="0" placeholder="unchanged"></label>
            <label>Rate<input type="number" name="rate" value="{}" min="0" placeholder="unchanged"></label>
            <label>Per<select name="seconds"><option value="">Choose…</option>{}</select></label>
            """,
            options("limit", PROVIDER_PREFIX, providers.stream().map(ProviderView::name)),
            scopeField("limit", showsScopes),
            submitted("limit", "concurrency"),
            submitted("limit", "rate"),
            List.of(
                option("limit", "seconds", "1", "second"),
                option("limit", "seconds", "60", "minute"),
                option("limit", "seconds", "3600", "hour"),
                option("limit", "seconds", "86400", "day")));
    return Layout.section(
        "Override a limit",
        Html.of(
            "<p>An empty field keeps its current value, and 0 in both fields removes the limits. The override holds both values, and stays in effect after a deployment.</p>{}",
            context.form(
                PATH,
                PATH,
                fields,
                List.of(
                    Html.button("limit", "Set limit"),
                    providers.stream().anyMatch(ProviderView::isOverridden)
                        ? Html.button("reset", "Remove override")
                        : Html.EMPTY))));
  }

  private Html scopeField(String action, boolean isShown) {
    return isShown
        ? Html.of(
            "<label>Scope<input name=\"scope\" value=\"{}\" placeholder=\"all scopes\"></label>",
            submitted(action, "scope"))
        : Html.EMPTY;
  }

  private List<Html> options(String action, String prefix, Stream<String> names) {
    return names.distinct().map(name -> option(action, "jobs", prefix + name, name)).toList();
  }

  private Html option(String action, String field, String value, String label) {
    return Html.of(
        "<option value=\"{}\"{}>{}</option>",
        value,
        submitted(action, field).equals(value) ? " selected" : "",
        label);
  }

  /** Returns what the user has entered in the form of an action that was then refused. */
  private String submitted(String action, String field) {
    return context.request().method().equals("POST") && context.field("action").equals(action)
        ? context.field(field)
        : "";
  }
}

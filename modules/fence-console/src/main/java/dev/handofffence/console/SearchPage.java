package dev.handofffence.console;

import dev.handofffence.Effect;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.SearchResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The Jobs page: a search form, the matching jobs, and the form for bulk actions. */
final class SearchPage {

  /**
   * The number of jobs shown at first. It is small because PostgreSQL reads about 20 disk blocks
   * for each listed job.
   */
  private static final int DEFAULT_LIMIT = 25;

  private static final int MAX_LIMIT = 1_000;
  private static final String SHOW_MORE_PARAMETER = "more";
  private static final String CURSOR_PARAMETER = "before";

  private final PageContext context;
  private final SearchCriteria criteria;
  private final int limit;
  private final boolean showsScopes;

  SearchPage(PageContext context) {
    this.context = context;
    this.criteria = SearchCriteria.of(context.request());
    this.showsScopes = context.showsScopes();
    this.limit =
        context.request().parameter(SHOW_MORE_PARAMETER).isPresent() ? MAX_LIMIT : DEFAULT_LIMIT;
  }

  ConsoleResponse show() {
    WorkFilter filter;
    SearchResult result;
    try {
      filter = criteria.filter(context);
      result = context.operator().search(filter, limit, cursor());
    } catch (FenceException e) {
      if (e.problem() != Problem.INVALID_REQUEST) {
        throw e;
      }
      return context.page(
          400,
          "/work",
          "Jobs",
          Html.of("{}{}", form(), Layout.messageBox("bad", String.valueOf(e.getMessage()))));
    }
    List<WorkView> matches = result.jobs();
    // A long search is shown in parts. The result is whole if it is both the first and the last.
    boolean isWhole = result.next().isEmpty() && cursor() == null;
    if (matches.size() == 1 && filter.namesJobs() && isWhole) {
      // A search by key or ID has found a single job, so open that job's page.
      return ConsoleResponse.redirect(context.path(WorkPage.PATH + matches.get(0).workId()));
    }
    return context.page(
        "/work",
        "Jobs",
        Html.of(
            "{}{}{}{}{}{}{}",
            form(),
            states(),
            new LookupForm(context).render(filter, matches),
            filter.changedSince().map(time -> reversalsNote()),
            filter
                .keyPrefix()
                .map(prefix -> Html.of("<p>Keys that start with {}</p>", Labels.code(prefix))),
            filter.hasAttentionCondition()
                ? Html.of(
                    "<p>Only jobs that need attention are shown.</p>{}",
                    results(filter, matches, isWhole))
                : results(filter, matches, isWhole),
            continuation(result)));
  }

  private Html reversalsNote() {
    return Html.of(
        "<p>The filter by time does not cover reversals, because a job keeps the time at which it finished. See {}.</p>",
        context.link("/work?state=succeeded&effect=no", "the successes that no longer stand"));
  }

  /** Returns the position at which the search continues, or null to start with the newest job. */
  private @Nullable UUID cursor() {
    try {
      return context.request().parameter(CURSOR_PARAMETER).map(UUID::fromString).orElse(null);
    } catch (IllegalArgumentException e) {
      throw new FenceException(Problem.INVALID_REQUEST, CURSOR_PARAMETER + " must be a job ID");
    }
  }

  /** Says how far an incomplete search has come, and links to its next part. */
  private Html continuation(SearchResult result) {
    if (result.next().isEmpty()) {
      return Html.EMPTY;
    }
    String more = limit == MAX_LIMIT ? "&" + SHOW_MORE_PARAMETER + "=1" : "";
    return Html.of(
        "<p>Searched back to {}. Older jobs may match. <a href=\"{}\">Continue the search</a></p>",
        Labels.timestamp(result.searchedBackTo().orElseThrow()),
        context.path("/work")
            + "?"
            + criteria.query()
            + more
            + "&"
            + CURSOR_PARAMETER
            + "="
            + result.next().get());
  }

  private Html form() {
    return Html.of(
        """
        <form class="search" method="get" action="{}" role="search">
        <label class="wide">Search<input type="search" name="q" value="{}" placeholder="{}"></label>
        {}<label>Reference<input name="ref" value="{}"></label>
        {}<label>Job type<input name="contract" value="{}"></label>
        <input type="hidden" name="state" value="{}"><input type="hidden" name="attention" value="{}">
        <label>Code or reason<input name="code" value="{}"></label>
        <label>Effect<select name="effect">{}</select></label>
        <label>Changed<select name="since">{}</select></label>
        <button>Find</button>
        </form>
        """,
        context.path("/work"),
        criteria.get(SearchCriteria.KEY),
        Layout.searchHint(context.request()),
        context.readsPayloads()
            ? Html.of(
                "<label>Label<input name=\"label\" value=\"{}\" placeholder=\"name=value\"></label>\n",
                criteria.get(SearchCriteria.LABEL))
            : Html.EMPTY,
        criteria.get(SearchCriteria.REFERENCE),
        showsScopes || !criteria.get(SearchCriteria.SCOPE).isEmpty()
            ? Html.of(
                "<label>Scope<input name=\"scope\" value=\"{}\"></label>\n",
                criteria.get(SearchCriteria.SCOPE))
            : Html.EMPTY,
        criteria.get(SearchCriteria.CONTRACT),
        criteria.get(SearchCriteria.STATE),
        criteria.get(SearchCriteria.ATTENTION),
        criteria.get(SearchCriteria.CODE),
        effects(),
        periods());
  }

  private Html states() {
    return Html.of(
        "<nav class=\"states\" aria-label=\"States\">{}{}</nav>",
        state("", "All"),
        Arrays.stream(DisplayStatus.values())
            .map(status -> state(Labels.lower(status), Labels.capitalized(status)))
            .toList());
  }

  private Html state(String value, String label) {
    return Html.of(
        "<a href=\"{}?{}\"{}>{}</a>",
        context.path("/work"),
        criteria.with(SearchCriteria.STATE, value).with(SearchCriteria.ATTENTION, "").query(),
        value.equalsIgnoreCase(criteria.get(SearchCriteria.STATE))
            ? Html.of(" aria-current=\"true\"")
            : Html.EMPTY,
        label);
  }

  private List<Html> effects() {
    return options(
        SearchCriteria.EFFECT, Arrays.stream(Effect.values()).map(Labels::lower), "any", "");
  }

  private List<Html> periods() {
    return options(
        SearchCriteria.SINCE, SearchCriteria.PERIODS.keySet().stream(), "at any time", "last ");
  }

  /** Renders the options of a field, starting with one that does not restrict the search. */
  private List<Html> options(String field, Stream<String> values, String anyLabel, String prefix) {
    return Stream.concat(Stream.of(""), values)
        .map(
            value ->
                Html.of(
                    "<option value=\"{}\"{}>{}</option>",
                    value,
                    value.equalsIgnoreCase(criteria.get(field)) ? Html.of(" selected") : Html.EMPTY,
                    value.isEmpty() ? anyLabel : prefix + value))
        .toList();
  }

  private Html results(WorkFilter filter, List<WorkView> matches, boolean isWhole) {
    if (matches.isEmpty() && !isWhole) {
      return Layout.messageBox("plain", "No matches in this part of the search.");
    } else if (matches.isEmpty()) {
      boolean skippedLabels =
          !context.readsPayloads() && !criteria.get(SearchCriteria.KEY).isEmpty();
      return Layout.messageBox(
          "plain",
          "No jobs match."
              + (skippedLabels
                  ? " Labels were not searched, because you may not read payloads."
                  : ""));
    }
    boolean canOperate = context.canOperate();
    return Html.of(
        "<p>{}{}</p>{}{}{}",
        matchSummary(matches.size(), isWhole),
        canOperate ? Html.of(". <a href=\"#actions\">Go to bulk actions</a>") : ".",
        new JobsTable(context, matches, showsScopes).render(),
        Labels.providerKeys(matches.stream().map(WorkView::providerKey).toList()),
        canOperate ? new BulkActionPage(context).form(filter) : Html.EMPTY);
  }

  private Html matchSummary(int matches, boolean isWhole) {
    if (isWhole) {
      return Html.of("{}", Labels.count(matches, "job matches", "jobs match"));
    } else if (matches < limit || cursor() != null) {
      return Html.of("{} in this part of the search", Labels.count(matches, "match", "matches"));
    } else if (limit == MAX_LIMIT) {
      return Html.of("The newest {} matches", MAX_LIMIT);
    }
    String showAllUrl =
        context.path("/work") + "?" + criteria.query() + "&" + SHOW_MORE_PARAMETER + "=1";
    return Html.of(
        "The newest {} matches (<a href=\"{}\">show up to {}</a>)",
        DEFAULT_LIMIT,
        showAllUrl,
        MAX_LIMIT);
  }
}

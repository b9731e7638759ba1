package dev.handofffence.console;

import dev.handofffence.Effect;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** The Jobs page: a search form, the matching jobs, and the form for bulk actions. */
final class SearchPage {

  static final String TITLE = "Jobs";

  /** The path to which a search is posted. */
  static final String FORM = "/search";

  /**
   * The number of jobs shown at first. It is small because PostgreSQL reads about 20 disk blocks
   * for each listed job.
   */
  private static final int DEFAULT_LIMIT = 25;

  private static final int MAX_LIMIT = 1_000;
  private static final String SHOW_MORE_PARAMETER = "more";
  private static final String PART_PARAMETER = "part";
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

  /** Returns the fields that say which page of a search is shown. */
  static Map<String, String> position(PageContext context) {
    return context.fields(SHOW_MORE_PARAMETER, PART_PARAMETER, CURSOR_PARAMETER);
  }

  ConsoleResponse show() {
    return show(200, Html.EMPTY);
  }

  ConsoleResponse show(int status, Html message) {
    JobSearch search;
    JobSearch.Position start;
    JobSearch.Page page;
    try {
      search = new JobSearch(context, criteria);
      start = new JobSearch.Position(context.position(PART_PARAMETER), context.cursor());
      page = search.read(start, limit);
    } catch (FenceException e) {
      if (e.problem() != Problem.INVALID_REQUEST) {
        throw e;
      }
      return context.page(
          400,
          "/work",
          TITLE,
          Html.of("{}{}", form(), Layout.messageBox("bad", String.valueOf(e.getMessage()))));
    }
    boolean isWhole = page.next().isEmpty() && start.equals(JobSearch.Position.START);
    WorkFilter filter = search.parts().get(0).filter();
    boolean namesJobs =
        page.matches().contains(JobSearch.Match.ID)
            || page.matches().contains(JobSearch.Match.KEY)
            || !criteria.get(SearchCriteria.ID).isEmpty();
    boolean hidesMatches = hidesMatches(page);
    if (status == 200
        && isWhole
        && page.jobs().size() == 1
        && namesJobs
        && !search.lacksKeys()
        && !hidesMatches) {
      // A search by key or ID has found nothing else, so open that job's page.
      String job = WorkPage.PATH + page.jobs().get(0).workId();
      return ConsoleResponse.redirect(
          context.path(
              context
                  .request()
                  .parameter(Result.PARAMETER)
                  .map(result -> Query.append(job, Result.PARAMETER, result))
                  .orElse(job)));
    }
    List<Object> content =
        List.of(
            message,
            form(),
            states(),
            hidesMatches ? hiddenMatches() : Html.EMPTY,
            new LookupForm(context).render(filter, page.jobs()),
            filter.changedSince().map(time -> reversalsNote()),
            notes(search, page).stream().map(note -> Html.of("<p>{}</p>", note)).toList(),
            results(search, page, isWhole, !namesJobs && page.matches().size() == 1),
            page.next().map(next -> continuation(next, page)),
            Stream.of(SearchCriteria.KEY, SearchCriteria.REFERENCE)
                .map(criteria::get)
                .distinct()
                .map(new ConflictsPage(context)::withReference)
                .toList());
    return context.page(status, "/work", TITLE, Html.of("{}", content));
  }

  /** Whether the text may match jobs that the filters keep off this page. */
  private boolean hidesMatches(JobSearch.Page page) {
    SearchCriteria texts = criteria.texts();
    if (texts.isEmpty() || texts.equals(criteria)) {
      return false;
    }
    JobSearch.Page all = new JobSearch(context, texts).read(JobSearch.Position.START, limit);
    List<UUID> shown = page.jobs().stream().map(WorkView::workId).toList();
    return all.next().isPresent()
        || !all.jobs().stream().map(WorkView::workId).allMatch(shown::contains);
  }

  private Html hiddenMatches() {
    return Layout.messageBox(
        "caution",
        Html.of(
            "Only jobs that pass the filters are shown, and others may match your search. {}",
            context.link(criteria.texts().url(context, "/work"), "Search all jobs")));
  }

  /** Explains the conditions that the form does not show. */
  private List<Object> notes(JobSearch search, JobSearch.Page page) {
    List<Object> notes = new ArrayList<>();
    if (page.matches().contains(JobSearch.Match.PREFIX)) {
      notes.add(
          Html.of(
              "{} that start with {}",
              page.matches().size() > 1 ? "Exact matches, and then keys" : "Keys",
              Labels.code(criteria.get(SearchCriteria.KEY).replaceFirst("(?<=.)[*]$", ""))));
    }
    WorkFilter filter = search.parts().get(0).filter();
    if (filter.hasAttentionCondition()) {
      notes.add("Only jobs that need attention are shown.");
    } else if (filter.hasNoAttentionCondition()) {
      notes.add("Only jobs that need no attention are shown.");
    }
    if (filter.hasNoCodeCondition()) {
      notes.add("Only jobs without a code are shown.");
    }
    if (search.lacksKeys()) {
      notes.add("Labels were not searched, because the console lacks the encryption keys.");
    } else if (!context.readsPayloads() && !criteria.get(SearchCriteria.KEY).isEmpty()) {
      notes.add("Labels were not searched, because you may not read payloads.");
    }
    return notes;
  }

  private Html reversalsNote() {
    return Html.of(
        "<p>The filter by time does not cover reversals, because a job keeps the time at which it finished. See {}.</p>",
        context.link("/work?state=succeeded&effect=no", "the successes that no longer stand"));
  }

  /** Links to the next page, and says how far the search has come if it has stopped early. */
  private Html continuation(JobSearch.Position next, JobSearch.Page page) {
    String path =
        criteria
            .with(SHOW_MORE_PARAMETER, context.field(SHOW_MORE_PARAMETER))
            .with(PART_PARAMETER, next.part() == 0 ? "" : String.valueOf(next.part()))
            .with(CURSOR_PARAMETER, next.before().map(UUID::toString).orElse(""))
            .url(context, "/work");
    return page.searchedBackTo()
        .map(time ->
            Html.of(
                "<p>Searched back to {}. Older jobs may match. {}</p>",
                Labels.timestamp(time),
                context.link(path, "Continue the search")))
        .orElseGet(() -> Html.of("<p>{}</p>", context.link(path, "Next page")));
  }

  private Html form() {
    return Html.of(
        """
        <form class="search" method="post" action="{}" role="search">{}
        <label class="wide">Search<input type="search" name="q" value="{}" placeholder="{}"></label>
        <div class="filters">{}<label>Reference<input name="ref" value="{}"></label>
        {}<label>Job type<input name="contract" value="{}"></label>
        <input type="hidden" name="state" value="{}"><input type="hidden" name="attention" value="{}">
        <input type="hidden" name="uncoded" value="{}">
        <label>Code or reason<input name="code" value="{}"></label>
        <label>Effect<select name="effect">{}</select></label>
        <label>Changed<select name="since">{}</select></label></div>
        <button>Find</button>
        </form>
        """,
        context.path(FORM),
        Html.hidden(context.request().formFields()),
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
        criteria.get(SearchCriteria.UNCODED),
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
        "<a href=\"{}\"{}>{}</a>",
        context.path(
            criteria
                .with(SearchCriteria.STATE, value)
                .with(SearchCriteria.ATTENTION, "")
                .with(SearchCriteria.UNCODED, "")
                .url(context, "/work")),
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
        .map(value ->
            Html.of(
                "<option value=\"{}\"{}>{}</option>",
                value,
                value.equalsIgnoreCase(criteria.get(field)) ? Html.of(" selected") : Html.EMPTY,
                value.isEmpty() ? anyLabel : prefix + value))
        .toList();
  }

  private Html results(
      JobSearch search, JobSearch.Page page, boolean isWhole, boolean offersAllMatches) {
    List<WorkView> matches = page.jobs();
    if (matches.isEmpty()) {
      return Layout.messageBox(
          "plain",
          isWhole
              ? noMatch()
              : page.next().isEmpty()
                  ? "No further jobs match."
                  : "No matches in this part of the search.");
    }
    boolean canOperate = context.canOperate();
    return Html.of(
        "<p>{}{}{}</p>{}{}{}",
        (isWhole ? Optional.<Matches>empty() : search.all())
            .map(all -> all.count() + " jobs match. "),
        matchSummary(matches.size(), isWhole),
        canOperate ? Html.of(". <a href=\"#actions\">Go to bulk actions</a>") : ".",
        new JobsTable(context, matches, showsScopes).render(),
        Labels.providerKeys(matches.stream().map(WorkView::providerKey).toList()),
        canOperate ? new BulkActionPage(context).form(offersAllMatches) : Html.EMPTY);
  }

  private String noMatch() {
    if (criteria.texts().isEmpty()) {
      return "No jobs match.";
    }
    return (criteria.texts().equals(criteria)
            ? "No jobs match."
            : "No jobs match with these filters.")
        + Labels.CASE_MATTERS;
  }

  private Html matchSummary(int matches, boolean isWhole) {
    if (isWhole) {
      return Html.of("{}", Labels.count(matches, "job matches", "jobs match"));
    } else if (matches < limit || !context.fields(PART_PARAMETER, CURSOR_PARAMETER).isEmpty()) {
      return Html.of("{} in this part of the search", Labels.count(matches, "match", "matches"));
    }
    String first = criteria.get(SearchCriteria.KEY).isEmpty() ? "newest" : "first";
    return Html.of(
        "The {} {} matches{}",
        first,
        limit,
        limit == MAX_LIMIT
            ? Html.EMPTY
            : Html.of(
                " ({})",
                context.link(
                    criteria.with(SHOW_MORE_PARAMETER, "1").url(context, "/work"),
                    "show up to " + MAX_LIMIT)));
  }
}

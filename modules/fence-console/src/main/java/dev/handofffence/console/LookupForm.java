package dev.handofffence.console;

import dev.handofffence.Problem;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import dev.handofffence.tools.RecordedCommand;
import java.util.List;
import java.util.Map;

/** The action "Look up now", for one job or all matches of a search. */
record LookupForm(PageContext context) implements Submission {

  static final String PATH = "/lookups";

  private static final String LABEL = "Look up now";

  /** Renders the button if the job's next lookup can be brought forward. */
  Html render(WorkView work) {
    boolean isAvailable =
        context.canOperate()
            && work.nextLookupAt().isPresent()
            && dryRun(WorkFilter.byId(work.workId()).scope(work.scope())).changed() > 0;
    return isAvailable ? form(SearchCriteria.of(work), "this job") : Html.EMPTY;
  }

  /**
   * Renders the button for a search that shows a job with a planned lookup. The search must also
   * select jobs by their state or their need for attention, because {@code retryCalls} brings
   * forward the lookups of a search only if it selects pending or suspended jobs, or those that
   * need attention.
   */
  Html render(WorkFilter search, List<WorkView> shown) {
    boolean isAvailable =
        (search.hasAttentionCondition() || search.state().isPresent())
            && shown.stream().anyMatch(work -> work.nextLookupAt().isPresent());
    return isAvailable ? form(criteria(), "all matches") : Html.EMPTY;
  }

  private Html form(SearchCriteria criteria, String jobs) {
    return context.form(
        PATH,
        subject(criteria),
        criteria.hidden(),
        Html.of("<span>{} Asks the provider about {}.</span>", Html.button("lookup", LABEL), jobs));
  }

  private static String subject(SearchCriteria criteria) {
    return "lookups " + criteria.query();
  }

  @Override
  public String subject() {
    return subject(criteria());
  }

  /** If the search names one job, its page redirects to that job. */
  @Override
  public String back() {
    return criteria().url(context, "/work");
  }

  @Override
  public Plan preview() {
    CommandResult dryRun = dryRun(criteria().filter(context));
    JobsPreview jobs = new JobsPreview(context, dryRun);
    if (dryRun.changed() == 0) {
      throw Refusal.ofState("No matching job can be looked up now.", jobs.refused());
    }
    return PreviewedJobs.pin(
        Plan.harmless(
            LABEL,
            Html.of(
                "{}<p>The reconciler asks the provider now instead of at the planned time. Its answer counts like that of any other lookup.</p>",
                jobs.render())),
        dryRun);
  }

  @Override
  public Map<Problem, Long> execute() {
    return context.operator().retryCalls(PreviewedJobs.filter(context), context.audit()).refused();
  }

  @Override
  public Result result(List<RecordedCommand> changes, Map<Problem, Long> refused) {
    return PreviewedJobs.result(
        context,
        changes,
        refused,
        Labels.count(changes.size(), "lookup is due now.", "lookups are due now.")
            + " Lookups need a running worker, and wait for pauses and limits.");
  }

  private CommandResult dryRun(WorkFilter filter) {
    return context.operator().dryRun().retryCalls(filter, context.previewAudit());
  }

  private SearchCriteria criteria() {
    return SearchCriteria.of(context.request());
  }
}

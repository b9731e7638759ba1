package dev.handofffence.console;

import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.FailingCall;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import java.util.List;
import java.util.Map;

/** Lists and retries failing completion callbacks and reconcilers. */
final class FailingCallsPage {

  private static final int LIMIT = 100;

  /** The prefix of the text that the form's CSRF token signs. See {@link FormTokens}. */
  private static final String SUBJECT = "calls ";

  private final PageContext context;

  FailingCallsPage(PageContext context) {
    this.context = context;
  }

  ConsoleResponse show() {
    return show(Html.EMPTY);
  }

  private ConsoleResponse show(Html notice) {
    SearchCriteria criteria = SearchCriteria.of(context.request());
    List<FailingCall> calls =
        context.operator().failingCalls(criteria.filter(context.operator()), LIMIT + 1);
    return context.page(
        "/attention",
        "Callbacks and reconcilers",
        Html.of(
            "{}{}",
            notice,
            calls.isEmpty()
                ? Layout.notice("plain", "No matching callback or reconciler is failing.")
                : section(criteria, calls)));
  }

  /** Renders the failing call of a job, if it has one. */
  Html section(WorkView work) {
    List<FailingCall> calls =
        context
            .operator()
            .failingCalls(WorkFilter.byId(work.workId()).withScope(work.scope()), LIMIT);
    return calls.isEmpty()
        ? Html.EMPTY
        : section(new SearchCriteria(Map.of(SearchCriteria.KEY, work.workId().toString())), calls);
  }

  private Html section(SearchCriteria criteria, List<FailingCall> calls) {
    return Html.of(
        """
    <section class="alert"><h2>Failing calls</h2>
    <p>Workers keep retrying with backoff. After fixing the cause, you can retry now. This does not repeat the effect.{}</p>
    {}{}</section>
    """,
        calls.size() > LIMIT
            ? " Only the newest " + LIMIT + " are shown; the retry applies to all."
            : "",
        Layout.table(
            "Failing calls",
            List.of("Key", "Contract", "Call", "Exception", "Calls", "Next call"),
            calls.stream().limit(LIMIT).map(this::row).toList()),
        context.form(
            "/calls",
            SUBJECT + criteria.query(),
            criteria.hidden(),
            Html.button("retry", "Retry now")));
  }

  private List<Object> row(FailingCall call) {
    return List.of(
        context.link(call.work()),
        call.work().contractName(),
        Labels.source(call.source()),
        call.exceptionClass().map(name -> Labels.code(name.substring(name.lastIndexOf('.') + 1))),
        call.calls(),
        Labels.timestamp(call.dueAt()));
  }

  ConsoleResponse submit() {
    SearchCriteria criteria = SearchCriteria.of(context.request());
    return context.ifSigned(
        SUBJECT + criteria.query(),
        () -> {
          CommandResult result =
              context.operator().retryCalls(criteria.filter(context.operator()), context.audit());
          return show(
              Html.of(
                  "{}{}",
                  Layout.notice(
                      "good",
                      Labels.count(result.changed(), "call is due now", "calls are due now")),
                  BulkActionPage.refused(result)));
        });
  }
}

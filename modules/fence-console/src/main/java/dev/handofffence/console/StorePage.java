package dev.handofffence.console;

import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkCount;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.store.WorkStore.Finding;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Shows failovers, the active epoch, and diagnostics (the checks of {@code fence doctor}). Also
 * lets an operator release the jobs that an epoch rotation has suspended.
 */
final class StorePage {

  /** A transaction that has been open for longer than this is reported as a problem. */
  private static final Duration MAX_TRANSACTION_AGE = Duration.ofMinutes(1);

  private final PageContext context;

  StorePage(PageContext context) {
    this.context = context;
  }

  ConsoleResponse show() {
    return show(Html.EMPTY);
  }

  ConsoleResponse show(Html message) {
    long suspendedJobs =
        context.operator().counts().stream()
            .filter(count -> count.code().equals(Optional.of("epoch_changed")))
            .mapToLong(WorkCount::count)
            .sum();
    return context.page(
        "/store",
        "Store",
        Html.of(
            """
            {}{}{}<section><h2>Diagnostics</h2>{}</section>
            <section id="restored"><h2>After a restore from a backup</h2>
            <p>If the restore is not listed as a failover on this page, rotate the epoch to lock out old processes. Run this as the schema owner:</p>
            <pre>fence epoch rotate --reason "restored the backup"</pre>
            <p>Without the CLI, call <code>WorkStore.rotateEpoch</code> with the owner's data source.</p>
            <p>Unfinished jobs are then suspended until you release them on this page.</p></section>
            <section><h2>Identity</h2><dl><dt>Store</dt><dd>{}</dd><dt>Active epoch</dt><dd>{}</dd></dl></section>
            """,
            message,
            new FailoverSection(context).render(),
            suspendedJobs > 0 ? releaseSection(suspendedJobs) : Html.EMPTY,
            diagnostics(),
            context.store().storeId(),
            context.store().epoch().map(UUID::toString).orElse("none")));
  }

  /**
   * Renders the results of the diagnostics, or a button to run them. Diagnostics run only on
   * request because they read every job.
   */
  private Html diagnostics() {
    if (context.field("diagnose").isEmpty()) {
      return Html.of(
          """
    <p>Checks privileges, server settings and integrity, like <code>fence doctor</code>. It reads every job, so a large store takes time.</p>
    <form method="get" action="{}"><button name="diagnose" value="1">Run diagnostics</button></form>
    """,
          context.path("/store"));
    }
    List<Finding> findings = context.store().diagnose(MAX_TRANSACTION_AGE);
    return findings.isEmpty()
        ? Html.of(
            "<p>No problems found by the checks that the console's database role can run.</p>")
        : Html.of(
            "<ul class=\"findings\">{}</ul>", findings.stream().map(StorePage::finding).toList());
  }

  private static Html finding(Finding finding) {
    return Html.of("<li>{}<br><code>{}</code></li>\n", finding.message(), finding.fix());
  }

  private Html releaseSection(long suspendedJobs) {
    Html form =
        context.canOperate()
            ? Html.of(
                """
                <form class="actions" method="post" action="{}">{}
                <fieldset><legend>Was the database restored from a backup, or could it have lost commits?</legend>
                <label class="choice"><input type="radio" name="restored" value="yes" required>
                <strong>Yes</strong><span>Jobs run only if they are safe to repeat. The others must be resolved first.</span></label>
                <label class="choice"><input type="radio" name="restored" value="no" required>
                <strong>No</strong><span>All jobs continue from their recorded state.</span></label></fieldset>
                <label>Reason<input name="reason" required maxlength="2000"></label>
                <button class="strong">Release</button></form>
                """,
                context.path("/store"),
                context.token(releaseSubject()))
            : Html.EMPTY;
    return Html.of(
        "<section><h2>Jobs of earlier epochs</h2><p>{}.</p>{}</section>",
        Labels.count(suspendedJobs, "job", "jobs"),
        form);
  }

  /**
   * Returns the text that is signed to create the release form's CSRF token. The text includes the
   * epoch, so that an old form cannot release jobs that a later rotation has suspended.
   */
  private String releaseSubject() {
    return "release " + context.store().epoch().orElseThrow();
  }

  ConsoleResponse release() {
    ConsoleRequest request = context.request();
    Optional<String> restored = request.parameter("restored");
    if (restored.isEmpty() || !context.tokens().isValid(request, releaseSubject())) {
      return ErrorPage.of(request, 403, ErrorPage.STALE_FORM);
    }
    CommandResult outcome =
        restored.get().equals("no")
            ? context.operator().releaseAfterRotation(WorkFilter.all(), context.audit())
            : context.operator().releaseAfterRestore(WorkFilter.all(), context.audit());
    return show(
        Html.of(
            "{}{}",
            Layout.messageBox(
                "good", Labels.count(outcome.changed(), "job released", "jobs released")),
            BulkActionPage.refused(outcome)));
  }
}

package dev.handofffence.console;

import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkCount;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore.Finding;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Shows failovers, the active epoch, and diagnostics (the checks of {@code fence doctor}). Also
 * lets an operator release the jobs that an epoch rotation has suspended.
 */
final class StorePage implements Submission {

  static final String DIAGNOSTICS = "/diagnostics";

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
    return show(message, diagnosticsForm());
  }

  private ConsoleResponse show(Html message, Html diagnostics) {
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
            {}{}{}<section><h2>Encryption</h2><p>{}</p></section>
            <section><h2>Diagnostics</h2>{}</section>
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
            encryption(),
            diagnostics,
            context.store().storeId(),
            context.store().epoch().map(UUID::toString).orElse("none")));
  }

  private Html encryption() {
    return Html.of(
        switch (context.store().encryptionState()) {
          case OFF ->
              "<strong>Off.</strong> Payloads, results, descriptions and labels are stored as plaintext, even if the"
                  + " application has keys. <code>fence encrypt</code> turns encryption on.";
          case PARTIAL ->
              "<strong>Incomplete.</strong> New data is encrypted, but older data may not be. Repeat"
                  + " <code>fence encrypt</code> until it finds no value.";
          case FULL ->
              "<strong>On.</strong> Payloads, results, descriptions and labels are encrypted.";
        });
  }

  /** Diagnostics run only at an operator's request, because they read every job. */
  private Html diagnosticsForm() {
    return Html.of(
        "<p>An operator can check privileges, server settings and integrity here, like <code>fence doctor</code>."
            + " This reads every job, so a large store takes time.</p>{}",
        context.form(
            DIAGNOSTICS, DIAGNOSTICS, Html.EMPTY, Html.button("diagnose", "Run diagnostics")));
  }

  ConsoleResponse diagnose() {
    return context.ifTokenValid(DIAGNOSTICS, () -> show(Html.EMPTY, diagnostics()));
  }

  private Html diagnostics() {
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
                <button class="strong">Preview</button></form>
                """,
                context.path("/store"),
                context.token(subject()))
            : Html.EMPTY;
    return Html.of(
        "<section><h2>Jobs of earlier epochs</h2><p>{}.</p>{}</section>",
        Labels.count(suspendedJobs, "job", "jobs"),
        form);
  }

  /** Includes the epoch, so that an old form cannot release the jobs of a later rotation. */
  @Override
  public String subject() {
    return "release " + context.store().epoch().orElseThrow();
  }

  @Override
  public ConsoleResponse preview(ConfirmationPage page) {
    CommandResult dryRun = release(context.operator().dryRun(), context.previewAudit());
    if (dryRun.changed() == 0) {
      return page.unavailable("/store", "No job can be released.", BulkActionPage.refused(dryRun));
    }
    String warning =
        wasRestored()
            ? "Jobs that are safe to repeat can go to the provider at once, and charge or pay customers."
            : "You state that the database lost nothing. If it did, jobs that already ran are sent again, and customers can be charged or paid twice.";
    return page.offer(
        "/store", Plan.dangerous("Release", warning, new JobsPreview(context, dryRun).render()));
  }

  @Override
  public ConsoleResponse execute() {
    CommandResult outcome = release(context.operator(), context.audit());
    return show(
        Html.of(
            "{}{}",
            Layout.messageBox(
                "good", Labels.count(outcome.changed(), "job released", "jobs released")),
            BulkActionPage.refused(outcome)));
  }

  private boolean wasRestored() {
    return !context.field("restored").equals("no");
  }

  private CommandResult release(WorkOperator operator, AuditInfo audit) {
    return wasRestored()
        ? operator.releaseAfterRestore(WorkFilter.all(), audit)
        : operator.releaseAfterRotation(WorkFilter.all(), audit);
  }
}

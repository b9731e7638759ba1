package dev.handofffence.console;

import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.WorkCount;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.store.WorkStore.Finding;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The store itself: what the doctor finds, its epoch, and Work that waits since the last one. */
final class StorePage {

  private static final Duration OLD_TRANSACTION = Duration.ofMinutes(1);
  private static final String RELEASE = "release";

  private final PageContext desk;

  StorePage(PageContext desk) {
    this.desk = desk;
  }

  ConsoleResponse show() {
    return show(Html.NOTHING);
  }

  private ConsoleResponse show(Html notice) {
    List<Finding> findings = desk.store().diagnose(OLD_TRANSACTION);
    long waiting =
        desk.operator().counts().stream()
            .filter(count -> count.code().equals(Optional.of("epoch_changed")))
            .mapToLong(WorkCount::count)
            .sum();
    return desk.page(
        "/store",
        "Store",
        Html.of(
            """
            {}{}<section><h2>What the doctor finds</h2>{}</section>
            <section id="restored"><h2>After a restore from a backup</h2>
            <p>Lock out every worker that was started before. This needs the owner's login:</p>
            <pre>fence epoch rotate --reason "restored the backup"</pre>
            <p>Work that was accepted before then waits until you release it on this page.</p></section>
            <section><h2>Identity</h2><dl><dt>Store</dt><dd>{}</dd><dt>Active epoch</dt><dd>{}</dd></dl></section>
            """,
            notice,
            waiting > 0 ? release(waiting) : Html.NOTHING,
            findings.isEmpty()
                ? Html.of("<p>Nothing is wrong, as far as this login can see.</p>")
                : Html.of(
                    "<ul class=\"findings\">{}</ul>",
                    findings.stream().map(StorePage::finding).toList()),
            desk.store().storeId(),
            desk.store().epoch().map(UUID::toString).orElse("none")));
  }

  private static Html finding(Finding finding) {
    return Html.of("<li>{}<br><code>{}</code></li>\n", finding.message(), finding.fix());
  }

  private Html release(long waiting) {
    Html form =
        desk.mayDecide()
            ? Html.of(
                """
                <form class="decide" method="post" action="{}">{}
                <fieldset><legend>Was the database restored from a backup, or may it have lost commits?</legend>
                <label class="choice"><input type="radio" name="restored" value="yes" required>
                <strong>Yes</strong><span>What may be repeated runs. All other Work waits for evidence, since its
                effect may have happened and be forgotten.</span></label>
                <label class="choice"><input type="radio" name="restored" value="no" required>
                <strong>No</strong><span>Everything goes on where it was.</span></label></fieldset>
                <label>Why<input name="reason" required maxlength="2000"></label>
                <button class="strong">Release</button></form>
                """,
                desk.path("/store"),
                desk.token(RELEASE))
            : Html.NOTHING;
    return Html.of(
        "<section><h2>Work that waits since the last change of the epoch</h2><p>{}.</p>{}</section>",
        Labels.count(waiting, "Work", "Works"),
        form);
  }

  ConsoleResponse release() {
    ConsoleRequest request = desk.request();
    Optional<String> restored = request.parameter("restored");
    if (restored.isEmpty() || !desk.tokens().isOurs(request, RELEASE)) {
      return Messages.of(request, 403, Messages.STALE_FORM);
    }
    CommandResult decided =
        restored.get().equals("no")
            ? desk.operator().releaseAfterRotation(WorkFilter.all(), desk.decision())
            : desk.operator().releaseAfterRestore(WorkFilter.all(), desk.decision());
    return show(
        Html.of(
            "{}{}",
            Layout.notice(
                "good", Labels.count(decided.changed(), "Work released", "Works released")),
            BulkActionPage.refused(decided)));
  }
}

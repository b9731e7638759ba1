package dev.handofffence.console;

import dev.handofffence.store.WorkStore.Diagnosis;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/** Shows failovers, the active epoch, and diagnostics (the checks of {@code fence doctor}). */
final class StorePage {

  static final String DIAGNOSTICS = "/diagnostics";

  /** A transaction that has been open for longer than this is reported as a problem. */
  private static final Duration MAX_TRANSACTION_AGE = Duration.ofMinutes(1);

  private final PageContext context;

  StorePage(PageContext context) {
    this.context = context;
  }

  ConsoleResponse show() {
    return show(diagnosticsForm());
  }

  private ConsoleResponse show(Html diagnostics) {
    return context.page(
        "/store",
        "Store",
        Html.of(
            """
            {}<section><h2>Encryption</h2><p>{}</p></section>
            <section><h2>Diagnostics</h2>{}</section>
            <section id="restored"><h2>After a restore from a backup</h2>
            <p>Before any worker connects, rotate the epoch to lock out old processes. Run this as the schema owner:</p>
            <pre>fence epoch rotate --reason "restored the backup"</pre>
            <p>Without the CLI, call <code>WorkStore.rotateEpoch</code> with the owner's data source.</p>
            <p>The rotation is then listed as a failover on this page.</p></section>
            <section><h2>Identity</h2><dl><dt>Store</dt><dd>{}</dd><dt>Active epoch</dt><dd>{}</dd></dl></section>
            """,
            new FailoverSection(context).render(),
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
    return context.tokens().isValid(context.request(), DIAGNOSTICS)
        ? show(diagnostics()).keptInHistory()
        : ErrorPage.staleForm(context, "/store");
  }

  private Html diagnostics() {
    List<Diagnosis> diagnoses = context.store().diagnose(MAX_TRANSACTION_AGE);
    return Html.of(
        "{}<ul class=\"diagnoses\">{}</ul>",
        diagnoses.stream().anyMatch(Diagnosis::isProblem)
            ? Html.EMPTY
            : Html.of(
                "<p>No problems found by the checks that the console's database role can run.</p>"),
        diagnoses.stream().map(StorePage::diagnosis).toList());
  }

  private static Html diagnosis(Diagnosis diagnosis) {
    return Html.of(
        "<li>{}{}<br><code>{}</code></li>\n",
        diagnosis.isProblem() ? "" : "Note: ",
        diagnosis.message(),
        diagnosis.fix());
  }
}

package dev.handofffence.cli;

import dev.handofffence.Amount;
import dev.handofffence.operator.SettlementFile;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.SettlementResult;
import dev.handofffence.operator.SettlementResult.AmountDifference;
import dev.handofffence.operator.SettlementResult.Job;
import dev.handofffence.operator.SettlementResult.Total;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;

/**
 * Prints the result of a settlement report.
 *
 * @param file the report, which has been read to its end
 */
record SettlementOutput(SettlementResult result, SettlementFile file, boolean isDryRun) {

  /** Prints the counts and the totals. */
  void printSummary(PrintWriter out) {
    out.printf(
        Locale.ROOT,
        "Lines: %,d. %s: %,d. Duplicate: %,d. Without a job: %,d. Missing: %,d. Contradicted: %,d. Ignored: %,d.%n"
            + "Amounts compared: %,d. Different: %,d. Not compared: %,d.%n",
        result.lines(),
        isDryRun ? "Would resolve" : "Resolved",
        result.resolved(),
        result.duplicates().size(),
        result.withoutJob().size(),
        result.missing().size(),
        result.contradicted().size(),
        file.ignored(),
        result.compared(),
        result.amountDifferences().size(),
        result.uncompared());
    if (!result.keyNotRead().isEmpty()) {
      out.printf(
          Locale.ROOT,
          "Key not read: %,d. These jobs may have paid: their key is cut, split, in an ignored row, or in a column that is not mapped as provider_key.%n",
          result.keyNotRead().size());
    }
    if (result.lines() == 0 && file.ignored() > 0) {
      out.println(
          "Every row was ignored. If the report has payments of your jobs, check that it shows their whole keys, and that you have mapped that column.");
    }
    totals().print(out, false);
    ignoredTotals().print(out, false);
  }

  void print(PrintWriter out) {
    printSummary(out);
    discrepancies().print(out, false);
  }

  Rows json() {
    return Rows.one()
        .with("lines", result.lines())
        .with("ignored", file.ignored())
        .with("ignoredTotals", ignoredTotals())
        .with("resolved", result.resolved())
        .with("compared", result.compared())
        .with("uncompared", result.uncompared())
        .with("dryRun", isDryRun)
        .with("totals", totals())
        .with("discrepancies", discrepancies());
  }

  private Rows totals() {
    Rows totals = new Rows();
    for (Total total : result.totals()) {
      totals
          .row()
          .with("currency", total.applied().currency())
          .with("applied", number(total.applied()))
          .with("pending", number(total.pending()))
          .with("reversed", number(total.reversed()))
          .with("unmatched", number(total.withoutJob()))
          .with("unmatchedOpposite", number(total.oppositeWithoutJob()))
          .with("fees", number(total.fees()))
          .with("missing", number(total.missing()));
    }
    return totals;
  }

  private Rows ignoredTotals() {
    Rows rows = new Rows();
    file.ignoredTotals().forEach(sum -> addIgnored(rows, "like payments", sum));
    file.ignoredOppositeTotals().forEach(sum -> addIgnored(rows, "opposite", sum));
    return rows;
  }

  private static void addIgnored(Rows rows, String direction, Amount sum) {
    rows.row()
        .with("ignored", direction)
        .with("currency", sum.currency())
        .with("total", number(sum));
  }

  /** A string, because many readers of JSON would round a number. */
  private static String number(Amount amount) {
    return amount.value().toPlainString();
  }

  private Rows discrepancies() {
    Rows rows = new Rows();
    add(rows, "DUPLICATE", result.duplicates());
    for (SettlementLine line : result.withoutJob()) {
      rows.row().with("discrepancy", "WITHOUT_JOB").with("references", line.reference());
      line.amount().ifPresent(amount -> rows.with("reported", amount));
    }
    add(rows, "MISSING", result.missing());
    add(rows, "CONTRADICTED", result.contradicted());
    add(rows, "KEY_NOT_READ", result.keyNotRead());
    for (AmountDifference each : result.amountDifferences()) {
      rows.row()
          .with("discrepancy", "AMOUNT_DIFFERS")
          .with("references", each.reference())
          .with("reported", each.reported())
          .with("expected", each.expected());
      name(rows, each.job());
    }
    return rows;
  }

  private static void add(Rows rows, String discrepancy, List<Job> jobs) {
    for (Job job : jobs) {
      rows.row()
          .with("discrepancy", discrepancy)
          .with("references", String.join(" ", job.references()));
      job.amount().ifPresent(amount -> rows.with("expected", amount));
      name(rows, job);
    }
  }

  private static void name(Rows rows, Job job) {
    rows.with("key", job.key())
        .with("scope", job.scope())
        .with("contract", job.contract())
        .with("id", job.workId());
  }
}

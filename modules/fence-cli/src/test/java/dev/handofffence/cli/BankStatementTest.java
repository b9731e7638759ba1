package dev.handofffence.cli;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Amount;
import dev.handofffence.Evidence;
import dev.handofffence.LookupDelay;
import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.worker.Worker;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Applies statements in the layouts of banks, with mappings that the guide teaches. A job is given
 * as its amount and the bank's answer. In a statement, {K1} is the provider key of the first job,
 * and {B1} the same without hyphens. {B1:0-20} is a part of it.
 */
class BankStatementTest {

  private static final WorkContract<String, String> PAYOUT =
      WorkContract.of("payout", String.class, String.class, ProviderSafety.RECONCILE_BEFORE_RETRY)
          .amount(job -> Amount.of(new BigDecimal(job.split(" ", -1)[0]), job.split(" ", -1)[1]));
  private static final Pattern KEY = Pattern.compile("\\{([KB])(\\d)(?::(\\d+)-(\\d+))?}");
  private static final String DEBITS = " --decimal-mark . --payment-sign - ";

  @AutoClose private final Shell shell = Shell.initialized();
  private final WorkQueue queue = WorkQueue.of(DSL.using(shell.dataSource(), SQLDialect.POSTGRES));
  @TempDir Path folder;
  private int jobs;

  @Test
  void plainStatement() throws IOException {
    send("1250.00 EUR accepted", "19.99 EUR lost", "80.50 EUR accepted", "7.05 EUR B-4");
    assertAgrees(
        """
        Booking,Date,Name,End-to-end ID,Amount,Currency,Status
        B-1,2027-01-05,First seller,{B1},-1250.00,EUR,Booked
        B-2,2027-01-05,Second seller,{B2},-19.99,EUR,Booked
        B-3,2027-01-15,Third seller,{B3},-80.50,EUR,Pending
        B-4,2027-01-15,Fourth seller,{B4},-7.05,EUR,Booked
        """,
        "--column reference=Booking --column provider_key='End-to-end ID' --status Booked=applied"
            + DEBITS,
        "YES YES UNKNOWN YES");
  }

  @Test
  void keyInText_alsoBesideAnotherUuid() throws IOException {
    send("250 EUR accepted", "80 EUR lost", "19.99 EUR accepted", "5 EUR B-4");
    assertAgrees(
        """
        Booking;Text;Amount;Status
        B-1;EREF+{B1} SVWZ+Payout January;-250.00;Booked
        B-2;Seller 2 End-to-End-Ref.: {B2};-80.00;Booked
        B-3;Order 11111111-2222-4333-8444-555555555555{K3}, two items;-19.99;Booked
        B-4;Order 11111111-2222-4333-8444-555555555555;-5.00;Booked
        """,
        "--column reference=Booking --column provider_key=Text --status Booked=applied --currency EUR"
            + DEBITS,
        "YES YES YES YES");
  }

  @Test
  void statementWithoutIds_makesNoFalseDuplicate_butShowsARealOne() throws IOException {
    send("250 EUR T-1", "80 EUR lost", "5 EUR pending");
    String mapping =
        "--column provider_key=Reference --column reference= --all-applied --currency EUR" + DEBITS;
    String csv =
        """
        Date,Reference,Amount
        2027-01-05,Payout {B1},-250.00
        2027-01-05,11111111-2222-4333-8444-555555555555 {B2},-80.00
        2027-01-05,{B3},-5.00
        2027-01-05,Office rent,-900.00
        2027-01-05,A customer,70.00
        """;

    assertThat(assertAgrees(csv, mapping, "YES YES YES"))
        .containsPattern("like payments +EUR +900.00")
        .containsPattern("opposite +EUR +70.00");
    assertAgrees(csv, mapping, "YES YES YES");
    assertThat(apply(csv + "2027-01-06,{B1},-250.00\n", mapping).out()).contains("Duplicate: 1.");
  }

  @Test
  void emptyReference() throws IOException {
    send("250 EUR accepted", "80 EUR accepted");
    assertAgrees(
        """
        Date;Kind;Text;End-to-end ID;Amount;Info
        05.01.27;TRANSFER;Payout January;{B1};-250,00;Booked
        05.01.27;TRANSFER;Office rent;;-900,00;Booked
        05.01.27;FEE;Account fee;;-9,90;Booked
        06.01.27;TRANSFER;Payout January;{B2};-80,00;Not yet booked
        """,
        """
        --column reference="End-to-end ID" --column provider_key="End-to-end ID" --column status=Info
        --status Booked=applied --status "Not yet booked=pending"
        --currency EUR --decimal-mark , --payment-sign -
        """,
        "YES UNKNOWN");
  }

  @Test
  void apostrophe_codeColumn_andFooter() throws IOException {
    send("82 PLN 0000123400005678");
    assertAgrees(
        """
        Title;Amount;Currency;Reference;Code
        {B1};-82,00;PLN;'0000123400005678;bg
        Closing balance;1200,00;;;
        """,
        "--column provider_key=Title --all-applied --decimal-mark , --payment-sign -",
        "YES");
  }

  @Test
  void convertedPayments() throws IOException {
    send("250 EUR accepted", "100 USD accepted", "50 USD 3", "9 EUR accepted");
    String out =
        assertAgrees(
            """
            Number,Key,Amount,Currency,Original amount,Original currency
            1,{B1},-250.00,EUR,,
            2,{B2},-91.20,EUR,100.00,USD
            2,,-0.80,EUR,,
            3,{B3},-45.60,EUR,50.00,USD
            4,{B4},-9.00,EUR,9.87,USD
            """,
            "--column reference=Number --column provider_key=Key --all-applied --column original_amount=5 --column original_currency=6"
                + DEBITS,
            "YES YES YES YES");
    assertThat(out).containsPattern("EUR +396.60").doesNotContain("USD");
  }

  @Test
  void feeUnderThePaymentsId() throws IOException {
    send("250 EUR T-1001", "80 EUR accepted");
    String out =
        assertAgrees(
            """
            Transfer ID,Time,Amount,Currency,Text,Payment reference,Type
            T-1001,2027-01-05 10:00:01,-250.00,EUR,Payout to seller 1,{B1},DEBIT
            T-1001,2027-01-05 10:00:02,-1.40,EUR,Charges for T-1001,,DEBIT
            T-1002,2027-01-05 10:00:03,-80.00,EUR,Payout to seller 2,{B2},DEBIT
            T-1002,2027-01-05 10:00:04,-0.90,EUR,Charges for T-1002,,DEBIT
            """,
            "--column reference='Transfer ID' --column provider_key='Payment reference' --all-applied"
                + DEBITS,
            "YES YES");
    assertThat(out).contains(" 2.30");
  }

  @Test
  void typeAndStatus() throws IOException {
    send("90 AUD X3", "40 USD accepted", "55 USD accepted");
    String csv =
        """
        Type,Status,Currency,Gross,Transaction ID,Invoice Number
        Conversion,Completed,USD,-65.10,X1,{K1}
        Conversion,Completed,AUD,90.00,X2,{K1}
        Payment,Completed,AUD,-90.00,X3,{K1}
        Payment,Denied,USD,-40.00,X4,{K2}
        Payment,Pending,USD,-55.00,X5,{K3}
        """;
    String columns =
        "--column reference=5 --column provider_key='Invoice Number' --column amount=Gross"
            + DEBITS;

    assertThat(apply(csv, columns + "--column status=Type --status Payment=applied").err())
        .contains("--ignore", "2 \"Status\": \"Completed\", \"Denied\", \"Pending\"");
    assertAgrees(
        csv,
        columns + "--status Completed=applied --status Denied=rejected --ignore Type=Conversion",
        "YES UNKNOWN UNKNOWN");
  }

  @Test
  void keyThatRunsOverTwoCells_isReported_untilBothAreMapped() throws IOException {
    send("250 EUR lost", "80 EUR lost");
    String csv =
        """
        Day;Amount;Text.0;Text.1
        05.01.27;-250.00;Payout January {B1:0-20};{B1:20-32} thanks
        05.01.27;-900.00;Office rent;
        """;
    String mapping = "--column provider_key=Text.0 --all-applied --currency EUR" + DEBITS;

    assertKeyNotRead(apply(csv, mapping));
    String both = mapping + "--column provider_key=Text.1";
    assertThat(apply(csv.replace("-250.00", ""), both).err())
        .contains("has no amount")
        .doesNotContain("--ignore");
    assertAgrees(csv, both, "YES UNKNOWN");
  }

  @ParameterizedTest
  @ValueSource(strings = {"x,{K1:0-35}\n", "x,Payout {B1:0-12}", "{B1},Payout\n", "{B1:9-25},\n"})
  void keyThatIsCutOrInAnotherColumn_isReported(String cells) throws IOException {
    send("250 EUR lost", "80 EUR lost");

    assertKeyNotRead(
        apply(
            "Amount,Info,Text\n-250.00," + cells,
            "--column provider_key=Text --all-applied --currency EUR" + DEBITS));
  }

  private void assertKeyNotRead(Shell.Result result) {
    assertThat(result.exit()).as("%s", result).isEqualTo(ExitCode.PROBLEMS_FOUND);
    assertThat(result.out()).containsPattern("KEY_NOT_READ .*job1").doesNotContain("job2");
    assertThat(effects()).isEqualTo("UNKNOWN UNKNOWN");
  }

  @Test
  void keyInAnIgnoredRow_isReported_unlessItIsPendingWithoutAnId() throws IOException {
    send("250 EUR lost", "80 EUR lost");
    String csv = "Reference,Status,Text\n,pending,Payout {B1}\n";
    String mapping = "--column provider_key=Text ";

    assertKeyNotRead(apply(csv, mapping + "--ignore Status=pending"));
    assertThat(assertAgrees(csv, mapping, "UNKNOWN UNKNOWN")).contains("Every row was ignored");
    assertThat(apply(csv.replace(",pending", "1E+15,pending"), mapping).err())
        .contains("rounded")
        .doesNotContain("--ignore");
  }

  @Test
  void keyOnAContinuationRow() throws IOException {
    send("250 SGD lost", "80 SGD lost");
    String csv =
        """
        Date,Description,Withdrawals,Deposits
        05/01/2027,TRANSFER,250.00,
        ,First seller {B1:0-9}
        ,{B1:9-32}
        05/01/2027,RENT,900.00,
        ,January\
        """;
    String key = "--column provider_key=Description --all-applied ";
    String mapping =
        key
            + "--column amount=Withdrawals --column opposite_amount=Deposits --decimal-mark . --currency SGD";
    String credit = "Date,Description,Withdrawals,Deposits\n05/01/2027,RETURN,,80.00\n,{B2},,\n";

    for (String each : List.of(mapping, key + "--trust-statuses")) {
      assertThat(apply(credit, each).err())
          .contains("--continuation-rows")
          .doesNotContain("--ignore", "--trust-statuses");
    }
    assertThat(assertAgrees(csv, mapping + " --continuation-rows", "YES UNKNOWN"))
        .contains("Ignored: 1.");
    assertThat(apply(credit, mapping + " --continuation-rows").out()).contains("Contradicted: 1.");
    assertThat(effects()).isEqualTo("YES UNKNOWN");
  }

  @Test
  void quotesWithinAQuotedCell() throws IOException {
    send("250 EUR lost");
    String csv =
        """
        "Payee","Text","Amount","Currency"
        "Cafe "Corner"","Card at Cafe "Corner" Vilnius","-12.20","EUR"
        "Seller, first","{B1}","-250.00","EUR"
        """;
    String mapping = "--column provider_key=Text --all-applied" + DEBITS;
    String lenient = mapping + "--unescaped-quotes";

    assertThat(apply(csv, mapping).err()).contains("--unescaped-quotes");
    assertThat(apply(csv + "\"Seller\",\"7d0f", lenient).err()).contains("incomplete");
    assertThat(apply(csv.replace("Corner\" V", "Corner V") + "\"\n", lenient).err())
        .contains("Line 2", "not closed");
    assertAgrees(csv, lenient, "YES");
  }

  @Test
  void rowsWiderThanTheHeader_areReadByNumbers() throws IOException {
    send("250 EUR lost");
    String csv = "Date,Text,Amount\n05.01.27,{B1},-250.00,750.00\n06.01.27,Rent,-9.00,741.00\n";
    String mapping = " --all-applied --currency EUR" + DEBITS;

    assertThat(apply(csv, "--column provider_key=Text" + mapping).err())
        .contains("by its number")
        .doesNotContain("--ignore");
    assertAgrees(csv, "--column provider_key=2 --column amount=3" + mapping, "YES");
  }

  @Test
  void fileThatEndsInAShortenedAmount_isRefused() throws IOException {
    send("5 EUR lost", "43.10 EUR lost");
    String csv = "Text;Amount\n{B1};-5.00\n{B2};-43.10";
    String mapping = "--column provider_key=Text --all-applied --currency EUR" + DEBITS;

    for (int cut : List.of(1, 3, 4)) {
      assertThat(apply(csv.substring(0, csv.length() - cut), mapping).err())
          .contains("Line 3", "incomplete");
    }
    assertAgrees(csv, mapping, "YES YES");
    assertAgrees(csv.replace("43.10", "43.1\n"), mapping, "YES YES");
  }

  /** Follows the guide's steps for a return. */
  @ParameterizedTest
  @ValueSource(strings = {"lost", "accepted", "T-1"})
  void returnedPayment_isRecordedAndAcknowledged(String answer) throws IOException {
    send("250 EUR " + answer);
    String csv = "Text,Amount\n{B1},-250.00\nReturn {B1},250.00\n";
    String mapping = "--column provider_key=Text --all-applied --currency EUR" + DEBITS;
    assertThat(apply(csv, mapping).exit()).isEqualTo(ExitCode.PROBLEMS_FOUND);
    assertThat(shell.fence("conflicts", "list").out()).containsPattern("CAME_BACK +EUR 250.00");
    String reference = queue.find(PAYOUT, "job1").orElseThrow().reference().orElseThrow();
    assertThat(shell.fence("work", "show", "job1").out()).contains(reference);

    succeeds("work correct job1 --reversed AC04 --reference " + reference);
    assertThat(effects()).isEqualTo(answer.equals("lost") ? "UNKNOWN" : "NO");
    if (answer.equals("lost")) {
      succeeds("work resolve job1 --rejected AC04");
    }
    String conflict = shell.fence("conflicts", "list").out().lines().toList().getLast();
    succeeds("conflicts acknowledge " + conflict.substring(conflict.lastIndexOf(' ') + 1));
    apply(csv, mapping);

    assertThat(effects()).isEqualTo("NO");
    assertThat(shell.fence("conflicts", "list").out()).isEmpty();
  }

  private void succeeds(String command) {
    Shell.Result result = shell.fence((command + " --reason returned --yes").split(" "));
    assertThat(result.exit()).as("%s", result).isZero();
  }

  @Test
  void rowWithTheKeysOfTwoJobs_isRefused() throws IOException {
    send("1 EUR lost", "1 EUR lost");

    assertThat(apply("provider_key\n{B1} and {B2}\n", "").err())
        .contains("several jobs", "--ignore");
    assertThat(effects()).isEqualTo("UNKNOWN UNKNOWN");
  }

  @Test
  void conflicts_showTheirAmounts_andABulkAcknowledgmentItsLargest() throws IOException {
    send("19.99 EUR T-1");
    String fees = IntStream.range(0, 600).mapToObj(n -> "F" + n + ",-0.10\n").collect(joining());
    apply(
        "reference,amount\nT-1,-19.49\nBIG,-1.00\nBIG,-4999.00\n" + fees,
        "--currency EUR" + DEBITS);

    assertThat(shell.fence("conflicts", "list", "--reference", "T-1").out())
        .containsPattern("AMOUNT_DIFFERS .* EUR -19.49 +EUR 19.99")
        .doesNotContain("BIG", "CAME_BACK");
    assertThat(shell.fence("conflicts", "list", "--reference", "BIG").out())
        .contains("EUR -5000.00")
        .hasLineCount(2);

    Shell.Result closed =
        shell.fence(
            "conflicts acknowledge --kind FOREIGN_OPERATION --reason fees --yes".split(" "));
    assertThat(closed.err()).containsPattern("EUR 5060.00 +EUR -5000.00 +BIG");
    assertThat(closed.out()).contains("601 changed");
    assertThat(shell.fence("conflicts", "list").out()).hasLineCount(2);
  }

  private void send(String... payloads) {
    List.of(payloads).forEach(each -> queue.enqueueAndCommit(PAYOUT.request("job" + ++jobs, each)));
    Worker.builder(queue)
        .register(
            WorkDefinition.of(PAYOUT)
                .alwaysAuthorized()
                .send(job ->
                    switch (job.payload().split(" ", -1)[2]) {
                      case "accepted" -> Outcome.accepted(Duration.ofDays(5));
                      case "pending" -> Outcome.pending("P-1", Duration.ofDays(5));
                      case "lost" -> WorkExit.ambiguous("timeout");
                      case String reference -> Outcome.applied("receipt", reference);
                    })
                .reconcile(LookupDelay.atMost(Duration.ofDays(4)), (_, _) -> Evidence.notFound()))
        .runOnce(jobs, Duration.ofMinutes(5));
  }

  /** Returns the command's output. */
  private String assertAgrees(String csv, String mapping, String effects) throws IOException {
    Shell.Result result = apply(csv, mapping);
    assertThat(result.exit()).as("%s", result).isZero();
    assertThat(effects()).isEqualTo(effects);
    assertThat(shell.fence("conflicts", "list").out()).isEmpty();
    return result.out();
  }

  private String effects() {
    return String.join(
        " ",
        IntStream.rangeClosed(1, jobs)
            .mapToObj(n -> queue.find(PAYOUT, "job" + n).orElseThrow().effect().name())
            .toList());
  }

  private String key(MatchResult mark) {
    String key = queue.find(PAYOUT, "job" + mark.group(2)).orElseThrow().providerKey().toString();
    String text = mark.group(1).equals("B") ? key.replace("-", "") : key;
    return mark.group(3) == null
        ? text
        : text.substring(Integer.parseInt(mark.group(3)), Integer.parseInt(mark.group(4)));
  }

  private Shell.Result apply(String csv, String mapping) throws IOException {
    String text = KEY.matcher(csv).replaceAll(this::key);
    return shell.fence(
        "settlement",
        "apply",
        Files.writeString(folder.resolve("statement.csv"), text).toString(),
        "--mapping=" + Files.writeString(folder.resolve("bank.args"), mapping),
        "--contract=payout",
        "--from=2020-01-01T00:00:00Z",
        "--to=9999-01-01T00:00:00Z",
        "--reason=daily",
        "--yes");
  }
}

package dev.handofffence.operator;

import static dev.handofffence.operator.SettlementFormat.Column.AMOUNT;
import static dev.handofffence.operator.SettlementFormat.Column.CURRENCY;
import static dev.handofffence.operator.SettlementFormat.Column.DIRECTION;
import static dev.handofffence.operator.SettlementFormat.Column.LINE_ID;
import static dev.handofffence.operator.SettlementFormat.Column.OPPOSITE_AMOUNT;
import static dev.handofffence.operator.SettlementFormat.Column.PROVIDER_KEY;
import static dev.handofffence.operator.SettlementFormat.Column.REFERENCE;
import static dev.handofffence.operator.SettlementFormat.Column.STATUS;
import static dev.handofffence.operator.SettlementLine.applied;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.handofffence.Amount;
import dev.handofffence.operator.SettlementFormat.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.Charset;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests files as providers and spreadsheets write them: each is read, or told what to change. */
class SettlementFormatTest {

  private static final SettlementFormat CSV = SettlementFormat.csv();
  private static final UUID KEY = UUID.fromString("7d0f5c1e-93b2-4a68-b1d4-52e8a06c3f97");
  private static final Charset WINDOWS = Charset.forName("windows-1252");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "reference,provider_key,status\nch_1,KEY,applied\nch_2,,pending",
        "sep=;\r\nreference;provider_key;status\r\nch_1;KEY;applied\r\nch_2;;pending\r\n",
        "\"Reference\"\t\"Provider Key\"\t\"STATUS\"\n\"ch_1\"\t\"KEY\"\tApplied\nch_2\t\t\"PENDING\"\n",
        "reference|status|PROVIDER-KEY|\rch_1|applied|KEY|\rch_2|pending|NOTPROVIDED|\r",
        "reference,provider_key,status\nch_1,KEY,applied,\nch_2,,pending,\n",
        "\"Report\";\"May\"\nReference:,17\n\nfee,status,reference,provider_key\n1,applied,ch_1,KEY\n,,,\n2,pending,ch_2,",
        "provider_key, status, reference\n\"KEY\", \"applied\", \"ch_1\"\n, pending, ch_2\u00A0\n",
        "reference,provider_key,status\nch_1,'KEY,applied\nreference,provider_key,status\nch_2,,pending"
      })
  void layout_makesNoDifference(String text) throws IOException {
    assertThat(read(CSV, text.replaceAll("(?<![-_])KEY", KEY.toString()), UTF_8))
        .containsExactly(applied("ch_1").providerKey(KEY), SettlementLine.pending("ch_2"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
  void byteOrderMark_namesTheEncoding(Charset encoding) throws IOException {
    assertThat(read(CSV, "\uFEFFTitle\nreference\ncafé;1\n1E15\n", encoding))
        .containsExactly(applied("café;1"), applied("1E15"));
  }

  @Test
  void export_isReadByItsMapping() throws IOException {
    SettlementFormat format =
        CSV.column(REFERENCE, "Vorgang")
            .column(PROVIDER_KEY, "Ihre Nr.")
            .column(STATUS, "Art")
            .column(LINE_ID, "Posten")
            .column(AMOUNT, "Soll")
            .column(OPPOSITE_AMOUNT, "Haben")
            .column(CURRENCY, "Währung")
            .status("ausgeführt", Status.APPLIED)
            .status("Retoure", Status.REVERSED)
            .status("Gebühr", Status.IGNORE)
            .status("", Status.IGNORE)
            .decimalMark(',')
            .paymentSign('-');
    String text =
        """
        Kontoauszug für Mai
        Posten;Vorgang;Ihre Nr.;Empfänger;Art;Soll;Haben;Währung
        1;V1;%s;"Söhne; Töchter";Ausgeführt;-1.250,00;0,00;EUR
        2;;;;Gebühr;-4,10;;EUR
        3;V2;;;RETOURE;;1500;jpy
        Saldo;12,00
        """
            .formatted(KEY.toString().replace("-", ""));

    SettlementFile file =
        format.encoding(WINDOWS).read(new ByteArrayInputStream(text.getBytes(WINDOWS)));

    assertThat(file.lines().toList())
        .containsExactly(
            applied("V1").providerKey(KEY).lineId("1").amount(Amount.ofMinorUnits(-125_000, "EUR")),
            SettlementLine.reversed("RETOURE", "V2")
                .lineId("3")
                .amount(Amount.ofMinorUnits(1500, "JPY")),
            SettlementLine.ignored("12,00"));
    assertThat(file.ignored()).isEqualTo(2);
    assertThatThrownBy(file::lines).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> read(format, text, WINDOWS))
        .hasMessageContainingAll("\"Währung\"", "--encoding");
  }

  @Test
  void unusedColumn_needsNoEncoding_butAStatusOrTheStatement() throws IOException {
    String text = "reference,name,State\nch_1,Müller,failed\n";

    assertThatThrownBy(() -> read(CSV, text, WINDOWS))
        .hasMessageContainingAll("no status", "--all-applied");
    assertThat(read(CSV.allApplied(), text, WINDOWS)).containsExactly(applied("ch_1"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          . | 1,234,567.8  | 1234567.80
          . | 12,34,567    | 1234567
          . | 1'234.50-    | -1234.50
          . | (€19.99)     | -19.99
          . | eur .5       | 0.50
          . | 1.250        | 1.25
          , | 1.250        | 1250
          , | +1 250,05 €  | 1250.05
          , | −0,001       | -0.001
          m | -1999        | -19.99
          . | 19.99 DR     | -19.99
          . | 19.99 EUR Dr.| -19.99
          . | Cr 19.99     | 19.99
          . | -19.99 CR    |
          . | 19,99        |
          , | 19.99        |
          , | 0.250        |
          . | $19.99       |
          . | 19.99 USD    |
          . | 1.9E+3       | 1900
          . | 1E+99        |
          . | --5          |
          . | -            |
          m | 1.999        |
          """)
  void amount_hasTheDeclaredNotation(char mark, String cell, BigDecimal value) throws IOException {
    char positive = cell.startsWith("Cr") ? 'C' : '+';
    SettlementFormat format =
        (mark == 'm' ? CSV.minorUnits() : CSV.decimalMark(mark))
            .currency("EUR")
            .paymentSign(value != null && value.signum() < 0 ? '-' : positive);
    String text = "reference;amount;status\nch_1;" + cell + ";applied\nch_2;;pending\n";

    if (value == null) {
      assertThatThrownBy(() -> read(format, text, UTF_8))
          .hasMessageContainingAll("Line 2", "amount must be");
    } else {
      assertThat(read(format, text, UTF_8))
          .containsExactly(
              applied("ch_1").amount(Amount.of(value, "EUR")), SettlementLine.pending("ch_2"));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "-, applied;-5;, applied",
    "-, applied;+5;, opposite",
    "-, applied;5;, opposite",
    "-, pending;5;, opposite",
    "+, applied;5;, applied",
    "+, applied;(5);, opposite",
    "-, applied;5 DR;, applied",
    "-, applied;5 CR;, opposite",
    "+, applied;5 DR;, opposite",
    "C, applied;5 CR;, applied",
    "C, applied;5 DR;, opposite",
    "C, applied;-5;, opposite",
    "C, applied;5;, opposite",
    "C, applied;0 CR;, opposite",
    ", applied;5;0, applied",
    ", applied;5E+1;, applied",
    ", applied;;5, opposite",
    ", applied;0;5, opposite",
    ", applied;0;, opposite",
    ", reversed;-5;, reversed",
    ", reversed;;5, reversed"
  })
  void onlyTheDirectionOfPayments_isAPayment(Character sign, String row, String status)
      throws IOException {
    SettlementFormat format = CSV.decimalMark('.').currency("EUR").column(OPPOSITE_AMOUNT, "in");
    String text = "reference;status;amount;in\nch_1;" + row;

    assertThat(read(sign == null ? format : format.paymentSign(sign), text, UTF_8))
        .singleElement()
        .asString()
        .contains(status);
  }

  @ParameterizedTest
  @CsvSource({
    ", 5 DR, 5 DR, Line 2, --payment-sign",
    ", 5 CR, 5 CR, Line 2, --payment-sign",
    "+, 5 CR, 5 CR, Line 2, --payment-sign C",
    "+, 5, 5 CR, Line 3, --payment-sign C",
    "-, 5, 5 CR, Line 3, some amounts are marked CR",
    "C, 5, 5 CR, Line 3, some amounts are marked CR",
    "C, 5cr., 5, Line 3, some amounts are marked CR"
  })
  void markThatLeavesTheDirectionOpen_isRefused(
      Character sign, String first, String second, String line, String cause) {
    SettlementFormat format = CSV.decimalMark('.').currency("EUR").allApplied();
    String text = "reference;amount\nch_1;%s\nch_2;%s".formatted(first, second);

    assertThatThrownBy(() -> read(sign == null ? format : format.paymentSign(sign), text, UTF_8))
        .hasMessageContainingAll(line, cause);
  }

  @ParameterizedTest
  @CsvSource({"CRC, 5 CRC", "SCR, 5 SCR", "IDR, IDR 5", "XDR, 5XDR"})
  void currencyCode_isNoMark(String currency, String cell) throws IOException {
    SettlementFormat format = CSV.decimalMark('.').currency(currency).allApplied();

    assertThat(read(format, "reference;amount\nch_1;" + cell, UTF_8))
        .containsExactly(applied("ch_1").amount(Amount.of(new BigDecimal(5), currency)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          signs in the column "Sum"   | Sum          | applied;-1.250,00 | applied;10,00
          signs in the column "Sum"   | Sum          | pending;1999      | applied;(1999)
          signs in the column "Sum"   | Sum          | applied;+5.00 EUR |
          "S/H" marks it as a credit  | S/H          | applied;S         | applied;H
          "Type" marks it as a credit | Type         | applied;Credit    |
          in the column "Credit"      | Debit;Credit | applied;;5,00     |
          "Sum" may show that only    | Sum          | applied;-9,00     | reversed;1,00
          "Amount" may show that only | Amount       | reversed;100      |
          "Value" may show that only  | Value        | reversed;4        |
          "X" may show that only      | X            | reversed;4,00 kr  |
          "X" may show that only      | X            | reversed;4.0000   |
          "X" may show that only      | X            | reversed;4.000    |
          """)
  void unmappedColumnThatChangesAMeaning_isRefused(
      String message, String names, String first, String second) throws IOException {
    String text =
        "reference;status;" + names + "\na;" + first + (second == null ? "" : "\nb;" + second);

    assertThatThrownBy(() -> read(CSV, text, UTF_8)).hasMessageContainingAll("DUR100", message);
    assertThat(read(CSV.trustStatuses(), text, UTF_8)).isNotEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --payment-direction | Direction       | IN
          --payment-direction | direction       | Eingehend
          --payment-direction | X               | Dr. / Cr.
          --payment-direction | X               | OUT / IN
          --payment-direction | X               | D / C / ?
          --payment-direction | X               | D / RD
          --payment-direction | X               | CHECK / ACH / CREDIT
          --payment-direction | Payment type    | DR / CR
          --payment-sign      | X               | 10.00 / 10.00 CR
          --payment-sign      | X               | 10.00 EUR Dr. / 10.00 EUR
          --payment-sign      | X               | 10,00H
          --payment-sign      | X               | -10,00 kr / 10,00 kr
          --payment-sign      | X               | -R$ 10,00 / R$ 10,00
          --payment-sign      | X               | -10.0000 / 10.0000
          --payment-sign      | X               | -1,00,000.00 / 10.00
          --payment-sign      | X               | -.50 / 10.00
          --payment-sign      | X               | –1500 / 1500
          --payment-sign      | X               | none / -10.00 / 10.00
          opposite_amount     | Debit EUR;Credit EUR         | 5.00; / ;5.00
          opposite_amount     | Debit (GC);Credit (GC)       | 5.00; / ;5.00
          opposite_amount     | Amount (out);Amount (in)     | 5.00; / ;5.00
          opposite_amount     | Withdrawal Amt.;Deposit Amt. | 5.00; / ;5.00
          opposite_amount     | Belastung;Gutschrift in CHF  | 5.00; / ;5.00
          opposite_amount     | amount;opposite_amount       | 5.00; / ;5.00
          """)
  void creditInAnyNotation_isNoPayment(String option, String names, String cells)
      throws IOException {
    String text = appliedLines(names, cells);

    assertThatThrownBy(() -> read(CSV, text, UTF_8)).hasMessageContainingAll("DUR100", option);
    assertThat(read(CSV.trustStatuses(), text, UTF_8)).hasSameSizeAs(cells.split(" / ", -1));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Payment type                   | debit / credit
          UTC offset;Time zone           | -5;+01.00 / 1;-0500
          Country;Billing state          | IN;IN / IN;IN
          Customer;Seat                  | C1001;12C / C-1002;12D
          Address                        | 12 Oak Dr / 3 Elm St
          Note                           | -5 / 7 / rent / gift / thanks
          Sum                            | -10,00 kr / none / -.50 / 0,00
          Debit account;Credit account   | 1001;2002
          Gross Debit (GC);Gross Credit (GC) | ;19.99
          """)
  void columnThatOnlyResemblesADirection_isSkipped(String names, String cells) throws IOException {
    assertThat(read(CSV, appliedLines(names, cells), UTF_8)).hasSameSizeAs(cells.split(" / ", -1));
  }

  private static String appliedLines(String names, String cells) {
    return "reference;status;" + names + ("\n" + cells).replaceAll("\n| / ", "\na;applied;");
  }

  @Test
  void columnNamedDirection_isReadOrRefused() throws IOException {
    SettlementFormat format = CSV.decimalMark('.').status("Booked", Status.APPLIED);
    String text = "reference,status,direction,amount,currency\nCR-1,Booked,IN,10.00,EUR";
    SettlementLine credit =
        SettlementLine.opposite("CR-1").amount(Amount.ofMinorUnits(1000, "EUR"));

    assertThatThrownBy(() -> read(format, text, UTF_8))
        .hasMessageContainingAll("Line 2", "--payment-direction");
    assertThat(read(format.paymentDirection("OUT"), text, UTF_8)).containsExactly(credit);
    assertThat(read(format.paymentSign('-'), text, UTF_8)).containsExactly(credit);
  }

  @Test
  void unmappedColumnsOfAnOrdinaryFile_raiseNoSuspicion() throws IOException {
    String text =
        """
        reference;status;Date;Initial;Phone;Card type;Sum;Balance;D/C;Debit;Credit;Batch
        a;applied;04.01.27;C;+4930123;credit;-19,99;5,00;D;19,99;0,00;7
        b;pending;2027-01-04;M;030123;debit;-1.250,00;-1.245,00;D;1.250,00;;7
        c;rejected;04.01.27;H;;credit;3,00;;C;;3,00;7
        d;reversed;04.01.27;H;;credit;;1,00;C;;;7
        """;

    assertThat(read(CSV, text, UTF_8)).hasSize(4);
  }

  @Test
  void unsignedAmounts_takeTheirDirectionFromAColumn() throws IOException {
    SettlementFormat amounts = CSV.decimalMark(',').currency("EUR").allApplied();
    SettlementFormat format = amounts.column(DIRECTION, "S/H").paymentDirection("s");
    String text = "reference;amount;S/H\na;5,00;S\na;5,00;H\n";
    Amount five = Amount.ofMinorUnits(500, "EUR");

    assertThatThrownBy(() -> read(amounts, text, UTF_8))
        .hasMessageContainingAll("Line 3", "--payment-direction");
    assertThat(read(format, text, UTF_8))
        .containsExactly(applied("a").amount(five), SettlementLine.opposite("a").amount(five));
    assertThatThrownBy(() -> read(format, text + "b;1,00;", UTF_8))
        .hasMessageContaining("direction is empty");
  }

  @Test
  void ignoredRow_keepsItsReference_andIsNeverRefused() throws IOException {
    SettlementFormat format = CSV.status("Fee", Status.IGNORE);

    assertThat(read(format, "reference,status\nf1,Fee,,\n,Fee\n\"f\n2\",Fee", UTF_8))
        .containsExactly(SettlementLine.ignored("f1"));
  }

  static Stream<Arguments> refusedFiles() {
    SettlementFormat amounts = CSV.decimalMark('.');
    return Stream.of(
        arguments(
            "\"Fee\" (1 line), \"Paid\" (2 lines)", CSV, "reference,status\na,Paid\n,Fee\nb,Paid"),
        arguments("\"ignore\" (1 line)", CSV, "reference,status\na,ignore"),
        arguments("reference is empty", CSV, "reference,status\n,applied"),
        arguments("no status", CSV, "reference,\nch_1,failed"),
        arguments("no status column", CSV.status("x", Status.APPLIED), "reference\n"),
        arguments("map its values", CSV.allApplied(), "reference,status\n"),
        arguments("several columns", CSV, "reference,status,Status\n"),
        arguments("Line 3", CSV, "reference,provider_key\nch_1,\nch,2,\n"),
        arguments("--encoding", CSV, "reference\ncafé"),
        arguments("workbook", CSV, "PK\3\4\24\0\6\0,\"a\"b"),
        arguments("no header", CSV, ""),
        arguments("rounded", CSV, "reference\n1.23457E+15"),
        arguments("rounded", CSV, "reference\n\"1,23457E+15\""),
        arguments("formatted", CSV, "reference\n8800123.0"),
        arguments("formatted", CSV, "reference\n\"8,800,123\""),
        arguments("damaged", CSV, "reference\n'0017"),
        arguments("damaged", CSV, "reference\n=\"0017\""),
        arguments("damaged", CSV, "reference\n\"\"\"ch_1\"\"\""),
        arguments("damaged", CSV, "reference\n#N/A"),
        arguments("incomplete", CSV, "reference\n\"ch_1\"\n\"ch_"),
        arguments("1000000", CSV, "reference\n" + "x".repeat(3_000_000)),
        arguments("column of its own", CSV.column(LINE_ID, "reference"), "reference\n"),
        arguments("--decimal-mark", CSV.column(AMOUNT, "sum"), "reference,sum\n"),
        arguments("--decimal-mark", CSV.paymentSign('-'), "reference\n"),
        arguments("--decimal-mark", CSV.column(OPPOSITE_AMOUNT, "in"), "reference,in\n"),
        arguments("no amount column", amounts, "reference,status,sum\n"),
        arguments("--currency", amounts, "reference,amount\n"),
        arguments("not both", amounts.currency("EUR"), "reference,amount,currency\n"),
        arguments("--payment-sign", amounts, "reference,amount,currency\na,1,EUR\nb,-1,EUR"),
        arguments("--payment-sign", amounts, "reference,amount,currency\na,+1,EUR"),
        arguments("opposite_amount", amounts, "reference,amount,currency\na,,EUR"),
        arguments(
            "reversed, but has no amount",
            amounts,
            "reference,status,amount,currency\na,reversed,,EUR"),
        arguments("--payment-direction", CSV.column(DIRECTION, "dc"), "reference,dc\n"),
        arguments("no direction column", CSV.paymentDirection("D"), "reference\n"),
        arguments("ISO 4217", amounts, "reference,amount,currency\na,1,Euro"),
        arguments(
            "only one of its amount columns",
            amounts.currency("EUR").column(AMOUNT, "in").column(OPPOSITE_AMOUNT, "out"),
            "reference,in,out\na,1,2"));
  }

  @ParameterizedTest(name = "{index}: {0}")
  @MethodSource("refusedFiles")
  void refusal_saysWhatToChange(String message, SettlementFormat format, String text) {
    assertThatThrownBy(() -> read(format, text, WINDOWS))
        .hasMessageContainingAll("DUR100", message);
  }

  @Test
  void secondMeaning_isRefused() {
    assertThatThrownBy(() -> CSV.status("Paid", Status.APPLIED).status("PAID", Status.IGNORE))
        .hasMessageContaining("already means applied");
    assertThatThrownBy(() -> CSV.column(REFERENCE, "a").column(REFERENCE, "b"))
        .hasMessageContaining("already named a");
    assertThatThrownBy(() -> CSV.column(AMOUNT, "Debit").column(AMOUNT, "Credit"))
        .hasMessageContaining("opposite_amount");
    assertThatThrownBy(() -> CSV.paymentSign('-').paymentSign('+'))
        .hasMessageContaining("only once");
    assertThatThrownBy(() -> CSV.paymentSign('D')).hasMessageContaining("-, + or C");
    assertThatThrownBy(() -> CSV.minorUnits().decimalMark(',')).hasMessageContaining("only once");
  }

  private static List<SettlementLine> read(SettlementFormat format, String text, Charset encoding)
      throws IOException {
    return format.read(new ByteArrayInputStream(text.getBytes(encoding))).lines().toList();
  }
}

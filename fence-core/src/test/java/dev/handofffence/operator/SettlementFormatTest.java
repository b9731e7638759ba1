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
    assertThat(read(CSV.trustStatuses(), text.replaceAll("(?<![-_])KEY", KEY.toString()), UTF_8))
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
    assertThat(file.ignoredTotals()).containsExactly(Amount.ofMinorUnits(410, "EUR"));
    assertThatThrownBy(file::lines).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> read(format, text, WINDOWS))
        .hasMessageContainingAll("\"Währung\"", "encoding(..)");
  }

  @Test
  void unusedColumn_needsNoEncoding_butAStatusOrTheStatement() throws IOException {
    String text = "reference,name,State\nch_1,Müller,failed\n";

    assertThatThrownBy(() -> read(CSV, text, WINDOWS))
        .hasMessageContainingAll("no status", "allApplied()");
    assertThat(read(CSV.allApplied().trustStatuses(), text, WINDOWS))
        .containsExactly(applied("ch_1"));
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
    ", 5 DR, 5 DR, Line 2, paymentSign(..)",
    ", 5 CR, 5 CR, Line 2, paymentSign(..)",
    "+, 5 CR, 5 CR, Line 2, paymentSign(..) to C",
    "+, 5, 5 CR, Line 3, paymentSign(..) to C",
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
  @CsvSource({
    "Type, Debit, Credit",
    "Art, Soll, Haben",
    "Tipo, Cargo, Abono",
    "Segno, Dare, Avere",
    "Type, Paid, Received"
  })
  void creditInAnyLanguage_isNoPayment(String column, String debit, String credit)
      throws IOException {
    SettlementFormat format = CSV.status("booked", Status.APPLIED);
    String text =
        "reference;status;%s;amount\nA1;booked;%s;10,00\nB2;booked;%s;25,00\n"
            .formatted(column, debit, credit);

    assertThatThrownBy(() -> read(format, text, UTF_8))
        .hasMessageContainingAll(
            "paymentDirection(..)", "3 \"%s\": \"%s\", \"%s\"".formatted(column, debit, credit))
        .hasMessageNotContaining("--");
    assertThat(read(format.column(DIRECTION, column).paymentDirection(debit), text, UTF_8))
        .containsExactly(applied("A1"), SettlementLine.opposite("B2"));
    assertThat(read(format.trustStatuses(), text, UTF_8)).hasSize(2);
  }

  @Test
  void reversalBesideAnUnreadColumn_mayBeAPart() throws IOException {
    SettlementFormat format = CSV.paymentDirection("D");
    String text = "reference;status;direction;sum\na;reversed;C;4,00\n";

    assertThatThrownBy(() -> read(format, text, UTF_8)).hasMessageContaining("only a part");
    assertThat(read(format.trustStatuses(), text, UTF_8)).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "EREF+7d0f5c1e93b24a68b1d452e8a06c3f97 SVWZ+Payout",
        "REF7D0F5C1E93B24A68B1D452E8A06C3F97FEBRUARY 2027",
        "Order 11111111-2222-4333-8444-555555555555 7d0f5c1e-93b2-4a68-b1d4-52e8a06c3f97.",
        "Müller: 7d0f5c1e93b24a68b1d452e8a06 c3f97"
      })
  void key_isFoundAnywhereInItsCell(String cell) throws IOException {
    assertThat(read(CSV, "reference;provider_key\nB1;" + cell, WINDOWS))
        .singleElement()
        .satisfies(line -> assertThat(line.possibleKeys()).contains(KEY));
  }

  @Test
  void keyInAnUnmappedColumn_stillStopsARelease() throws IOException {
    assertThat(read(CSV.allApplied().trustStatuses(), "reference;text\nB1;EREF+" + KEY, UTF_8))
        .containsExactly(applied("B1").otherText(KEY.toString()));
  }

  @Test
  void rows_areSelectedByAnyColumn() throws IOException {
    SettlementFormat format = CSV.allApplied().trustStatuses();
    String text = "reference;Type;Text\na;Payment;x\nb;Return;Fee for a\nc;Hold;x\n";

    assertThat(used(format.ignore("type", "HOLD"), text)).containsExactly("a", "b");
    assertThat(used(format.ignore("3", "fee*a"), text)).containsExactly("a", "c");
    assertThat(used(format.ignore("Text", "*o*o*"), text)).containsExactly("a", "b", "c");
    SettlementFormat two = format.only("Type", "Payment").only("Type", "Return");
    assertThat(used(two, text)).containsExactly("a", "b");
    assertThat(used(two.only("Text", "x"), text)).containsExactly("a");
  }

  @Test
  void fileWithoutAHeader_isReadByNumbers() throws IOException {
    SettlementFormat format =
        CSV.column(PROVIDER_KEY, "3").column(AMOUNT, "2").decimalMark(',').currency("EUR");
    String text = "Account 17\n05.01.27;-2,50;%s\n05.01.27;-9,00;Rent, May\n".formatted(KEY);

    assertThat(read(format.allApplied().paymentSign('-'), text, UTF_8))
        .containsExactly(
            applied(KEY.toString()).providerKey(KEY).amount(Amount.ofMinorUnits(-250, "EUR")));
  }

  @Test
  void shortRowsAndFooters_areRead_butACutFileIsRefused() throws IOException {
    SettlementFormat format = CSV.trustStatuses();
    String text = "reference,text,status,note\n'001,x,applied\n002,y,applied,z\n";

    assertThat(used(format, text + "Total,2\n")).containsExactly("001", "002");
    assertThat(used(format.ignore("1", "Total"), text + "Total,2")).hasSize(2);
    for (SettlementFormat each :
        List.of(format, format.only("text", "x"), format.status("", Status.IGNORE))) {
      assertThatThrownBy(() -> used(each, text + "003,EREF+7d0f"))
          .hasMessageContainingAll("Line 4", "incomplete");
    }
  }

  @Test
  void pendingRowThatAwaitsItsId_isIgnored() throws IOException {
    assertThat(used(CSV, "reference,provider_key,status\n," + KEY + ",pending\n")).isEmpty();
  }

  private static List<String> used(SettlementFormat format, String text) throws IOException {
    return read(format, text, UTF_8).stream()
        .filter(line -> !line.isIgnored())
        .map(SettlementLine::reference)
        .toList();
  }

  @Test
  void columnNamedDirection_isReadOrRefused() throws IOException {
    SettlementFormat format = CSV.decimalMark('.').status("Booked", Status.APPLIED);
    String text = "reference,status,direction,amount,currency\nCR-1,Booked,IN,10.00,EUR";
    SettlementLine credit =
        SettlementLine.opposite("CR-1").amount(Amount.ofMinorUnits(1000, "EUR"));

    assertThatThrownBy(() -> read(format, text, UTF_8))
        .hasMessageContaining("paymentDirection(..)");
    assertThat(read(format.paymentDirection("OUT"), text, UTF_8)).containsExactly(credit);
    assertThat(read(format.paymentSign('-'), text, UTF_8)).containsExactly(credit);
  }

  @Test
  void unsignedAmounts_takeTheirDirectionFromAColumn() throws IOException {
    SettlementFormat amounts = CSV.decimalMark(',').currency("EUR").allApplied();
    SettlementFormat format = amounts.column(DIRECTION, "S/H").paymentDirection("s");
    String text = "reference;amount;S/H\na;5,00;S\na;5,00;H\n";
    Amount five = Amount.ofMinorUnits(500, "EUR");

    assertThatThrownBy(() -> read(amounts, text, UTF_8))
        .hasMessageContaining("paymentDirection(..)");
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
            "\"Fee\" (1 line), \"Paid\" (2 lines)", CSV, "reference,status\na,Paid\nf,Fee\nb,Paid"),
        arguments("\"ignore\" (1 line)", CSV, "reference,status\na,ignore"),
        arguments("Only CSV", CSV, "<?xml version=\"1.0\"?>\n<Document>\n"),
        arguments("no column 3", CSV.column(REFERENCE, "3"), "a,b\n"),
        arguments("does not read", CSV.column(STATUS, "Type"), "reference,Type,Status\n"),
        arguments("no status", CSV, "reference,code\nch_1,declined"),
        arguments("encoding(..)", CSV.ignore("status", "Gebühr"), "reference,status\na,Gebühr"),
        arguments("or column(PROVIDER_KEY", CSV.without(REFERENCE), "reference\n"),
        arguments("no status", CSV, "reference,\nch_1,failed"),
        arguments("no status column", CSV.status("x", Status.APPLIED), "reference\n"),
        arguments("map its values", CSV.allApplied(), "reference,status\n"),
        arguments("several columns", CSV, "reference,status,Status\n"),
        arguments("Line 3", CSV, "reference,provider_key\nch_1,\nch,2,\n"),
        arguments("encoding(..)", CSV, "reference\ncafé"),
        arguments("workbook", CSV, "PK\3\4\24\0\6\0,\"a\"b"),
        arguments("no header", CSV, ""),
        arguments("rounded", CSV, "reference\n1.23457E+15"),
        arguments("rounded", CSV, "reference\n\"1,23457E+15\""),
        arguments("formatted", CSV, "reference\n8800123.0"),
        arguments("formatted", CSV, "reference\n\"8,800,123\""),
        arguments("damaged", CSV, "reference\n'0017'"),
        arguments("damaged", CSV, "reference\n=\"0017\""),
        arguments("damaged", CSV, "reference\n\"\"\"ch_1\"\"\""),
        arguments("damaged", CSV, "reference\n#N/A"),
        arguments("incomplete", CSV, "reference\n\"ch_1\"\n\"ch_"),
        arguments("1000000", CSV, "reference\n" + "x".repeat(3_000_000)),
        arguments("column of its own", CSV.column(LINE_ID, "reference"), "reference\n"),
        arguments("decimalMark(..)", CSV.column(AMOUNT, "sum"), "reference,sum\n"),
        arguments("decimalMark(..)", CSV.paymentSign('-'), "reference\n"),
        arguments("decimalMark(..)", CSV.column(OPPOSITE_AMOUNT, "in"), "reference,in\n"),
        arguments("no amount column", amounts, "reference,status,sum\n"),
        arguments("currency(..)", amounts, "reference,amount\n"),
        arguments("not both", amounts.currency("EUR"), "reference,amount,currency\n"),
        arguments("paymentSign(..)", amounts, "reference,amount,currency\na,1,EUR\nb,-1,EUR"),
        arguments("paymentSign(..)", amounts, "reference,amount,currency\na,+1,EUR"),
        arguments("OPPOSITE_AMOUNT", amounts, "reference,status,amount,currency\na,applied,,EUR"),
        arguments(
            "reversed, but has no amount",
            amounts,
            "reference,status,amount,currency\na,reversed,,EUR"),
        arguments("paymentDirection(..)", CSV.column(DIRECTION, "dc"), "reference,dc\n"),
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

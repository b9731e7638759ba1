package dev.handofffence.internal.sql;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.DISPATCH;
import static dev.handofffence.generated.Tables.PERMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;

import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.generated.Durable;
import dev.handofffence.generated.enums.DispatchState;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jooq.DataType;
import org.jooq.Field;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.postgresql.PGStatement;

/**
 * Tests that {@link RowDecoder} reads the same values as jOOQ in PostgreSQL's text and binary
 * formats. Also tests that the decoder rejects values that it cannot represent.
 */
class RowDecoderTest {

  private static final DurableDatabase DATABASE = DurableDatabase.create();

  /** The {@code prepareThreshold} that makes the driver use the text format. */
  private static final int AS_TEXT = 0;

  /** The {@code prepareThreshold} that makes the driver use the binary format. */
  private static final int AS_BINARY = -1;

  private static final DataType<DispatchState> STATE = DISPATCH.STATE.getDataType();
  private static final DataType<Duration> INTERVAL = CONTRACT.LEASE_DURATION.getDataType();

  @AfterAll
  static void close() {
    DATABASE.close();
  }

  private static Stream<Arguments> values() {
    return Stream.of(
            values(SQLDataType.CLOB, "text", "", "Überweisung, 'zweite'"),
            values(SQLDataType.VARCHAR, "name", "durable"),
            values(SQLDataType.BOOLEAN, "boolean", "true", "false"),
            values(SQLDataType.SMALLINT, "smallint", "0", "-32768"),
            values(SQLDataType.INTEGER, "integer", "0", "2147483647"),
            values(SQLDataType.INTEGER, "bigint", "7"),
            values(SQLDataType.BIGINT, "bigint", "0", "-9223372036854775808"),
            values(SQLDataType.NUMERIC, "numeric", "0", "12.3400"),
            values(SQLDataType.DOUBLE, "double precision", "0", "0.1"),
            values(SQLDataType.UUID, "uuid", "f81d4fae-7dec-11d0-a765-00a0c91e6bf6"),
            values(SQLDataType.BLOB, "bytea", "", "\\x00ff7f"),
            values(
                SQLDataType.INSTANT,
                "timestamptz",
                "2026-03-29 00:59:59.999999+00",
                "2026-10-25 02:30:00+02",
                "1969-12-31 23:59:59.000001+00",
                "1066-10-14 09:00:00+00"),
            values(STATE, "durable.dispatch_state", "leased"),
            values(
                INTERVAL,
                "interval",
                "0",
                "45 days 01:02:03.000001",
                "-00:00:00.25",
                "-3 days -04:05:06.999999",
                "500:00:00"),
            values(SQLDataType.CLOB.array(), "text[]", "{}", "{a,NULL,\"b,c\"}"),
            values(SQLDataType.INTEGER.array(), "integer[]", "{1,NULL}"),
            values(SQLDataType.BIGINT.array(), "bigint[]", "{1,NULL}"),
            values(SQLDataType.UUID.array(), "uuid[]", "{f81d4fae-7dec-11d0-a765-00a0c91e6bf6}"))
        .flatMap(fields -> fields)
        .flatMap(value ->
            IntStream.of(AS_TEXT, AS_BINARY).mapToObj(transfer -> Arguments.of(value, transfer)));
  }

  private static Stream<Field<?>> values(DataType<?> type, String sqlType, String... texts) {
    return Stream.concat(Stream.of("null"), Stream.of(texts).map(text -> inline(text).toString()))
        .map(literal -> field(literal + "::" + sqlType, type));
  }

  @ParameterizedTest
  @MethodSource("values")
  void value_matchesJooq(Field<?> field, int transfer) throws SQLException {
    Object actual = query(field, transfer, rows -> decode(rows, field).get(0).get(field));
    Object decodedByJooq =
        query(
            field,
            transfer,
            rows -> DSL.using(SQLDialect.POSTGRES).fetch(rows, field).get(0).get(field));

    assertThat(actual).isEqualTo(decodedByJooq);
  }

  /**
   * Intervals with mixed signs are compared with fixed values instead of jOOQ's results, because
   * jOOQ applies one sign to all components of an interval.
   */
  @ParameterizedTest
  @CsvSource({"1 day -00:00:00.25, PT23H59M59.75S", "-1 day 01:00:00, PT-23H"})
  void mixedSignInterval_isSummed(String text, Duration expected) throws SQLException {
    Field<Duration> interval = field("{0}::interval", INTERVAL, inline(text));

    Duration read = query(interval, AS_TEXT, rows -> decode(rows, interval).get(0).get(interval));

    assertThat(read).isEqualTo(expected);
  }

  @Test
  void everyColumnOfTheSchema_canBeRead() {
    assertThat(Durable.DURABLE.getTables())
        .flatExtracting(table -> List.of(table.fields()))
        .allSatisfy(column -> assertThat(ColumnDecoder.of(column)).isNotNull());
  }

  @Test
  void unsupportedType_isRejectedWhenStatementIsBuilt() {
    Field<?> range = field("int4range(1, 2)", SQLDataType.OTHER);

    assertThatThrownBy(() -> Statement.ofRows(DSL.select(range)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("unsupported type java.lang.Object");
  }

  @ParameterizedTest
  @CsvSource({"1 month", "-1 year"})
  void intervalWithoutAnExactLength_isRefused(String text) {
    Field<Duration> month = field("{0}::interval", INTERVAL, inline(text));

    assertThatThrownBy(() -> query(month, AS_TEXT, rows -> decode(rows, month)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("Cannot convert an interval with months or years to a Duration");
  }

  @ParameterizedTest
  @CsvSource({"infinity, 0", "infinity, -1", "-infinity, 0", "-infinity, -1"})
  void infiniteTime_isRefused(String text, int transfer) {
    Field<Instant> infinite = field("{0}::timestamptz", SQLDataType.INSTANT, inline(text));

    assertThatThrownBy(() -> query(infinite, transfer, rows -> decode(rows, infinite)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("infinite");
  }

  @Test
  void unknownEnumLabel_isRejected() {
    Field<DispatchState> unknownState = field("'no_such_state'::text", STATE);

    assertThatThrownBy(() -> query(unknownState, AS_TEXT, rows -> decode(rows, unknownState)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("DispatchState has no constant no_such_state");
  }

  @Test
  void largeResult_isReadInOrder() throws SQLException {
    Field<Integer> number = field("generate_series(1, 100)", SQLDataType.INTEGER);
    Field<String> text = field("'row ' || generate_series(1, 100)", SQLDataType.CLOB);

    Rows rows =
        queryAll(
            List.of(number, text), AS_TEXT, r -> new RowDecoder(List.of(number, text)).decode(r));

    assertThat(rows).hasSize(100);
    assertThat(rows.map(row -> row.get(number) + " " + row.get(text)))
        .isEqualTo(IntStream.rangeClosed(1, 100).mapToObj(i -> i + " row " + i).toList());
    assertThat(rows.get(99).get(number)).isEqualTo(100);
    assertThatThrownBy(() -> rows.get(100)).isInstanceOf(IndexOutOfBoundsException.class);
  }

  @Test
  void columnsWithSameName_areResolvedByTable() {
    Rows rows = rowOf(List.of(DISPATCH.STATE, PERMIT.STATE), "of the job", "of the permit");

    assertThat((Object) rows.get(0).get(PERMIT.STATE)).isEqualTo("of the permit");
    assertThat((Object) rows.get(0).get(field(PERMIT.STATE.getQualifiedName(), String.class)))
        .isEqualTo("of the permit");
  }

  @Test
  void missingColumn_isNamedInError() {
    Rows rows = rowOf(List.of(DISPATCH.STATE, DISPATCH.ATTEMPT), DispatchState.ready, 1);

    assertThatThrownBy(() -> rows.get(0).get(DISPATCH.REVISION))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("\"revision\" among [state, attempt]");
  }

  @Test
  void wrongColumnCount_isRejected() {
    Field<Integer> one = inline(1);

    assertThatThrownBy(() ->
            queryAll(List.of(one, one), AS_TEXT, rows -> new RowDecoder(List.of(one)).decode(rows)))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("Expected the columns [1], but found 2 columns");
  }

  private static Rows rowOf(List<Field<?>> fields, @Nullable Object... values) {
    return new Rows(List.of(new Row(new RowDecoder(fields), values)));
  }

  private static Rows decode(ResultSet rows, Field<?> field) throws SQLException {
    return new RowDecoder(List.of(field)).decode(rows);
  }

  @FunctionalInterface
  private interface ResultSetReader<T extends @Nullable Object> {
    T read(ResultSet rows) throws SQLException;
  }

  private static <T extends @Nullable Object> T query(
      Field<?> field, int transfer, ResultSetReader<T> reader) throws SQLException {
    return queryAll(List.of(field), transfer, reader);
  }

  private static <T extends @Nullable Object> T queryAll(
      List<Field<?>> fields, int transfer, ResultSetReader<T> reader) throws SQLException {
    String sql = DSL.using(SQLDialect.POSTGRES).renderInlined(DSL.select(fields));
    try (Connection connection = DATABASE.superuser().getConnection();
        PreparedStatement statement = connection.prepareStatement(sql)) {
      statement.unwrap(PGStatement.class).setPrepareThreshold(transfer);
      statement.execute();
      return reader.read(Objects.requireNonNull(statement.getResultSet()));
    }
  }
}

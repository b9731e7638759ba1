package dev.handofffence.internal.sql;

import static dev.handofffence.generated.Tables.CONTRACT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;

import dev.handofffence.testing.PostgresServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.jooq.Field;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.jooq.impl.SQLDataType;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that time arithmetic in SQL is exact, even in a session time zone with daylight saving
 * time.
 */
class TimesTest {

  /**
   * PostgreSQL treats the days in an interval as calendar days, which can have 23 or 25 hours. The
   * library therefore stores intervals without a days component, and this test builds its interval
   * the same way.
   */
  @ParameterizedTest
  @CsvSource({
    "2026-03-28T12:00:00Z, PT24H",
    "2026-10-24T12:00:00Z, PT24H",
    "2026-10-24T12:00:00Z, PT4800H",
    "2026-03-28T12:00:00Z, PT0.000001S",
  })
  void sum_isExactAcrossDaylightSavingTransition(Instant time, Duration duration)
      throws SQLException {
    Field<Duration> interval =
        field(
            "{0} * interval '1 microsecond'",
            CONTRACT.LEASE_DURATION.getDataType(), inline(TimeUnit.MICROSECONDS.convert(duration)));

    assertThat(evaluate(Times.plus(inline(time, SQLDataType.INSTANT), interval)))
        .isEqualTo(time.plus(duration));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "1970-01-01T00:00:00Z",
        "2026-10-25T00:59:59.999999Z",
        "2026-12-17T09:01:02.123457Z",
        "2199-12-31T23:59:59.000001Z"
      })
  void conversionToSeconds_isLossless(Instant time) throws SQLException {
    double seconds = evaluate(Times.seconds(inline(time, SQLDataType.INSTANT)));

    assertThat(evaluate(Times.since1970(inline(seconds)))).isEqualTo(time);
  }

  private static <T> T evaluate(Field<T> field) throws SQLException {
    try (Connection connection = PostgresServer.shared().superuser("postgres").getConnection();
        var statement = connection.createStatement()) {
      statement.execute("SET TIME ZONE 'Europe/Berlin'");
      return DSL.using(connection, SQLDialect.POSTGRES).select(field).fetchSingle().value1();
    }
  }
}

package dev.handofffence.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.internal.sql.SqlFailure;
import java.sql.SQLException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** PostgreSQL ends the whole session when one of these timeouts expires. */
class SessionTimeoutTest {

  @ParameterizedTest
  @CsvSource({"25P03, idle_in_transaction_session_timeout", "25P04, its transaction_timeout"})
  void timeout_countsAsALostSession_andIsNamed(String state, String setting) {
    SQLException failure = new SQLException("terminating connection", state);

    assertThat(FailureKind.of(failure)).isEqualTo(FailureKind.UNAVAILABLE);
    assertThat(SqlFailure.ofStatement("Enqueueing a job", failure))
        .hasMessageContainingAll("DUR103", state, setting);
  }
}

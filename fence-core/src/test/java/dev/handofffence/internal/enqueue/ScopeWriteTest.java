package dev.handofffence.internal.enqueue;

import static dev.handofffence.internal.Internals.identityOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.internal.jdbc.SqlFunction;
import dev.handofffence.internal.store.FindJobSql;
import dev.handofffence.internal.store.ScopeKey;
import java.sql.SQLException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Tests that a {@link ScopeWrite} restores the PostgreSQL settings of the caller's transaction. A
 * {@code ScopeWrite} is an atomic change to one scope, such as canceling a job.
 */
class ScopeWriteTest {

  private static final String SCOPE = "tenant";
  private static final String PLANNER_SETTINGS =
      "SELECT array_agg(name || '=' || setting ORDER BY name) FROM pg_settings"
          + " WHERE category LIKE 'Query Tuning%' OR name LIKE 'max_parallel%'";

  @AutoClose private final DurableDatabase database = DurableDatabase.create();

  /**
   * {@link ScopeWrite} saves the caller's settings in order to restore them later. A job lookup
   * inside the change also saves and restores settings. The lookup must not overwrite the values
   * that {@code ScopeWrite} saved.
   */
  @Test
  void changeThatLooksUpAJob_restoresTheSettings() throws SQLException {
    try (CallerSession caller = CallerSession.open(database)) {
      caller.execute("SET LOCAL durable.scopes = '{7}'; SET LOCAL enable_hashjoin = off");
      String before = caller.queryValue(PLANNER_SETTINGS);

      write(caller, tx -> FindJobSql.find(tx, SCOPE, "order-17", "payments.charge"));

      assertThat(caller.scopes()).isEqualTo("{7}");
      assertThat(caller.queryValue(PLANNER_SETTINGS)).isEqualTo(before);
    }
  }

  @Test
  void changeThatThrowsAnError_restoresTheSettings() throws SQLException {
    Error failure = new StackOverflowError();
    SqlFunction<?> failingChange =
        tx -> {
          throw failure;
        };
    try (CallerSession caller = CallerSession.open(database)) {
      String before = caller.queryValue(PLANNER_SETTINGS);

      assertThatThrownBy(() -> write(caller, failingChange)).isSameAs(failure);

      assertThat(caller.scopes()).isEmpty();
      assertThat(caller.queryValue(PLANNER_SETTINGS)).isEqualTo(before);
    }
  }

  private void write(CallerSession caller, SqlFunction<?> change) throws SQLException {
    new ScopeWrite<>(identityOf(database), ScopeKey.of(SCOPE), change)
        .inSavepoint(caller.connection());
  }
}

package dev.handofffence.handoff;

import static dev.handofffence.fixture.ApplicationSchema.mark;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.CancellationToken;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.RunningJob;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The fence behaves the same with every supported value of pgjdbc options such as {@code
 * prepareThreshold}, {@code autosave} and {@code preferQueryMode}. {@link UsageErrorTest} covers
 * the unsupported values.
 */
class DriverModesTest extends HandoffFixture {

  /**
   * The number of calls that warm up a connection. By default, the driver switches to server-side
   * prepared statements after five executions.
   */
  private static final int WARM_UP_CALLS = 7;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "prepareThreshold=5",
        "prepareThreshold=1",
        "prepareThreshold=0",
        "autosave=never",
        "autosave=conservative",
        "autosave=conservative prepareThreshold=1",
        "autosave=conservative cleanupSavepoints=true",
        "preferQueryMode=extended",
        "preferQueryMode=extendedForPrepared",
        "preparedStatementCacheQueries=0",
        "defaultRowFetchSize=1",
        "binaryTransfer=false"
      })
  @Tag("slow")
  void everyOutcome_isTheSameInEveryMode(String options) throws Exception {
    try (CallerSession session = CallerSession.open(database.runtimeWith(options.split(" ")))) {
      session.execute("SET lock_timeout = '3s'");
      session.commit();
      assertEveryOutcome(session, options + " cold ");
      for (int call = 0; call < WARM_UP_CALLS; call++) {
        work.handOff(session.connection(), (tx, token) -> true, CancellationToken.none());
        session.commit();
      }
      assertEveryOutcome(session, options + " warm ");
    }
  }

  private void assertEveryOutcome(CallerSession session, String prefix) throws Exception {
    for (CallOutcome outcome : CallOutcome.values()) {
      assertOutcome(session, outcome, prefix + outcome);
    }
  }

  private void assertOutcome(CallerSession session, CallOutcome outcome, String operation)
      throws Exception {
    mark(session.connection(), operation);
    outcome.produce(database, RunningJob.create(database), session.connection(), operation);
    assertThat(session.scopes()).as(operation).isEmpty();
    session.commit();
    assertThat(application.isMarked(operation)).as(operation).isTrue();
    assertThat(application.isRecorded(operation)).as(operation).isEqualTo(outcome.keepsWrites());
  }
}

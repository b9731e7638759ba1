package dev.handofffence.internal.command;

import static dev.handofffence.fixture.OperatorCommands.assertChangedOne;
import static dev.handofffence.fixture.OperatorCommands.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.OperatorFixture.Stage;
import java.sql.Connection;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Tests operator commands that have to wait for a lock. A command must respect the changes that
 * were committed while it waited.
 */
class CommandRaceTest {

  private static LeaseFixture fixture;

  private final String scope = Store.newScope();

  @BeforeAll
  static void open() {
    fixture = new LeaseFixture();
  }

  @AfterAll
  static void close() {
    fixture.close();
  }

  /** The claimed job may still have its effect, so the command can only request cancellation. */
  @Test
  void concurrentlyClaimedJob_isNotCanceled() throws Exception {
    UUID work = fixture.ready(scope, ProviderSafety.PROVIDER_KEYED);

    CommandResult result =
        runBlockedBy(
            """
            INSERT INTO durable.permit (scope_key, work_id, lease_generation, attempt, epoch_no, lease_owner, granted_at,
                    provider_safety, window_start, window_end)
                SELECT scope_key, work_id, 1, 1, 1, gen_random_uuid(), clock_timestamp(),
                    'provider_keyed', now(), now() + interval '1 day'
                FROM durable.dispatch WHERE work_id = '%1$s';
            UPDATE durable.dispatch SET state = 'leased', lease_owner = gen_random_uuid(), lease_generation = 1,
                attempt = 1, revision = revision + 1, leased_at = clock_timestamp(),
                lease_expires_at = clock_timestamp() + interval '1 hour' WHERE work_id = '%1$s'
            """
                .formatted(work),
            () -> fixture.cancel(scope, work));

    assertChangedOne(result);
    assertThat(fixture.store.state(work)).isEqualTo("leased");
    assertThat(fixture.store.isCancelRequested(work)).isTrue();
  }

  @Test
  void jobInConcurrentlyDisabledScope_isNotRetried() throws Exception {
    UUID work = fixture.jobAt(Stage.FAILED, scope, ProviderSafety.IDEMPOTENT);

    CommandResult result =
        runBlockedBy(
            "UPDATE durable.scope SET disabled_at = clock_timestamp(), disabled_by = 'olga',"
                + " disable_reason = 'left' WHERE scope_key = "
                + ScopeKey.of(scope),
            () -> fixture.retry(scope, work));

    assertRefused(result, Problem.SCOPE_DISABLED);
    assertThat(fixture.store.state(work)).isEqualTo("failed");
  }

  /** The command was based on the job's previous revision, so it may no longer be appropriate. */
  @Test
  void concurrentlyModifiedJob_isNotRetried() throws Exception {
    UUID work = fixture.jobAt(Stage.FAILED, scope, ProviderSafety.IDEMPOTENT);

    CommandResult result =
        runBlockedBy(
            "UPDATE durable.work SET revision = revision + 1 WHERE work_id = '" + work + "'",
            () -> fixture.retry(scope, work));

    assertRefused(result, Problem.REVISION_CONFLICT);
  }

  /** Runs a command that blocks on a competing transaction, then commits that transaction. */
  private static <T> T runBlockedBy(String sql, Callable<T> command) throws Exception {
    try (Connection competitor = fixture.store.database.superuser().getConnection();
        var statement = competitor.createStatement()) {
      competitor.setAutoCommit(false);
      statement.execute(sql);
      Background<T> running = Background.start(command);
      Waits.untilWaiting(fixture.store.database, 1);
      competitor.commit();
      return running.result();
    }
  }
}

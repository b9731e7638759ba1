package dev.handofffence.operator;

import static dev.handofffence.fixture.OneDecision.assertDone;
import static dev.handofffence.fixture.OneDecision.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.Waits;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.operator.OperatorFixture.At;
import java.sql.Connection;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A decision is judged on what is there when its locks are held, not when it was sent. */
class DecisionRacesTest {

  private static OperatorFixture scene;

  private final String scope = Store.newScope();

  @BeforeAll
  static void open() {
    scene = new OperatorFixture();
  }

  @AfterAll
  static void close() {
    scene.close();
  }

  /** Otherwise the Work would be canceled, and there would be an effect. */
  @Test
  void workThatIsTakenMeanwhile_isNotCanceled() throws Exception {
    UUID work = scene.ready(scope, ProviderSafety.PROVIDER_KEYED);

    CommandResult decided =
        whileItWaitsFor(
            """
            INSERT INTO durable.permit (scope_key, work_id, lease_generation, attempt, epoch_no, lease_owner, granted_at)
                SELECT scope_key, work_id, 1, 1, epoch_no, gen_random_uuid(), clock_timestamp()
                FROM durable.dispatch WHERE work_id = '%1$s';
            UPDATE durable.dispatch SET state = 'leased', lease_owner = gen_random_uuid(), lease_generation = 1,
                attempt = 1, revision = revision + 1, leased_at = clock_timestamp(),
                lease_expires_at = clock_timestamp() + interval '1 hour' WHERE work_id = '%1$s'
            """
                .formatted(work),
            () -> scene.cancel(scope, work));

    assertDone(decided);
    assertThat(scene.store.state(work)).isEqualTo("leased");
    assertThat(scene.store.isCancelRequested(work)).isTrue();
  }

  /** Otherwise it would run in a scope that is disabled. */
  @Test
  void workOfAScopeThatIsDisabledMeanwhile_isNotRetried() throws Exception {
    UUID work = scene.workAt(At.FAILED, scope, ProviderSafety.IDEMPOTENT);

    CommandResult decided =
        whileItWaitsFor(
            "UPDATE durable.scope SET disabled_at = clock_timestamp(), disabled_by = 'olga',"
                + " disable_reason = 'left' WHERE scope_key = "
                + ScopeKey.of(scope),
            () -> scene.retry(scope, work));

    assertRefused(decided, Problem.SCOPE_DISABLED);
    assertThat(scene.store.state(work)).isEqualTo("failed");
  }

  /** Otherwise an old answer of a provider would decide about an attempt made since. */
  @Test
  void workThatChangedMeanwhile_isLeftAlone() throws Exception {
    UUID work = scene.workAt(At.FAILED, scope, ProviderSafety.IDEMPOTENT);

    CommandResult decided =
        whileItWaitsFor(
            "UPDATE durable.work SET revision = revision + 1 WHERE work_id = '" + work + "'",
            () -> scene.retry(scope, work));

    assertRefused(decided, Problem.REVISION_CONFLICT);
  }

  /** Lets a decision wait for a transaction that commits afterwards. */
  private static <T> T whileItWaitsFor(String sql, Callable<T> decision) throws Exception {
    try (Connection rival = scene.store.database.superuser().getConnection();
        var statement = rival.createStatement()) {
      rival.setAutoCommit(false);
      statement.execute(sql);
      Background<T> running = Background.start(decision);
      Waits.untilWaiting(scene.store.database, 1);
      rival.commit();
      return running.result();
    }
  }
}

package dev.handofffence.operator;

import static dev.handofffence.fixture.OneDecision.TICKET;
import static dev.handofffence.fixture.OneDecision.assertDone;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.OperatorFixture.At;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;

/** A command that makes Work runnable wakes idle hosts, as an acceptance does. */
class WakeByCommandTest {

  private static final WorkContract<String, String> CONTRACT =
      OperatorFixture.definition(ProviderSafety.RECONCILE_BEFORE_RETRY, Store.MUCH_LATER);

  private final OperatorFixture scene = new OperatorFixture();
  private final String scope = Store.newScope();
  private Connection listener;

  @BeforeEach
  void listen() throws SQLException {
    listener = scene.store.database.superuser().getConnection();
    listener.createStatement().execute("LISTEN durable_work");
  }

  @AfterEach
  void close() throws SQLException {
    listener.close();
    scene.close();
  }

  @Test
  void retry_notifies() throws SQLException {
    UUID work = scene.workAt(At.SUSPENDED_FOR_CONTRACT, scope, ProviderSafety.IDEMPOTENT);
    idleHost();

    assertDone(scene.retry(scope, work));

    assertThat(notifications()).isEqualTo(1);
  }

  @Test
  void release_notifies() throws SQLException {
    UUID work = scene.workAt(At.SUSPENDED_FOR_CONTRACT, scope, ProviderSafety.IDEMPOTENT);
    idleHost();

    assertDone(scene.release(scope, work));

    assertThat(notifications()).isEqualTo(1);
  }

  @Test
  void proofThatNothingWasSent_notifies() throws SQLException {
    UUID work = scene.workAt(At.SUSPENDED_AMBIGUOUS, scope, ProviderSafety.RECONCILE_BEFORE_RETRY);
    idleHost();

    assertDone(scene.reconcile(scene.ask(scope, work), CONTRACT, Evidence.notApplied()));

    assertThat(scene.store.state(work)).isEqualTo("ready");
    assertThat(notifications()).isEqualTo(1);
  }

  @Test
  void releaseOfAnEpoch_notifies() throws SQLException {
    scene.ready(scope, ProviderSafety.IDEMPOTENT);
    scene.store.rotateEpoch();
    idleHost();

    assertDone(scene.operator().releaseAfterRotation(WorkFilter.all().withScope(scope), TICKET));

    assertThat(notifications()).isEqualTo(1);
  }

  @Test
  void command_withoutAnIdleHost_doesNotNotify() throws SQLException {
    UUID work = scene.workAt(At.SUSPENDED_FOR_CONTRACT, scope, ProviderSafety.IDEMPOTENT);

    assertDone(scene.release(scope, work));

    assertThat(notifications()).isZero();
  }

  private void idleHost() {
    scene.store.database.execute(
        """
        INSERT INTO durable.worker (worker_id, display_name, epoch, idle_until)
        VALUES (gen_random_uuid(), 'idle', gen_random_uuid(), now() + interval '1 hour')
        """);
  }

  private int notifications() throws SQLException {
    listener.createStatement().execute("SELECT 1"); // what has been sent comes with the answer
    return listener.unwrap(PGConnection.class).getNotifications().length;
  }
}

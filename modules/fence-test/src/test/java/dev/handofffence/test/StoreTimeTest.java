package dev.handofffence.test;

import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Effect;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link StoreTime}, which simulates the passage of time by shifting the store's timestamps.
 */
@FenceTest(migrations = {})
final class StoreTimeTest {

  private static final WorkContract<String, String> CONTRACT =
      WorkContract.of("send-mail", String.class, String.class, PROVIDER_KEYED);
  private static final List<String> KEYS =
      List.of("old-epoch", "new-epoch", "pending-before", "pending-after");

  /**
   * Advancing the time must preserve the order of the store's timestamps, because a canceled job's
   * reported effect depends on that order. The effect is unknown if one of two events was recorded
   * after the job finished. The first is a pending outcome, because the provider's operation may
   * still succeed. The second is an epoch rotation, which can indicate that a backup was restored.
   * An operator may have retried the job after that backup, and the store would have no record of
   * the retry.
   */
  @Test
  void advance_doesNotChangeTheReportedEffectOfFinishedJobs(DataSource database, DSLContext db) {
    enqueueAndCancel(database, "old-epoch");
    WorkStore.of(database).rotateEpoch("olga", "restore");
    KEYS.stream().skip(1).forEach(key -> enqueueAndCancel(database, key));
    recordPending(db, "pending-before", -1);
    recordPending(db, "pending-after", 1);
    List<Effect> expected = List.of(Effect.UNKNOWN, Effect.NO, Effect.NO, Effect.UNKNOWN);
    assertThat(effects(database)).isEqualTo(expected);

    new StoreTime(database).advance(Duration.ofDays(1));

    assertThat(effects(database)).isEqualTo(expected);
    assertThatThrownBy(() -> db.execute("delete from durable.epoch"))
        .hasMessageContaining("append-only");
  }

  private static void enqueueAndCancel(DataSource database, String key) {
    WorkQueue queue = WorkQueue.of(database);
    queue.enqueueAndCommit(CONTRACT.request(key, "hello"));
    assertThat(queue.cancel(CONTRACT, key)).isPresent();
  }

  private static void recordPending(DSLContext db, String key, int secondsAfterFinish) {
    db.execute(
        """
        insert into durable.outcome (recorded_at, scope_key, work_id, entry, lease_generation, kind, source, reference)
        select finished_at + ? * interval '1 second', scope_key, work_id, 1, 0, 'pending', 'attempt', 'mail-1'
        from durable.work where idempotency_key = ?
        """,
        secondsAfterFinish,
        key);
  }

  private static List<Effect> effects(DataSource database) {
    WorkOperator operator = WorkOperator.of(database);
    return KEYS.stream()
        .map(key -> operator.details(operator.list(WorkFilter.byKey(key), 1).get(0)).effect())
        .toList();
  }
}

package dev.handofffence.operator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Evidence;
import dev.handofffence.Limit;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.store.WorkStore;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a dry run returns the same result as the real command and changes no table (protocol
 * section 7).
 */
class DryRunTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("incident");
  private static final WorkContract<String, String> CHARGE =
      WorkContract.of("charge", String.class, String.class, ProviderSafety.PROVIDER_KEYED)
          .idempotencyWindow(Duration.ofHours(24));

  @AutoClose private final DurableDatabase database = DurableDatabase.create();
  private final WorkQueue queue =
      WorkQueue.of(DSL.using(database.runtime(), SQLDialect.POSTGRES)).scope("shop");
  private final WorkOperator operator = WorkOperator.of(database.operator());

  @BeforeEach
  void enqueue() {
    queue.enqueueAndCommit(CHARGE.request("order", "10 EUR"));
  }

  @Test
  void flowControlCommands_arePreviewed() {
    FlowTarget target = FlowTarget.ofProvider("charge");
    assertPreview(op -> op.flow().pause(target, AUDIT));
    assertPreview(op -> op.flow().pause(target, AUDIT));
    assertPreview(op -> op.flow().resume(target, AUDIT));
    assertVoidPreview(op -> op.flow().overrideLimit(target, Limit.concurrency(1), AUDIT));
    assertPreview(op -> op.flow().resetLimit(target, AUDIT));
  }

  @Test
  void scheduleCommands_arePreviewed() {
    queue.schedule(Schedule.every(Duration.ofDays(1), CHARGE.request("daily", "10 EUR")));
    assertPreview(op -> op.schedules().pause("shop", "daily", AUDIT));
    assertPreview(op -> op.schedules().resume("shop", "daily", AUDIT));
    assertPreview(op -> op.schedules().delete("shop", "daily", AUDIT));
  }

  @Tag("slow")
  @Test
  void failoverCommands_arePreviewed() {
    database.execute("UPDATE durable.server SET timeline = 0"); // simulates a failover
    database.execute("SELECT durable.check_server()");

    assertVoidPreview(op -> op.failovers().acknowledge(1, AUDIT));
    assertPreview(op -> op.failovers().confirmNoDataLoss(1, AUDIT).changed());
  }

  @Test
  void jobCommands_arePreviewed() {
    WorkFilter job = WorkFilter.byKey("order");
    WorkStore.of(database.owner()).rotateEpoch(AuditInfo.reason("restored").actor("olga"));
    assertPreview(op -> op.resolve(job, Evidence.ruledOut(), AUDIT).changed());
    assertPreview(op -> op.reschedule(job, Instant.now(), AUDIT).changed());
    assertPreview(op -> op.cancel(job, AUDIT).changed());
    assertPreview(op -> op.retry(job.includingCanceled(), AUDIT).changed());
    assertPreview(op -> op.disableScope("shop", AUDIT));
  }

  /** Calls {@link #assertPreview} for a command that returns nothing. */
  private void assertVoidPreview(Consumer<WorkOperator> command) {
    assertPreview(op -> {
      command.accept(op);
      return true;
    });
  }

  /**
   * Runs a command as a dry run and then for real. Asserts that both calls return the same result
   * and that only the second changes the database.
   */
  private void assertPreview(Function<WorkOperator, Object> command) {
    String before = allRows();
    Object preview = command.apply(operator.dryRun());
    assertThat(allRows()).isEqualTo(before);
    assertThat(command.apply(operator)).isEqualTo(preview);
    assertThat(allRows()).isNotEqualTo(before);
  }

  /** Returns the contents of all of the library's tables as one string. */
  private String allRows() {
    return database.queryValue(
        """
        SELECT string_agg(table_to_xml(oid, false, true, '')::text, '' ORDER BY oid)
        FROM pg_class WHERE relnamespace = 'durable'::regnamespace AND relkind = 'r'
        """);
  }
}

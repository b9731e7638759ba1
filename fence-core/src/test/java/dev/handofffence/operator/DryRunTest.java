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
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A dry run returns the result of its command and changes no table (protocol section 7). */
class DryRunTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("incident");
  private static final WorkContract<String, String> CHARGE =
      WorkContract.of("charge", String.class, String.class, ProviderSafety.PROVIDER_KEYED);

  @AutoClose private final DurableDatabase database = DurableDatabase.create();
  private final WorkQueue queue = WorkQueue.of(database.runtime()).scope("shop");
  private final WorkOperator operator = WorkOperator.of(database.operator());

  @BeforeEach
  void enqueue() {
    queue.enqueueAndCommit(CHARGE.request("order", "10 EUR"));
  }

  @Test
  void flowControlCommands_arePreviewed() {
    FlowTarget target = FlowTarget.ofProvider("charge");
    assertPreview(each -> each.pause(target, AUDIT));
    assertPreview(each -> each.pause(target, AUDIT));
    assertPreview(each -> each.resume(target, AUDIT));
    assertVoidPreview(each -> each.overrideLimit(target, Limit.concurrency(1), AUDIT));
    assertPreview(each -> each.resetLimit(target, AUDIT));
  }

  @Test
  void scheduleCommands_arePreviewed() {
    queue.schedule(Schedule.every("daily", Duration.ofDays(1), CHARGE, "10 EUR"));
    assertPreview(each -> each.pauseSchedule("shop", "daily", AUDIT));
    assertPreview(each -> each.resumeSchedule("shop", "daily", AUDIT));
    assertPreview(each -> each.deleteSchedule("shop", "daily", AUDIT));
  }

  @Test
  void failoverCommands_arePreviewed() {
    database.execute("UPDATE durable.server SET timeline = 0");
    assertPreview(each -> each.prepareSwitchover(Duration.ofMinutes(1)));
    assertVoidPreview(each -> each.acknowledgeFailover(1, AUDIT));
    assertPreview(each -> each.confirmNoDataLoss(1, AUDIT));
  }

  @Test
  void jobCommands_arePreviewed() {
    WorkFilter job = WorkFilter.byKey("order");
    WorkStore.of(database.owner()).rotateEpoch("olga", "restored");
    assertPreview(each -> each.releaseAfterRestore(job, AUDIT).changed());
    assertPreview(each -> each.resolve(job, Evidence.notApplied(), AUDIT).changed());
    assertPreview(each -> each.reschedule(job, Instant.now(), AUDIT).changed());
    assertPreview(each -> each.cancel(job, AUDIT).changed());
    assertPreview(each -> each.retry(job, AUDIT).changed());
    assertPreview(each -> each.disableScope("shop", AUDIT));
  }

  private void assertVoidPreview(Consumer<WorkOperator> command) {
    assertPreview(
        each -> {
          command.accept(each);
          return true;
        });
  }

  private void assertPreview(Function<WorkOperator, Object> command) {
    String before = allRows();
    Object preview = command.apply(operator.dryRun());
    assertThat(allRows()).isEqualTo(before);
    assertThat(command.apply(operator)).isEqualTo(preview);
    assertThat(allRows()).isNotEqualTo(before);
  }

  private String allRows() {
    return database.queryValue(
        """
        SELECT string_agg(table_to_xml(oid, false, true, '')::text, '' ORDER BY oid)
        FROM pg_class WHERE relnamespace = 'durable'::regnamespace AND relkind = 'r'
        """);
  }
}

package dev.handofffence.operator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.tools.AuditEntry;
import dev.handofffence.tools.WorkHistoryEntry;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a search or an export for a period finds an old job that has changed in it. */
class PeriodSearchTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("test");
  private static final List<String> KEYS =
      List.of("paid", "declined", "retrying", "lost", "resolved", "pending", "settled", "overdue");

  @AutoClose private final Store store = new Store();

  private final WorkOperator operator = store.operator();
  private final WorkQueue queue = store.queue().scope("tenant-0");
  private final WorkContract<String, String> payout =
      Store.testContract(ProviderSafety.MANUAL_RESOLUTION, Store.LONG_BACKOFF);
  private final WorkContract<String, String> other = Store.testContract(ProviderSafety.IDEMPOTENT);

  @ParameterizedTest
  @ValueSource(ints = {1, 3, 120})
  void everyKindOfChange_isFoundInExactlyItsPeriod(int scopes) {
    for (WorkView job : changeJobs(scopes)) {
      Instant time = job.changedAt();
      Instant next = time.plus(1, ChronoUnit.MICROS);
      for (WorkFilter all :
          List.of(
              WorkFilter.all(),
              WorkFilter.all().scope("tenant-0"),
              WorkFilter.all().contract(payout.name()))) {
        assertThat(keys(all.changedSince(time).changedBefore(next))).contains(job.key());
      }
      WorkFilter payouts = WorkFilter.all().contract(payout.name());
      assertThat(keys(payouts.changedSince(next))).doesNotContain(job.key());
      assertThat(keys(payouts.changedBefore(time))).doesNotContain(job.key());
    }
    assertThat(keys(WorkFilter.byState(WorkState.SUCCEEDED).changedSince(Instant.EPOCH)))
        .contains("paid", "resolved", "settled")
        .hasSize(3 + 10 * 30)
        .doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 120})
  void everyKindOfCode_isFound(int scopes) {
    changeJobs(scopes);

    for (WorkFilter all :
        List.of(
            WorkFilter.all(),
            WorkFilter.all().contract(payout.name()),
            WorkFilter.all().changedSince(Instant.EPOCH))) {
      assertThat(keys(all.code("cancel"))).containsExactly("canceled");
      assertThat(keys(all.code("http_503"))).containsExactly("retrying");
      assertThat(keys(all.code("manual_resolution"))).containsExactly("lost");
      assertThat(keys(all.code("timeout"))).containsExactly("lost");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 120})
  void everyJob_isFoundByItsStatus_andItsNeedOfAttention(int scopes) {
    WorkFilter payouts = WorkFilter.all().contract(payout.name());

    for (WorkView job : changeJobs(scopes)) {
      WorkFilter status = payouts.status(job.status());
      assertThat(keys(status)).contains(job.key());
      assertThat(keys(status.needingAttention()).contains(job.key()))
          .isEqualTo(job.needsAttention());
      assertThat(keys(status.notNeedingAttention()).contains(job.key()))
          .isNotEqualTo(job.needsAttention());
    }
  }

  @Test
  void everyEvent_isExportedInExactlyItsPeriod() {
    for (WorkView job : changeJobs(1)) {
      for (WorkHistoryEntry event : operator.tools().details(job).history()) {
        List<AuditEntry> entries = new ArrayList<>();
        Instant time = event.recordedAt();
        operator.tools().exportHistory(time, time.plus(1, ChronoUnit.MICROS), entries::add);

        assertThat(entries)
            .filteredOn(entry -> entry.job().map(AuditEntry.Job::key).orElse("").equals(job.key()))
            .allMatch(entry -> entry.recordedAt().equals(time))
            .extracting(AuditEntry::event)
            .contains(event.event());
      }
    }
  }

  @Test
  void references_areThoseOfTheProvider() {
    List<WorkView> jobs = changeJobs(1);
    Map<UUID, String> references = operator.references(jobs);

    assertThat(
            jobs.stream()
                .filter(job -> references.containsKey(job.workId()))
                .collect(Collectors.toMap(WorkView::key, job -> references.get(job.workId()))))
        .isEqualTo(
            Map.of(
                "paid", "po_paid",
                "resolved", "po_resolved",
                "pending", "po_pending",
                "settled", "po_settled",
                "overdue", "po_overdue"));
  }

  /** Returns jobs in many states, which lie far apart among the jobs of another contract. */
  private List<WorkView> changeJobs(int scopes) {
    WorkRows others = WorkRows.of(store.database, other).inScopes("'tenant-' || n % " + scopes);
    for (String key : KEYS) {
      queue.enqueueAndCommit(payout.request(key, ""));
      others.writeSucceeded(30);
    }
    store
        .worker(
            payout,
            work ->
                switch (work.key()) {
                  case "paid" -> Outcome.applied("", "po_paid");
                  case "declined" -> WorkExit.failedWithoutEffect("declined");
                  case "retrying" -> WorkExit.retryBeforeEffect("http_503");
                  case "lost", "resolved" -> WorkExit.ambiguous("timeout");
                  default -> Outcome.pending("po_" + work.key(), Duration.ofDays(1));
                })
        .runOnce(KEYS.size(), Duration.ofMinutes(5));
    for (String key : List.of("queued", "canceled")) {
      queue.enqueueAndCommit(payout.request(key, ""));
      others.writeSucceeded(30);
    }
    queue.cancel(payout, "canceled");
    queue.reportOutcome(payout, "po_settled", Outcome.applied(""));
    operator.resolve(
        WorkFilter.byKey("resolved").scope("tenant-0"), Outcome.applied("", "po_resolved"), AUDIT);
    store.database.execute(
        "UPDATE durable.dispatch SET due_at = clock_timestamp() WHERE reference = 'po_overdue'");
    // Other scopes may be empty.
    store.database.execute(
        "INSERT INTO durable.scope (scope_key, scope_id) SELECT durable.scope_key('tenant-' || n), 'tenant-' || n FROM generate_series(0, %d - 1) n ON CONFLICT DO NOTHING"
            .formatted(scopes));
    List<WorkView> jobs = operator.list(WorkFilter.all().contract(payout.name()), 100);
    assertThat(jobs).hasSize(KEYS.size() + 2);
    return jobs;
  }

  private List<String> keys(WorkFilter filter) {
    List<String> keys = new ArrayList<>();
    UUID cursor = null;
    do {
      SearchResult page = operator.search(filter, 50, cursor);
      page.jobs().forEach(job -> keys.add(job.key()));
      cursor = page.next().orElse(null);
    } while (cursor != null);
    return keys;
  }
}

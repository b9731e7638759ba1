package dev.handofffence.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Schedule;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.Application;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.ScheduleView;
import dev.handofffence.testing.WireProxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Fires many subscriptions that are due at the same time, beside other schedules. */
@Tag("slow")
class BillingDayTest {
  private static final int SUBSCRIPTIONS = 600;
  private static final Instant BILLING_TIME = Instant.parse("2101-01-01T09:00:00Z");

  @AutoClose private final Store store = new Store();
  private final WorkQueue queue = store.queue();
  @AutoClose private final WireProxy proxy = store.database.proxy();
  private final DataSource runtime = store.database.through(proxy, DurableDatabase.RUNTIME);
  private final WorkContract<String, String> contract =
      Store.testContract(ProviderSafety.MANUAL_RESOLUTION);

  private boolean hasScopePerSubscription;

  /** No job runs, so that only the firing is observed. */
  @BeforeEach
  void pauseJobs() {
    store.operator().flow().pause(FlowTarget.all(), AuditInfo.reason("test"));
  }

  @Test
  void subscriptions_shareTheirRoundTrips() throws SQLException {
    subscribe(0, SUBSCRIPTIONS);

    fireAt(BILLING_TIME.plusSeconds(1), contract);

    assertThat(query("SELECT count(*) FROM durable.work WHERE idempotency_key LIKE '%@2101-01'"))
        .isEqualTo(SUBSCRIPTIONS);
    assertThat(
            query(
                """
                SELECT count(*) FROM durable.schedule s JOIN durable.work w ON w.work_id = s.last_work_id
                WHERE w.idempotency_key = s.name || '@2101-01' AND s.next_label = '2101-02'
                """))
        .isEqualTo(SUBSCRIPTIONS);
    assertThat(proxy.counts().roundTrips()).isBetween(1L, (long) SUBSCRIPTIONS);
  }

  /** A transaction fires the schedules of only one scope. */
  @Test
  void subscriptionWithItsOwnScope_takesSixRoundTrips() throws SQLException {
    hasScopePerSubscription = true;
    subscribe(0, 99); // fits into one poll; with more, the time decides how many turns find nothing

    fireAt(BILLING_TIME.plusSeconds(1), contract);

    assertThat(query("SELECT count(*) FROM durable.work")).isEqualTo(99);
    assertThat(proxy.counts().roundTrips()).isBetween(99L, 7L * 99);
  }

  @Tag("nightly")
  @ParameterizedTest
  @CsvSource({
    "frequent, other, false",
    "frequent, other, true",
    "later, default, false",
    "later, other, false"
  })
  void otherSchedule_doesNotWaitInAnyScope(String kind, String scope, boolean ownScopes)
      throws SQLException {
    otherSchedule_doesNotWaitForTheSubscriptions(kind, scope, ownScopes);
  }

  /** The other schedule is stored in the middle, so that neither end of the backlog has it. */
  @ParameterizedTest
  @CsvSource({"frequent, default, false", "no catch-up, default, false", "later, other, true"})
  void otherSchedule_doesNotWaitForTheSubscriptions(String kind, String scope, boolean ownScopes)
      throws SQLException {
    hasScopePerSubscription = ownScopes;
    var request = contract.request("other", "");
    Schedule other =
        switch (kind) {
          case "frequent" -> Schedule.every(Duration.ofMinutes(30), request);
          case "later" -> Schedule.daily(LocalTime.of(9, 0, 1), "UTC", request);
          default -> Schedule.cron("0 9 * * *", "UTC", request).catchUp(Schedule.CatchUp.NONE);
        };
    subscribe(0, SUBSCRIPTIONS / 2);
    queue.scope(scope).schedule(other.startingAt(BILLING_TIME));
    subscribe(SUBSCRIPTIONS / 2, SUBSCRIPTIONS);

    fireAt(BILLING_TIME.plusSeconds(2), contract);

    assertThat(jobsBeforeTheOther()).isLessThanOrEqualTo(100);
  }

  @Test
  void frequentScheduleOfAnEarlierRelease_isUrgentAfterItsNextRun() throws SQLException {
    subscribe(0, SUBSCRIPTIONS / 2);
    Instant start = BILLING_TIME.minus(Duration.ofMinutes(30));
    queue.schedule(
        Schedule.every(Duration.ofMinutes(30), contract.request("other", "")).startingAt(start));
    store.database.execute("UPDATE durable.schedule SET urgent = DEFAULT");
    fireAt(start, contract);
    subscribe(SUBSCRIPTIONS / 2, SUBSCRIPTIONS);

    fireAt(BILLING_TIME.plusSeconds(2), contract);

    assertThat(jobsBeforeTheOther()).isLessThanOrEqualTo(100);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void brokenSubscription_failsAlone(boolean failsInTheDatabase) throws SQLException {
    subscribe(0, 40);
    if (failsInTheDatabase) {
      store.database.execute(
          "ALTER TABLE durable.work ADD CHECK (idempotency_key NOT LIKE 'subscription-17@%')");
    }
    WorkContract<String, String> upgraded =
        contract
            .version(2)
            .upgrade(
                1,
                String.class,
                payload -> {
                  if (!failsInTheDatabase && payload.equals("plan 17")) {
                    throw new IllegalArgumentException("unknown plan");
                  }
                  return payload;
                });

    fireAt(BILLING_TIME.plusSeconds(120), upgraded);

    assertThat(query("SELECT count(*) FROM durable.work")).isEqualTo(39);
    List<ScheduleView> schedules = store.operator().schedules().list("", 100);
    assertThat(schedules)
        .filteredOn(each -> each.status() != ScheduleView.Status.ACTIVE)
        .singleElement()
        .satisfies(broken -> {
          assertThat(broken.name()).isEqualTo("subscription-17");
          assertThat(broken.status()).isEqualTo(ScheduleView.Status.FAILING);
          assertThat(broken.nextRunAt()).isEqualTo(BILLING_TIME);
        });
  }

  private void subscribe(int from, int to) throws SQLException {
    try (Connection tx = store.runtime().getConnection()) {
      tx.setAutoCommit(false);
      for (int i = from; i < to; i++) {
        var request = contract.request("subscription-" + i, "plan " + i);
        queue
            .scope(hasScopePerSubscription ? "customer-" + i : "default")
            .in(tx)
            .schedule(
                Schedule.monthly(1, LocalTime.of(9, 0), "UTC", request).startingAt(BILLING_TIME));
      }
      tx.commit();
    }
  }

  private void fireAt(Instant time, WorkContract<String, String> version) {
    store.database.execute(
        """
        UPDATE durable.schedule SET clock_offset = t, due_at = due_at + clock_offset - t
        FROM make_interval(secs => %d - extract(epoch FROM now())) t
        """
            .formatted(time.getEpochSecond()));
    var definition = Application.definition(version, work -> Outcome.applied("paid"));
    var result = store.builder(runtime).register(definition).runOnce(1, Duration.ofMinutes(2));
    assertThat(result.stoppedBy()).isEmpty();
  }

  private int jobsBeforeTheOther() {
    return query(
        """
        SELECT (SELECT count(*) FROM durable.work w WHERE w.enqueued_at < o.enqueued_at)
        FROM durable.work o WHERE o.idempotency_key LIKE 'other@%' ORDER BY o.enqueued_at DESC LIMIT 1
        """);
  }

  private int query(String sql) {
    return Integer.parseInt(store.database.queryValue(sql));
  }
}

package dev.handofffence.failover;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Schedule;
import dev.handofffence.WorkState;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresCluster;
import dev.handofffence.worker.Worker;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Restores a backup and changes the timing of two weekly schedules before any worker has detected
 * the restore. The change fires the overdue runs of the restored definitions.
 */
@Tag("slow")
class TimingChangeAfterRestoreTest {
  @AutoClose
  private static final PostgresCluster SERVER =
      PostgresCluster.startPrimary(Map.of("fsync", "off"));

  private final DataSource database = SERVER.dataSource("shop", "shop");
  private final Instant firstRunAt = Instant.now().plus(Duration.ofHours(20));
  private final List<Schedule> original = weekly(firstRunAt);
  private final List<Schedule> changed = weekly(firstRunAt.plus(Duration.ofHours(1)));
  private Merchant merchant;

  @BeforeEach
  void storeSchedulesAndTakeBackup() {
    SERVER.run(
        "psql",
        "-c",
        "DROP DATABASE IF EXISTS shop (FORCE)",
        "-c",
        "DROP USER IF EXISTS shop; CREATE USER shop");
    SERVER.run("createdb", "--owner=shop", "shop");
    WorkStore.of(database).deploy();
    merchant = new Merchant(database, database, database, database);
    original.forEach(merchant.queue::schedule);
    SERVER.run("pg_dump", "--dbname=shop", "--format=custom", "--file=shop.dump");
  }

  @Test
  void changeInItsOwnTransaction_repeatsNoCharge() {
    loseTwoRunsPerSchedule();
    changed.forEach(merchant.queue::schedule);
    assertLostRunsAreSuspended();
  }

  @Test
  void changeInTheCallersTransaction_repeatsNoCharge() throws SQLException {
    loseTwoRunsPerSchedule();
    try (Connection tx = database.getConnection()) {
      tx.setAutoCommit(false);
      tx.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
      changed.forEach(merchant.queue.in(tx)::schedule);
      tx.commit();
    }
    assertLostRunsAreSuspended();
  }

  @Test
  void changeAtWorkerStartup_repeatsNoCharge() {
    loseTwoRunsPerSchedule();
    Worker.Builder worker = merchant.worker();
    changed.forEach(worker::schedule);
    assertThat(worker.runOnce(100, Merchant.TIMEOUT).stoppedBy()).isEmpty();
    assertLostRunsAreSuspended();
  }

  /**
   * If the restore also loses the timing change, the old timing produces a run with a provider key
   * that the provider has never seen.
   */
  @ParameterizedTest
  @CsvSource({"true, 0", "false, 2"})
  void repeatingALostChange_repeatsNoCharge(boolean deleteFirst, int suspendedJobs) {
    changed.forEach(merchant.queue::schedule);
    advanceDays(1);
    merchant.run();
    restore();
    advanceDays(1);
    if (deleteFirst) {
      changed.forEach(schedule -> merchant.queue.unschedule(schedule.name()));
    }
    changed.forEach(merchant.queue::schedule);
    merchant.run();
    assertThat(merchant.totalCharges(MANUAL_RESOLUTION)).isOne();
    assertThat(merchant.totalCharges(PROVIDER_KEYED)).isOne();
    assertThat(merchant.operator.list(WorkFilter.byState(WorkState.SUSPENDED), 10))
        .hasSize(suspendedJobs);
  }

  /** Charges runs that are 10 and 3 days old, so their idempotency windows have passed. */
  private void loseTwoRunsPerSchedule() {
    advanceDays(11);
    merchant.run();
    merchant.expireKeys();
    restore();
    advanceDays(11);
  }

  private void assertLostRunsAreSuspended() {
    merchant.run();
    assertThat(merchant.totalCharges(MANUAL_RESOLUTION)).isEqualTo(2);
    assertThat(merchant.totalCharges(PROVIDER_KEYED)).isEqualTo(2);
    assertThat(merchant.operator.list(WorkFilter.byState(WorkState.SUSPENDED), 10)).hasSize(4);
  }

  private void restore() {
    SERVER.run("psql", "-c", "DROP DATABASE shop (FORCE)");
    SERVER.run("createdb", "--owner=shop", "shop");
    SERVER.run("pg_restore", "--dbname=shop", "shop.dump");
    merchant.operator.flow().resume(FlowTarget.all(), Merchant.AUDIT);
  }

  private void advanceDays(int days) {
    DSL.using(database, SQLDialect.POSTGRES)
        .execute(
            "UPDATE durable.schedule SET clock_offset = clock_offset + t, due_at = due_at - t FROM make_interval(hours => ?) t",
            24 * days);
  }

  private static List<Schedule> weekly(Instant start) {
    return Stream.of(MANUAL_RESOLUTION, PROVIDER_KEYED)
        .map(safety ->
            Schedule.every(
                    Duration.ofDays(7), Merchant.contract(safety).request(safety.name(), "10 EUR"))
                .startingAt(start)
                .catchUp(Schedule.CatchUp.ALL))
        .toList();
  }
}

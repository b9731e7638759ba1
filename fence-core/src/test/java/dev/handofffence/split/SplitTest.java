package dev.handofffence.split;

import static dev.handofffence.split.Tenants.CHARGE;
import static dev.handofffence.split.Tenants.SPLIT;
import static dev.handofffence.split.Tenants.TIMEOUT;
import static dev.handofffence.split.Tenants.assertRefused;
import static dev.handofffence.split.Tenants.request;
import static dev.handofffence.split.Tenants.sql;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.handofffence.Problem;
import dev.handofffence.Schedule;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore;
import dev.handofffence.store.WorkStore.Finding;
import dev.handofffence.testing.PostgresServer;
import dev.handofffence.worker.Worker;
import dev.handofffence.worker.WorkerHealth;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Splits a store by copying its database, both as documented and with the likely mistakes. */
@Tag("slow")
class SplitTest {

  private final PostgresServer server = PostgresServer.shared();
  @AutoClose private final DurableDatabase database = DurableDatabase.fresh();
  private final DataSource original = server.superuser(database.name());
  private final String copyName = database.name() + "_copy";
  private final Tenants tenants = new Tenants();

  @AfterEach
  void dropCopy() {
    sql(server.superuser("postgres"), "DROP DATABASE IF EXISTS " + copyName + " WITH (FORCE)");
  }

  @Test
  void documentedProcedure_sendsEachEffectOnce() {
    SplitProcedure.verify(original, this::copy);
  }

  @Test
  void changesBetweenTheCopyAndTheMark_areReportedAndKept() {
    WorkQueue queue = WorkQueue.of(DSL.using(original, SQLDialect.POSTGRES)).scope("moves");
    queue.enqueueAllAndCommit(
        List.of(
            request("sent"),
            request("unchanged").delay(Duration.ofDays(1)),
            request("canceled").delay(Duration.ofDays(1))));
    DataSource stale = copy();
    tenants.runOnce(original);
    queue.cancel(CHARGE, "canceled");
    WorkStore.of(original)
        .eraseWork("moves", CHARGE.name(), "sent", AuditInfo.reason("request").actor("olga"));
    queue.enqueueAndCommit(request("late"));
    WorkOperator.of(original).markScopeMoved("moves", SPLIT);

    assertThat(messages(WorkStore.of(stale).compareWithCopy(original)))
        .singleElement()
        .asString()
        .contains(
            "In scope moves, this database lacks",
            "(3)",
            "charge sent",
            "charge canceled",
            "charge late")
        .doesNotContain("unchanged");

    dropCopy();
    DataSource copy = copy();
    WorkOperator.of(copy).unmarkScopeMoved("moves", SPLIT);
    assertThat(WorkStore.of(original).compareWithCopy(copy)).isEmpty();
    tenants.runOnce(original);
    tenants.runOnce(copy);
    assertThat(tenants.charges).isEqualTo(Map.of("moves/sent", 1, "moves/late", 1));
  }

  @Test
  void copyThatPrecedesTheMark_isRefusedAtTheTakeoverEvenIfNoJobHasChanged() {
    WorkQueue queue = WorkQueue.of(DSL.using(original, SQLDialect.POSTGRES)).scope("moves");
    queue.schedule(
        Schedule.every(Duration.ofDays(30), CHARGE.request("subscription", "scheduled")));
    DataSource stale = copy();
    queue.unschedule("subscription");
    WorkOperator.of(original).markScopeMoved("moves", SPLIT);

    assertRefused(
        Problem.INVALID_REQUEST, () -> WorkOperator.of(stale).unmarkScopeMoved("moves", SPLIT));
  }

  @Test
  void scopeMarkedOnBothCopies_losesNothing() {
    WorkQueue.of(DSL.using(original, SQLDialect.POSTGRES))
        .scope("moves")
        .enqueueAndCommit(request("order"));
    DataSource copy = copy();
    assertThat(messages(WorkStore.of(original).compareWithCopy(copy)))
        .containsExactly("Both databases own scope moves, so both can send its jobs.");
    for (DataSource each : List.of(original, copy)) {
      WorkOperator.of(each).markScopeMoved("moves", SPLIT);
      tenants.runOnce(each);
    }

    assertThat(tenants.charges).isEmpty();
    assertThat(messages(WorkStore.of(original).compareWithCopy(copy)))
        .containsExactly("Neither database owns scope moves, so its jobs do not run.");

    WorkOperator.of(copy).unmarkScopeMoved("moves", SPLIT);
    tenants.runOnce(original);
    tenants.runOnce(copy);
    assertThat(tenants.charges).isEqualTo(Map.of("moves/order", 1));
    assertThat(tenants.callbacks).isEqualTo(Map.of("moves/order", 1));
  }

  @Test
  void declaredSchedule_firesOnlyWhereTheDefaultScopeLives() {
    Schedule schedule =
        Schedule.every(Duration.ofDays(300), CHARGE.request("invoice", "scheduled"));
    tenants.worker(original).schedule(schedule).runOnce(1, TIMEOUT);
    tenants.charges.clear();
    WorkOperator.of(original).schedules().runNow("default", "invoice", SPLIT);
    DataSource copy = copy();
    WorkOperator.of(copy).markScopeMoved("default", SPLIT);

    Schedule changed = Schedule.every(Duration.ofDays(200), CHARGE.request("invoice", "scheduled"));
    try (Worker worker = tenants.worker(copy).schedule(changed).start()) {
      WorkQueue.of(DSL.using(copy, SQLDialect.POSTGRES))
          .scope("other")
          .enqueueAndCommit(request("order"));
      await()
          .atMost(TIMEOUT)
          .until(
              () ->
                  tenants.callbacks.containsKey("other/order")
                      && worker.health().state() == WorkerHealth.State.HEALTHY);
      assertThat(messages(WorkStore.of(copy).diagnose(TIMEOUT)))
          .noneMatch(message -> message.contains("declaration"));
    }
    tenants.worker(copy).schedule(schedule).runOnce(10, TIMEOUT);
    tenants.worker(original).schedule(schedule).runOnce(10, TIMEOUT);

    assertThat(tenants.charges).isEqualTo(Map.of("default/scheduled", 1, "other/order", 1));
  }

  @Test
  @SuppressWarnings("try") // the worker only has to run
  void doctor_reportsALiveCopyOnTheSameServer() {
    DataSource copy = copy();
    assertThat(messages(WorkStore.of(original).diagnose(TIMEOUT)))
        .noneMatch(message -> message.contains(copyName));

    try (Worker worker = tenants.worker(copy).start()) {
      await()
          .atMost(TIMEOUT)
          .untilAsserted(
              () ->
                  assertThat(messages(WorkStore.of(original).diagnose(TIMEOUT)))
                      .contains(
                          "Workers are running in database "
                              + copyName
                              + ", which has a copy of this store: both copies can send the same job."));
      assertThat(messages(WorkStore.of(copy).diagnose(TIMEOUT)))
          .noneMatch(message -> message.contains("has a copy"));
    }
  }

  @Test
  void comparison_refusesTheSameDatabaseAndAnotherStore() {
    assertRefused(
        Problem.INVALID_REQUEST, () -> WorkStore.of(original).compareWithCopy(database.operator()));
    DataSource copy = copy();
    sql(copy, "UPDATE durable.store SET store_id = gen_random_uuid()");
    assertRefused(Problem.STORE_MISMATCH, () -> WorkStore.of(original).compareWithCopy(copy));
  }

  private DataSource copy() {
    DataSource admin = server.superuser("postgres");
    sql(
        admin,
        "SELECT pg_terminate_backend(pid, 300000) FROM pg_stat_activity WHERE datname = '"
            + database.name()
            + "'");
    sql(admin, "CREATE DATABASE " + copyName + " TEMPLATE " + database.name());
    return server.superuser(copyName);
  }

  private static List<String> messages(List<Finding> findings) {
    return findings.stream().map(Finding::message).toList();
  }
}

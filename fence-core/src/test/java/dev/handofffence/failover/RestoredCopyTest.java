package dev.handofffence.failover;

import static dev.handofffence.failover.Merchant.AUDIT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.operator.FailoverView.Kind;
import dev.handofffence.testing.PostgresCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that real copies of a store send nothing with default settings, and that restarts do. */
@Tag("slow")
@Timeout(300)
class RestoredCopyTest extends ReplicatedStore {

  private static final String ALL_DUE =
      "UPDATE durable.dispatch SET due_at = now(), not_before = NULL";
  private static final String AGE_HEARTBEATS =
      "UPDATE durable.worker SET heartbeat_at = heartbeat_at - interval '1 hour'";

  @Test
  void dumpAndTemplate_waitForAnOperator_unlessTheTemplateWasUnused() {
    cloneAs("unused");
    merchant.enqueue("payout", Duration.ofDays(7));
    cloneAs("template");
    primary.run("pg_dump", "--schema=durable", "--format=custom", "--file=dump");
    primary.run("createdb", "dump");
    primary.run("pg_restore", "--dbname=dump", "dump");

    for (String copy : new String[] {"template", "dump"}) {
      use(copy);
      merchant.review();
      primary.run("psql", "--dbname=" + copy, "-Xc", ALL_DUE);
      merchant.run();

      assertThat(merchant.charges("payout")).as(copy).containsOnly(0);
      assertFailover(Kind.COPY, false);
    }
    merchant.operator.failovers().confirmNoDataLoss(1, AUDIT);
    merchant.run();
    assertThat(merchant.charges("payout")).containsOnly(1);

    Merchant test = newMerchant();
    use("unused");
    test.enqueue("test");
    test.run();
    assertThat(test.operator.failovers().list()).isEmpty();
    assertThat(test.charges("test")).containsOnly(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void snapshotOrPointInTimeRecovery_waitsForAnOperator(boolean isPromoted) throws IOException {
    killAWorker();
    sql(primary, AGE_HEARTBEATS);
    cutReplication();
    primary.crash();
    if (isPromoted) {
      standby.promote();
    } else {
      standby.crash();
      Files.delete(standby.dataDirectory().resolve("standby.signal"));
      standby.start();
    }

    runOn(standby);

    assertThat(merchant.charges("payout")).containsOnly(0);
    assertFailover(Kind.COPY, false);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shortCrashOrLongCleanStop_waitsForNobody(boolean isCrash) {
    killAWorker();
    if (isCrash) {
      primary.crash();
    } else {
      sql(primary, AGE_HEARTBEATS);
      primary.stop();
    }
    primary.start();

    runOn(primary);

    assertThat(merchant.charges("payout")).containsOnly(1);
    assertThat(merchant.operator.failovers().list()).isEmpty();
  }

  private void killAWorker() {
    merchant.enqueue("payout", Duration.ofDays(7));
    new Link(merchant, dataSource(DurableDatabase.RUNTIME), "worker").kill();
  }

  private void runOn(PostgresCluster server) {
    merchant.review();
    sql(server, ALL_DUE);
    merchant.run();
  }

  private void cloneAs(String name) {
    primary.run("createdb", "--maintenance-db=template1", "--template=postgres", name);
  }

  private void use(String database) {
    sources.forEach(source -> source.setDatabaseName(database));
  }
}

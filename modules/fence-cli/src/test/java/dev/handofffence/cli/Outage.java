package dev.handofffence.cli;

import dev.handofffence.testing.PostgresCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Map;

/** A failover or restore that loses every commit since this object was created. */
final class Outage {

  enum Cause {
    FAILOVER,
    RESTORE
  }

  private final Drill drill;
  private final PostgresCluster copy;

  Outage(Drill drill) {
    this.drill = drill;
    copy = drill.startStandby();
    copy.stop();
    drill.sql("SELECT pg_create_restore_point('before')");
  }

  /** Switches to the copy, which takes 40 minutes. The operator arrives two hours after that. */
  void happen(Cause cause) throws IOException {
    if (cause == Cause.RESTORE) {
      restore();
    } else {
      failOver();
    }
  }

  /** Promotes the standby while the application keeps running. */
  private void failOver() {
    // A worker notices a loss only by its own commits. If it has claimed no job since the copy was
    // made, it must have updated its counter, or it would not contradict.
    String newUpdates = "durable.worker_commit WHERE committed_at > '" + drill.now() + "'";
    Drill.await().until(() -> drill.count(newUpdates) > 0);
    drill.original.crash();
    copy.start();
    copy.promote();
    drill.connectTo(copy);
    drill.pass(Duration.ofMinutes(40));
    drill.switchAddress();
    Drill.await().until(() -> drill.count("durable.failover_answer WHERE NOT confirms") > 0);
    drill.awaitIdle();
    drill.pass(Duration.ofHours(2));
    drill.awaitIdle();
  }

  /** Recovers the base backup up to the restore point, with the original's WAL as the archive. */
  private void restore() throws IOException {
    drill.stopShop();
    drill.original.stop();
    Files.move(
        copy.dataDirectory().resolve("standby.signal"),
        copy.dataDirectory().resolve("recovery.signal"));
    copy.configure(
        Map.of(
            "restore_command", "cp \"" + drill.original.dataDirectory() + "/pg_wal/%f\" %p",
            "recovery_target_name", "before",
            "recovery_target_action", "promote"));
    copy.start();
    drill.connectTo(copy);
    Drill.await().until(() -> drill.count("pg_is_in_recovery() AS recovers WHERE recovers") == 0);
    drill.pass(Duration.ofHours(2).plusMinutes(40));
  }
}

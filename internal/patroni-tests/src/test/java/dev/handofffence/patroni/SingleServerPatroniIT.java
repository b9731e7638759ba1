package dev.handofffence.patroni;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.testing.PostgresCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/** Tests the events that need no standby. Mounting the small disk needs root or {@code sudo}. */
class SingleServerPatroniIT extends Events {

  private Path disk;

  @Override
  Cluster startCluster() throws IOException {
    Cluster single = new Cluster("single", 1, /* isSynchronous= */ false);
    disk = Files.createDirectories(single.nodes.get(0).directory);
    assertThat(asRoot("mount -t tmpfs -o size=220m tmpfs '" + disk + "'")).isEmpty();
    return single.start();
  }

  /** Stops the server first, because its process ID is in a file on the disk. */
  @AfterAll
  @Override
  void stop() throws IOException {
    super.stop();
    asRoot("umount --lazy '" + disk + "'");
  }

  @Test
  void diskIsFull() throws IOException {
    deploy(/* declaresSynchronous= */ false);
    startWorkers(url);
    Path filler = disk.resolve("filler");
    Programs.run(List.of("dd", "if=/dev/zero", "of=" + filler, "bs=8k", "count=30000"));
    Programs.pass(60);
    Files.delete(filler);
    assertThat(shop.judge().forAnOperator()).isEmpty();
  }

  /** The restore looks like a promotion under the declaration, and the workers contradict. */
  @Test
  void restoreToAnEarlierTime() throws IOException {
    try (PostgresCluster primary =
            PostgresCluster.startPrimary(Map.of("fsync", "off", "wal_keep_size", "128MB"));
        PostgresCluster backup = primary.startStandby(Map.of())) {
      backup.stop();
      String both =
          "jdbc:postgresql://127.0.0.1:%d,127.0.0.1:%d/postgres?targetServerType=primary&%s"
              .formatted(primary.port(), backup.port(), Cluster.DRIVER);
      try (Shop restored = new Shop(database, both, both, /* declaresSynchronous= */ true)) {
        restored.startWorker(both);
        restored.takeOrders();
        primary.run("psql", "-c", "SELECT pg_create_restore_point('before')");
        Programs.pass(15);
        backup.configure(
            Map.of("recovery_target_name", "before", "recovery_target_action", "pause"));
        backup.start();
        Programs.await(
            "the recovery",
            () -> backup.run("psql", "-XAtc", "SELECT pg_is_wal_replay_paused()").equals("t"));
        primary.stop();
        backup.promote();
        assertWorkerContradicts(restored.judge());
      }
    }
  }

  private static String asRoot(String command) throws IOException {
    String prefix = "root".equals(System.getProperty("user.name")) ? "" : "sudo -n ";
    return Programs.run(List.of("sh", "-c", prefix + command));
  }
}

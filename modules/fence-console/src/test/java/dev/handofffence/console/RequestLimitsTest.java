package dev.handofffence.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the limits on the database work and the log output that requests can cause. */
@Timeout(300)
class RequestLimitsTest {

  @AutoClose private final ConsoleFixture console = new ConsoleFixture();

  @Test
  void diagnostics_needAFormAndThePermissionToOperate() {
    assertThat(console.get("anna", "/store?diagnose=1").body()).contains("Run diagnostics");
    assertThat(console.get("vera", "/store").body()).doesNotContain("Run diagnostics");
    assertThat(console.post("vera", "/diagnostics", diagnosticsForm()).statusCode()).isEqualTo(403);
    assertThat(console.post("anna", "/diagnostics", Map.of()).statusCode()).isEqualTo(403);
  }

  /** Another user's form is refused with 403 too, so the status does not show the cause. */
  @Test
  void diagnostics_areRefusedToAViewerForLackOfPermission() {
    assertThat(console.post("vera", "/diagnostics", diagnosticsForm()).body())
        .contains("You have read-only access.");
  }

  @Test
  void diagnostics_runOneAtATime() throws SQLException {
    Map<String, String> form = diagnosticsForm();
    CompletableFuture<Integer> first;
    try (Connection lock = lock("durable.work")) {
      first =
          CompletableFuture.supplyAsync(
              () -> console.post("anna", "/diagnostics", form).statusCode());
      console.awaitBlockedSession();

      assertThat(console.post("anna", "/diagnostics", form).statusCode()).isEqualTo(429);
      lock.rollback();
    }
    assertThat(first.join()).isEqualTo(200);
    assertThat(console.post("anna", "/diagnostics", form).statusCode()).isEqualTo(200);
  }

  @Test
  void viewers_holdTwoConnections_andDoNotLockOutOperators() throws Exception {
    FenceConsole pages = FenceConsole.of(console.dataSource("operator"));
    ConsoleRequest request = ConsoleRequest.of("GET", "", "/workers", ConsoleUser.viewer("vera"));
    List<Thread> viewers =
        Stream.generate(() -> new Thread(() -> pages.handle(request))).limit(8).toList();
    try (Connection lock = lock("durable.worker")) {
      viewers.forEach(Thread::start);
      ConsoleFixture.await(() -> blockedSessions() + waitingForTheirTurn(viewers) == 8);

      assertThat(blockedSessions()).isEqualTo(2);
      var anna = ConsoleUser.of("anna", Set.of(ConsoleUser.Permission.OPERATE));
      assertThat(pages.handle(ConsoleRequest.of("GET", "", "/schedules", anna)).status())
          .isEqualTo(200);
      lock.rollback();
    }
    for (Thread viewer : viewers) {
      viewer.join();
    }
  }

  @Test
  @Tag("slow")
  void refusals_areLoggedAtABoundedRate() {
    PrintStream original = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    long startedAt = System.nanoTime();
    System.setErr(new PrintStream(log, true, UTF_8));
    try {
      console.get("nobody", "/");
      console.post("vera", "/work/x%0Aforged", Map.of());
      for (int i = 0; i < 100; i++) {
        console.post("anna", "/workers", Map.of("token", "hush"));
      }
    } finally {
      System.setErr(original);
    }

    long minutes = 1 + (System.nanoTime() - startedAt) / 60_000_000_000L;
    assertThat(log.toString(UTF_8))
        .contains("Authentication required", "vera", "read-only", "anna", "expired or is invalid")
        .doesNotContain("hush", "\nforged");
    assertThat(log.toString(UTF_8).lines().count()).isLessThanOrEqualTo(10 * minutes);
  }

  /** A request that has given up waiting counts too. */
  private static long waitingForTheirTurn(List<Thread> threads) {
    return threads.stream()
        .filter(thread ->
            !thread.isAlive()
                || Stream.of(thread.getStackTrace())
                    .anyMatch(frame -> frame.getClassName().endsWith(".Semaphore")))
        .count();
  }

  private int blockedSessions() {
    return console.countOtherSessions("wait_event_type = 'Lock'");
  }

  private Map<String, String> diagnosticsForm() {
    return ConsoleFixture.form(console.get("anna", "/store"), "/diagnostics\"");
  }

  private Connection lock(String table) throws SQLException {
    Connection connection = console.connect();
    connection.setAutoCommit(false);
    try (var statement = connection.createStatement()) {
      statement.execute("LOCK " + table);
    }
    return connection;
  }
}

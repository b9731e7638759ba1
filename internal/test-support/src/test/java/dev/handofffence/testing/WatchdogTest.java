package dev.handofffence.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Tests that a hanging test ends its JVM, and that a long test gets the time that it declares. */
class WatchdogTest {

  @Test
  void watchdog_isRegistered() {
    assertThat(ServiceLoader.load(TestExecutionListener.class))
        .hasAtLeastOneElementOfType(Watchdog.class);
  }

  @Test
  void limit_followsTheLongestTimeoutAndEndsWithTheTest() {
    List<String> limits = new ArrayList<>();
    List<Future<?>> timers = new ArrayList<>();

    run(
        Lengthy.class,
        (test, limit) -> {
          limits.add(test.replaceFirst(".*\\$", "") + ' ' + limit.toMinutes());
          Future<?> timer = new CompletableFuture<>();
          timers.add(timer);
          return timer;
        });

    assertThat(limits)
        .contains("JUnit Jupiter 15", "Lengthy.plain 65", "Lengthy.longer 125")
        .containsSubsequence("Lengthy 65", "Lengthy 65", "Lengthy 65");
    assertThat(timers).allMatch(Future::isCancelled);
  }

  @Test
  @Tag("slow")
  void blockedSocket_endsTheJvmWithTheNameOfTheTest(@TempDir Path folder) throws Exception {
    Path log = folder.resolve("log");
    ProcessBuilder builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            Blocked.class.getName());
    builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    Process jvm = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      assertThat(jvm.waitFor(5, TimeUnit.MINUTES)).isTrue();
      assertThat(jvm.exitValue()).isOne();
      assertThat(Files.readString(log)).contains("Blocked.accept has not finished", "\"main\"");
    } finally {
      jvm.destroyForcibly();
    }
  }

  private static void run(Class<?> tests, Watchdog.Timer timer) {
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request().selectors(selectClass(tests)).build(),
            new Watchdog(timer));
  }

  @Timeout(value = 1, unit = TimeUnit.HOURS)
  abstract static class Base {
    @Test
    void plain() {}
  }

  static class Lengthy extends Base {
    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    void longer() {}
  }

  /** Blocks only in its own JVM, because an IDE also finds this class. */
  static class Blocked {
    private static boolean hasOwnJvm;

    public static void main(String[] arguments) {
      hasOwnJvm = true;
      run(
          Blocked.class,
          (test, limit) ->
              Watchdog.scheduleExit(
                  test, test.endsWith("accept") ? Duration.ofMillis(200) : limit));
    }

    @Test
    void accept() throws IOException {
      if (hasOwnJvm) {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
          socket.accept().close();
        }
      }
    }
  }
}

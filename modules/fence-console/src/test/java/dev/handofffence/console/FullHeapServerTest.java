package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/** Runs the console's server in a JVM whose heap is full for a while. */
class FullHeapServerTest {
  private static final AtomicReference<Object> BALLAST = new AtomicReference<>();

  @Test
  void threads_surviveAndEndWithTheServer() throws Exception {
    Process child =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx32m",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                FullHeapServerTest.class.getName())
            .redirectErrorStream(true)
            .start();
    try {
      assertThat(child.waitFor(5, TimeUnit.MINUTES)).as("the JVM has exited").isTrue();
      assertThat(child.inputReader().lines()).contains("dead threads: []", "status: 200");
    } finally {
      child.destroyForcibly();
    }
  }

  public static void main(String[] arguments) throws Exception {
    Set<Thread> earlier = Thread.getAllStackTraces().keySet();
    try (ConsoleServer server =
        ConsoleServer.start(
            FenceConsole.of(new PGSimpleDataSource()),
            new InetSocketAddress("localhost", 0),
            "",
            headers -> Optional.of(ConsoleUser.viewer("vera")))) {
      List<Thread> threads =
          Thread.getAllStackTraces().keySet().stream()
              .filter(thread -> !thread.isDaemon() && !earlier.contains(thread))
              .toList();

      fillHeap();

      List<Thread> dead = threads.stream().filter(thread -> !thread.isAlive()).toList();
      System.out.println("dead threads: " + dead);
      if (dead.isEmpty()) {
        URI page = URI.create("http://localhost:" + server.address().getPort() + "/console.css");
        var request = (HttpURLConnection) page.toURL().openConnection();
        System.out.println("status: " + request.getResponseCode());
      }
    }
  }

  /** Keeps the heap full for two seconds. The server's threads wake up once a second. */
  private static void fillHeap() throws InterruptedException {
    for (int size = 1 << 20; size > 0; size /= 4) {
      allocateUntilFull(size);
    }
    for (int i = 0; i < 10; i++) {
      allocateUntilFull(1);
      Thread.sleep(200); // Awaitility would allocate
    }
    BALLAST.set(null);
  }

  private static void allocateUntilFull(int size) {
    try {
      while (true) {
        Object[] block = new Object[size];
        block[0] = BALLAST.get();
        BALLAST.set(block);
      }
    } catch (OutOfMemoryError expected) {
      // No block of this size fits any more.
    }
  }
}

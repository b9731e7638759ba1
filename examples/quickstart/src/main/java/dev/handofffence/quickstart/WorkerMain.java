package dev.handofffence.quickstart;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.WorkListener;
import dev.handofffence.WorkQueue;
import dev.handofffence.quickstart.Breakpoints.Point;
import dev.handofffence.worker.Worker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/** A worker in a process of its own, so that the demo can kill it. */
public final class WorkerMain {

  private WorkerMain() {}

  /** Starts a process that runs {@link #main}. */
  static Process start(HikariDataSource database, URI provider) throws IOException {
    // The crashes cause warnings, which would interrupt the stories.
    String logLevel = System.getenv().getOrDefault("WORKER_LOG", "off");
    ProcessBuilder command =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=" + logLevel,
                "-Dquickstart.lease=" + ChargeCard.LEASE.toSeconds(),
                WorkerMain.class.getName(),
                database.getJdbcUrl(),
                provider.toString())
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.INHERIT);
    // Other users can read a process's arguments, but not its environment.
    Map<String, String> environment = command.environment();
    environment.put("DATABASE_PASSWORD", database.getPassword());
    environment.put("CLASSPATH", System.getProperty("java.class.path"));
    return command.start();
  }

  /**
   * Runs jobs until the demo exits, which closes this process's standard input.
   *
   * @param args the JDBC URL and the provider's URL
   */
  public static void main(String[] args) throws IOException {
    HikariDataSource database = new HikariDataSource();
    database.setJdbcUrl(args[0]);
    database.setPassword(System.getenv("DATABASE_PASSWORD"));
    ProviderClient provider = new ProviderClient(URI.create(args[1]));
    WorkQueue queue =
        WorkQueue.builder(DSL.using(database, SQLDialect.POSTGRES))
            .listener(new BreakpointListener(provider))
            .build();

    var _ =
        Worker.builder(queue)
            .register(ChargeCard.definition(provider), OtherJobs.invoiceExport())
            .concurrency(4)
            .pollInterval(Duration.ofMillis(20), Duration.ofMillis(200))
            .start();

    System.in.readAllBytes();
    Runtime.getRuntime().halt(0);
  }

  /** A listener runs on the job's thread, so it can hold the job without a change to its code. */
  private record BreakpointListener(ProviderClient provider) implements WorkListener {

    @Override
    public void onAttemptStarted(Event event) {
      pass(Point.BEFORE_HANDOFF);
    }

    @Override
    public void onHandoff(Event event) {
      if (event.code().equals(Optional.of("prepared"))) {
        pass(Point.AFTER_HANDOFF);
      }
    }

    private void pass(Point point) {
      try {
        provider.pass(point);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}

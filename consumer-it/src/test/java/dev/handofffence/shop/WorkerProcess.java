package dev.handofffence.shop;

import dev.handofffence.TransactionRunner;
import dev.handofffence.WorkQueue;
import dev.handofffence.testing.PostgresServer;
import dev.handofffence.worker.Worker;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.TransactionalCallable;
import org.jooq.impl.DSL;

/** A worker in a child JVM that pauses at a given point until resumed. */
final class WorkerProcess implements AutoCloseable {

  /** Pause points, in execution order. */
  enum Point {
    CLAIMED,
    HANDOFF_NOT_COMMITTED,
    HANDOFF_COMMITTED,
    CHARGED,
    OUTCOME_NOT_RECORDED,
    CALLBACK_NOT_COMMITTED
  }

  private final Process process;
  private final BufferedReader output;

  private WorkerProcess(Process process) {
    this.process = process;
    this.output = process.inputReader(StandardCharsets.UTF_8);
  }

  /** Starts a worker and returns when it has reached the point. */
  static WorkerProcess startAndPauseAt(Point point, String database) throws IOException {
    WorkerProcess worker =
        new WorkerProcess(jvm(WorkerProcess.class, point.name(), database).start());
    worker.await(point.name());
    return worker;
  }

  /** Configures a JVM with the class path and database server of the tests. */
  static ProcessBuilder jvm(Class<?> main, String... arguments) {
    ProcessBuilder builder =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dorg.jooq.no-logo=true",
                "-Dorg.jooq.no-tips=true",
                "-cp",
                classPath(),
                main.getName())
            .redirectError(ProcessBuilder.Redirect.INHERIT);
    builder.environment().put("FENCE_TEST_JDBC_URL", PostgresServer.shared().superuserUrl());
    builder.command().addAll(List.of(arguments));
    return builder;
  }

  /**
   * Returns a class path for a child JVM. It includes this JVM's module path, because the tests may
   * run as a module.
   */
  private static String classPath() {
    return Stream.of(
            folderOf("/" + WorkerProcess.class.getName().replace('.', '/') + ".class"),
            folderOf("/db/migration/V1__shop.sql"),
            System.getProperty("jdk.module.path"),
            System.getProperty("java.class.path"))
        .filter(Objects::nonNull)
        .collect(Collectors.joining(File.pathSeparator));
  }

  /** Returns the class path directory that contains the resource. */
  private static String folderOf(String resource) {
    try {
      Path file =
          Path.of(Objects.requireNonNull(WorkerProcess.class.getResource(resource)).toURI());
      for (long level = resource.chars().filter(c -> c == '/').count(); level > 0; level--) {
        file = Objects.requireNonNull(file.getParent());
      }
      return file.toString();
    } catch (URISyntaxException e) {
      throw new IllegalStateException(e);
    }
  }

  private void await(String line) throws IOException {
    for (String actual = output.readLine(); !line.equals(actual); actual = output.readLine()) {
      if (actual == null) {
        throw new IllegalStateException("The worker exited before " + line);
      }
    }
  }

  /** Suspends the process, simulating a virtual machine pause. */
  void freeze() throws IOException, InterruptedException {
    signal("-STOP");
  }

  /** Resumes the process and waits until its worker has finished. */
  void resume() throws IOException, InterruptedException {
    signal("-CONT");
    process.outputWriter(StandardCharsets.UTF_8).append("resume\n").flush();
    await("done");
  }

  private void signal(String signal) throws IOException, InterruptedException {
    new ProcessBuilder("kill", signal, Long.toString(process.pid())).inheritIO().start().waitFor();
  }

  void kill() throws InterruptedException {
    process.destroyForcibly().waitFor();
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }

  /**
   * Runs one job.
   *
   * @param args the pause point and the database name
   */
  public static void main(String[] args) {
    Point pausePoint = Point.valueOf(args[0]);
    DataSource dataSource = ShopDatabase.dataSource(args[1]);
    DSLContext db = DSL.using(dataSource, SQLDialect.POSTGRES);
    Bank bank = new Bank(db);
    PaymentProvider provider =
        (key, charge) -> {
          pauseIfAt(Point.HANDOFF_COMMITTED, pausePoint);
          String reference = bank.charge(key, charge);
          pauseIfAt(Point.CHARGED, pausePoint);
          return reference;
        };
    Worker.builder(WorkQueue.builder(dataSource, new PausingRunner(db, pausePoint)).build())
        .register(
            new PausingExecutor(
                    new ChargeCard(provider),
                    () -> pauseIfAt(Point.CLAIMED, pausePoint),
                    () -> pauseIfAt(Point.OUTCOME_NOT_RECORDED, pausePoint))
                .definition())
        .runOnce(1, Duration.ofMinutes(5));
    System.out.println("done");
  }

  private static void pauseIfAt(Point point, Point pausePoint) {
    if (point == pausePoint) {
      System.out.println(point);
      try {
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /**
   * Runs the transactions of the handoff and of the completion callback, and can pause before
   * either commits. Assumes that there is exactly one handoff, followed by one completion callback.
   */
  private static final class PausingRunner implements TransactionRunner {

    private final DSLContext db;
    private final Point pausePoint;
    private Point next = Point.HANDOFF_NOT_COMMITTED;

    PausingRunner(DSLContext db, Point pausePoint) {
      this.db = db;
      this.pausePoint = pausePoint;
    }

    @Override
    public <T> T inNewTransaction(TransactionalCallable<T> body) {
      return db.transactionResult(tx -> {
        T result = body.run(tx);
        pauseIfAt(next, pausePoint);
        next = Point.CALLBACK_NOT_COMMITTED;
        return result;
      });
    }
  }
}

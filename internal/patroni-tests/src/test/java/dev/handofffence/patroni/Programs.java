package dev.handofffence.patroni;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** Starts daemons with their logs in one directory, and kills them when it is closed. */
final class Programs implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofMinutes(4);

  final Path directory;
  private final List<Process> started = new CopyOnWriteArrayList<>();
  private final Thread shutdownHook = new Thread(this::killAll);

  Programs(String name) throws IOException {
    Path parent = Files.createDirectories(Path.of("target", "patroni").toAbsolutePath());
    directory = Files.createTempDirectory(parent, name + "-");
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  Path write(String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), text);
  }

  Process start(String name, String... command) throws IOException {
    List<String> words = new ArrayList<>(List.of(command));
    if ("root".equals(System.getProperty("user.name"))) {
      words.addAll(0, List.of("unshare", "-U")); // PostgreSQL refuses to run with user ID 0
    }
    Process process =
        new ProcessBuilder(words)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(
                ProcessBuilder.Redirect.appendTo(directory.resolve(name + ".log").toFile()))
            .start();
    started.add(process);
    return process;
  }

  /** Runs a command to its end, and returns its output. */
  static String run(List<String> command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
  }

  static void signal(String signal, List<Long> pids) throws IOException {
    run(
        Stream.concat(Stream.of("kill", "-" + signal), pids.stream().map(String::valueOf))
            .toList());
  }

  /** Lets an outage or the traffic last for a given time. */
  static void pass(int seconds) {
    long end = System.nanoTime() + Duration.ofSeconds(seconds).toNanos();
    while (end - System.nanoTime() > 0) {
      LockSupport.parkNanos(end - System.nanoTime());
    }
  }

  /** Waits for a condition. An exception, such as a refused connection, counts as false. */
  static void await(String what, Callable<Boolean> condition) {
    Exception last = null;
    for (long end = System.nanoTime() + TIMEOUT.toNanos(); end - System.nanoTime() > 0; pass(1)) {
      try {
        if (condition.call()) {
          return;
        }
      } catch (Exception e) {
        last = e;
      }
    }
    throw new AssertionError("Timed out waiting for " + what, last);
  }

  private void killAll() {
    for (Process process : started) {
      List<ProcessHandle> children = process.descendants().toList();
      process.destroyForcibly();
      children.forEach(ProcessHandle::destroyForcibly);
    }
  }

  @Override
  public void close() {
    killAll();
    Runtime.getRuntime().removeShutdownHook(shutdownHook);
  }
}

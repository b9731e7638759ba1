package dev.handofffence.postgres;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Runs programs to completion. */
final class Commands {

  static final int TIMEOUT_SECONDS = 300;

  private Commands() {}

  /**
   * Returns a program's standard output and error, without surrounding whitespace.
   *
   * @throws IOException with the output if the program fails or times out
   */
  static String run(ProcessBuilder command) throws IOException {
    // A program such as pg_ctl starts a server, which inherits its output. Reading that output from
    // a pipe would block until the server exits, so it goes to a file.
    Path output = Files.createTempFile("fence-postgres-", ".log");
    try {
      Process process = command.redirectErrorStream(true).redirectOutput(output.toFile()).start();
      process.getOutputStream().close();
      boolean hasExited = awaitExit(process);
      if (!hasExited || process.exitValue() != 0) {
        String outcome = hasExited ? " failed:\n" : " timed out:\n";
        throw new IOException(String.join(" ", command.command()) + outcome + read(output));
      }
      return read(output);
    } finally {
      if (!output.toFile().delete()) { // on Windows, the server keeps the file open
        output.toFile().deleteOnExit();
      }
    }
  }

  static boolean succeeds(ProcessBuilder command) {
    try {
      run(command);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Waits for a process, and kills it after the timeout. An interrupt is kept for the caller but
   * does not end the wait, because a server that is half started or half stopped would stay behind.
   *
   * @return whether the process exited by itself
   */
  static boolean awaitExit(Process process) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    boolean wasInterrupted = false;
    while (process.isAlive() && deadline - System.nanoTime() > 0) {
      try {
        process.waitFor(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
      } catch (InterruptedException e) {
        wasInterrupted = true;
      }
    }
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
    if (process.isAlive()) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
      return false;
    }
    return true;
  }

  /** Reads a program's output, which need not be valid UTF-8. */
  static String read(Path output) throws IOException {
    return new String(Files.readAllBytes(output), StandardCharsets.UTF_8).strip();
  }
}

package dev.handofffence.postgres;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A shell that removes a server if the JVM is killed and runs no shutdown hook. It waits for the
 * end of its standard input, which the operating system closes with the JVM.
 */
record Watchdog(Process shell) {

  /**
   * Takes the directory as its first argument, and the command that stops the server as the others.
   * It ignores the signals that may also be meant for the JVM, such as Ctrl-C. Nothing is ever
   * written to its input, so {@code read} returns only when the JVM is gone.
   */
  private static final String SCRIPT =
      "trap '' HUP INT TERM; directory=$1; shift; read line; \"$@\"; rm -rf \"$directory\"";

  /** Starts a watchdog that will run a command and then delete a directory. */
  static Watchdog start(ProcessBuilder stop, Path directory) throws IOException {
    List<String> command = new ArrayList<>();
    if (Commands.succeeds(new ProcessBuilder("setsid", "true"))) {
      command.add("setsid"); // like the server, survives a signal to the JVM's process group
    }
    command.addAll(List.of("sh", "-c", SCRIPT, "fence-postgres-watchdog", directory.toString()));
    command.addAll(stop.command());
    return new Watchdog(
        stop.command(command).redirectErrorStream(true).redirectOutput(Redirect.DISCARD).start());
  }

  void dismiss() {
    Commands.awaitExit(shell.destroyForcibly());
  }
}

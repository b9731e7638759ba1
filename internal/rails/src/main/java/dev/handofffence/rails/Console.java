package dev.handofffence.rails;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Prints the progress of a rail: one line for each step, and the end of the log if a step fails.
 */
@SuppressWarnings("SystemOut") // command-line output
final class Console {

  private static final int TAIL_LINES = 40;

  private Console() {}

  static void print(String line) {
    System.out.println(line);
  }

  static void begin(String step) {
    System.out.print("  " + step + " ... ");
    System.out.flush();
  }

  static void end(int exit, long seconds) {
    System.out.println((exit == 0 ? "ok, " : "exit " + exit + ", ") + seconds + " s");
  }

  static void tail(Path log) {
    try {
      List<String> lines = Files.readAllLines(log);
      lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size()).forEach(Console::print);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

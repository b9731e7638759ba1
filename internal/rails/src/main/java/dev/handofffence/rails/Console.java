package dev.handofffence.rails;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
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

  static void tail(Path log) {
    try {
      List<String> lines =
          new String(Files.readAllBytes(log), StandardCharsets.UTF_8).lines().toList();
      lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size()).forEach(Console::print);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

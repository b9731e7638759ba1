package dev.handofffence.cli;

import java.io.Console;
import picocli.CommandLine.Option;

/** The options and the prompt of commands that preview their effect. */
final class Confirmation {

  @Option(names = "--dry-run", description = "Reports the result without changing anything.")
  boolean isDryRun;

  @Option(
      names = {"-y", "--yes"},
      description = "Skips the confirmation prompt. Required without a terminal.")
  boolean skipsPrompt;

  /** Prompts on the terminal. Without one, the answer is no. */
  @SuppressWarnings("SystemConsoleNull") // null without a terminal on JDK 17
  boolean confirm(StoreCommand command, String question) {
    if (skipsPrompt) {
      return true;
    }
    Console terminal = System.console();
    String answer = terminal == null ? null : terminal.readLine("%s [y/N] ", question);
    if (answer != null && answer.strip().matches("(?i)y|yes")) {
      return true;
    }
    command.err().println("Not confirmed; nothing was changed. Pass --yes to skip the prompt.");
    return false;
  }
}

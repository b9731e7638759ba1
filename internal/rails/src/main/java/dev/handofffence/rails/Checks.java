package dev.handofffence.rails;

import dev.handofffence.rails.RailReport.Outcome;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** Runs steps on one source tree, and summarizes their reports. */
final class Checks {

  private final Path root;
  private final SourceTree tree;
  private final SourceTree.Identity source;
  private final List<String> options;
  private final Set<String> justPassed = new HashSet<>();

  /** Keeps the reports and working directories in the directory {@code target} of {@code root}. */
  Checks(Path root, SourceTree tree, List<String> options) throws IOException {
    this.root = root;
    this.tree = tree;
    this.source = tree.identity();
    this.options = List.copyOf(options);
  }

  /** Runs the steps in order. Unless {@code again} is set, it omits those that have passed. */
  void run(List<Rail> steps, boolean again) throws IOException {
    Path locks = Files.createDirectories(root.resolve("target/rails"));
    for (Rail step : steps) {
      if (Thread.currentThread().isInterrupted()) {
        return;
      }
      try (FileChannel lock =
          FileChannel.open(
              locks.resolve(step.name() + ".lock"),
              StandardOpenOption.CREATE,
              StandardOpenOption.WRITE)) {
        if (lock.tryLock() == null) {
          Console.print(step.name() + ": running in another process");
        } else if (!again && hasPassed(step)) {
          Console.print(step.name() + ": already passed on " + source.label());
        } else {
          execute(step);
        }
      }
    }
  }

  private void execute(Rail step) throws IOException {
    Console.print(step.name() + ": starting on " + source.label());
    MavenLauncher maven = new MavenLauncher(Path.of("mvn"), options);
    Outcome outcome = new RailRun(step.name(), root, tree, maven).execute(step);
    if (outcome == Outcome.PASSED) {
      justPassed.add(step.name());
    }
    Console.print(step.name() + ": " + label(outcome));
  }

  boolean allPassed(List<Rail> steps) {
    return steps.stream().allMatch(step -> justPassed.contains(step.name()) || hasPassed(step));
  }

  private boolean hasPassed(Rail step) {
    return report(step)
        .filter(report -> report.outcome() == Outcome.PASSED)
        .filter(report -> report.source().isSameCommit(source))
        .filter(report -> report.seed().equals(MavenLauncher.seed()))
        .filter(report -> report.options().equals(options))
        .isPresent();
  }

  private Optional<RailReport> report(Rail step) {
    return new ReportFile(root, step.name()).read();
  }

  /** Returns a Markdown table of each step's latest run. */
  String table(List<Rail> steps) {
    List<String> lines = new ArrayList<>(List.of("", "Source: " + source.label(), ""));
    lines.add(
        row("Step", "Outcome", "Commit", "Time", "Tests", "Failed", "Skipped", "Seed", "Notes"));
    lines.add(row("---", "---", "---", "---", "---", "---", "---", "---", "---"));
    for (Rail step : steps) {
      lines.add(
          report(step)
              .map(this::describe)
              .orElseGet(() -> row(step.name(), "not run", "", "", "", "", "", "", "")));
    }
    return String.join("\n", lines);
  }

  private String describe(RailReport report) {
    TestCounts tests = report.tests();
    return row(
        report.rail(),
        label(report.outcome()),
        report.source().label(),
        time(report),
        tests.run(),
        tests.failed() + tests.errors(),
        tests.skipped(),
        report.seed(),
        notes(report));
  }

  private String notes(RailReport report) {
    List<String> notes = new ArrayList<>();
    if (report.failure() != null) {
      notes.add(report.failure() + '.');
    }
    if (!report.source().equals(source)) {
      notes.add("Ran on another version of the source.");
    }
    if (report.jdk() != null) {
      notes.add("Ran on JDK " + report.jdk() + '.');
    }
    notes.addAll(report.deviations());
    if (!report.skippedTests().isEmpty()) {
      notes.add("Skipped tests in " + String.join(", ", report.skippedTests()) + '.');
    }
    if (!report.options().isEmpty()) {
      notes.add("Options: " + String.join(" ", report.options()));
    }
    return String.join(" ", notes);
  }

  private static String time(RailReport report) {
    if (report.finished() == null) {
      return "";
    }
    Duration time =
        Duration.between(Instant.parse(report.started()), Instant.parse(report.finished()));
    return time.toMinutes() + "m " + time.toSecondsPart() + "s";
  }

  private static String label(Outcome outcome) {
    return outcome.name().toLowerCase(Locale.ROOT);
  }

  private static String row(Object... cells) {
    return "| %-15s | %-7s | %-14s | %8s | %5s | %6s | %7s | %4s | %s |".formatted(cells);
  }
}

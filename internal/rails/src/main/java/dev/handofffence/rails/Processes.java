package dev.handofffence.rails;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs short commands, such as Git queries, and stops builds. */
final class Processes {

  private Processes() {}

  /**
   * Stops a process and its descendants. They get 30 seconds to remove their servers before they
   * are killed.
   */
  static void stopTree(Process process) {
    List<ProcessHandle> tree =
        Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList();
    tree.forEach(ProcessHandle::destroy);
    CompletableFuture.allOf(
            tree.stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new))
        .orTimeout(30, TimeUnit.SECONDS)
        .exceptionally(timeout -> null)
        .join();
    tree.stream()
        .filter(ProcessHandle::isAlive)
        .flatMap(survivor -> Stream.concat(Stream.of(survivor), survivor.descendants()))
        .toList()
        .forEach(ProcessHandle::destroyForcibly);
  }

  /** Returns a program's standard output, or null if the program cannot be started or fails. */
  static @Nullable String output(Path folder, String program, String... arguments) {
    List<String> command = new ArrayList<>(List.of(program));
    command.addAll(List.of(arguments));
    try {
      Process process =
          new ProcessBuilder(command)
              .directory(folder.toFile())
              .redirectError(Redirect.DISCARD)
              .start();
      String output =
          new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
      return process.waitFor() == 0 ? output : null;
    } catch (IOException e) {
      return null;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }
}

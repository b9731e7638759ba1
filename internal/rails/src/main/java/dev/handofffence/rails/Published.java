package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The modules that are published. */
final class Published {

  /** Artifact IDs of the modules that produce a jar. */
  static final List<String> LIBRARIES =
      List.of(
          "fence-postgres",
          "fence-codegen",
          "fence-generated",
          "fence-core",
          "fence-stripe",
          "fence-mail",
          "fence-test",
          "fence-okhttp",
          "fence-httpclient5",
          "fence-telemetry",
          "fence-jta",
          "fence-spring-boot-starter",
          "fence-console",
          "fence-cli");

  static final String BOM = "fence-bom";

  private Published() {}

  /** Returns the built jars of the published modules. */
  static Path[] jars(Path source) throws IOException {
    List<Path> jars = new ArrayList<>();
    for (String library : LIBRARIES) {
      Path parent = Files.isDirectory(source.resolve(library)) ? source : source.resolve("modules");
      Path target = parent.resolve(library).resolve("target");
      if (Files.isDirectory(target)) {
        jars.addAll(Folders.files(target, file -> isJarIn(target, file)));
      }
    }
    return jars.toArray(Path[]::new);
  }

  private static boolean isJarIn(Path target, Path file) {
    return target.relativize(file).getNameCount() == 1 && file.toString().endsWith(".jar");
  }
}

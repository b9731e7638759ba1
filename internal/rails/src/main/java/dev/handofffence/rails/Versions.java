package dev.handofffence.rails;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import java.util.Properties;

/**
 * The dependency versions of the build. Maven copies them from the POM into {@code
 * versions.properties}.
 */
final class Versions {

  private final Properties properties = new Properties();

  private Versions() {}

  static Versions read() {
    Versions versions = new Versions();
    try (InputStream in = Versions.class.getResourceAsStream("/versions.properties")) {
      versions.properties.load(Objects.requireNonNull(in, "versions.properties"));
      return versions;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  String get(String name) {
    return Objects.requireNonNull(properties.getProperty(name), name);
  }

  /**
   * Returns the versions as {@code -D} arguments. {@link Image} adds the argument for the image.
   */
  List<String> asArguments() {
    return properties.stringPropertyNames().stream()
        .filter(name -> !name.endsWith(".image") && !name.startsWith("runner."))
        .sorted()
        .map(name -> "-D" + name + '=' + get(name))
        .toList();
  }
}

package dev.handofffence.cli;

import dev.handofffence.Encryption;
import dev.handofffence.TinkEncryption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Loads the keys of an encrypted store from the files that two environment variables name. */
final class KeyFiles {

  private static final String DATA_KEYS = "FENCE_DATA_KEYS";
  private static final String DIGEST_KEY = "FENCE_DIGEST_KEY";

  private KeyFiles() {}

  /** Returns the keys, or empty if neither variable is set. Fails if only one is. */
  static Optional<Encryption> load(Map<String, String> environment) {
    if (Stream.of(DATA_KEYS, DIGEST_KEY)
        .allMatch(variable -> environment.getOrDefault(variable, "").isEmpty())) {
      return Optional.empty();
    }
    return Optional.of(
        TinkEncryption.parse(read(environment, DATA_KEYS), read(environment, DIGEST_KEY)));
  }

  private static String read(Map<String, String> environment, String variable) {
    try {
      return Files.readString(Path.of(environment.getOrDefault(variable, "")));
    } catch (IOException | InvalidPathException e) {
      // If somebody has set the variable to a key instead of a path, the cause's message would show
      // that key. It is therefore omitted.
      throw new IllegalStateException(variable + " must name a readable file with a Tink keyset.");
    }
  }
}

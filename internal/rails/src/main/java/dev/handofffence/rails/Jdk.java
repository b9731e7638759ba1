package dev.handofffence.rails;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** An installed JDK. */
record Jdk(Path home, Runtime.Version version) {

  /** Omits trailing zeros, as in 1.8.0, which {@link Runtime.Version} refuses. */
  private static final Pattern VERSION =
      Pattern.compile("JAVA_VERSION=\"(\\d+(?:[.\\d]*\\.[1-9]\\d*)?)");

  /** Returns the JDK in FENCE_NEWER_JDK, the current one, and those next to it, in that order. */
  static List<Jdk> installed() throws IOException {
    Path current = Path.of(System.getProperty("java.home"));
    List<Path> homes = new ArrayList<>();
    Stream.ofNullable(System.getenv("FENCE_NEWER_JDK")).map(Path::of).forEach(homes::add);
    homes.add(current);
    try (Stream<Path> siblings = Files.list(current.resolve("..").normalize())) {
      homes.addAll(siblings.sorted().toList());
    }
    return in(homes);
  }

  /** Ignores the directories that are not a JDK. */
  static List<Jdk> in(List<Path> homes) throws IOException {
    List<Jdk> jdks = new ArrayList<>();
    for (Path home : homes) {
      if (Files.exists(home.resolve("bin/javac")) && Files.exists(home.resolve("release"))) {
        Matcher version = VERSION.matcher(Files.readString(home.resolve("release")));
        if (version.find()) {
          jdks.add(new Jdk(home.toAbsolutePath(), Runtime.Version.parse(version.group(1))));
        }
      }
    }
    return jdks;
  }
}

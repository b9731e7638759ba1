package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the launcher on a real JVM. The CLI's JAR is built after the tests, so it has a stand-in.
 */
@Tag("slow")
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "The launcher is a shell script")
class LauncherTest {

  @TempDir private Path temporary;
  private Path directory;

  /** Prints its arguments, and exits with the last one. */
  static final class Echo {
    static void main(String[] arguments) {
      System.out.print(String.join("|", arguments));
      System.exit(Integer.parseInt(arguments[arguments.length - 1]));
    }
  }

  @BeforeEach
  void install() throws IOException {
    directory = Files.createDirectory(temporary.resolve("my tools"));
    try (InputStream script = Fence.class.getResourceAsStream("/fence")) {
      Files.copy(script, directory.resolve("fence"));
    }
    Manifest manifest = new Manifest();
    manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
    manifest.getMainAttributes().put(Attributes.Name.MAIN_CLASS, Echo.class.getName());
    String file = Echo.class.getName().replace('.', '/') + ".class";
    try (var jar =
            new JarOutputStream(
                Files.newOutputStream(directory.resolve("fence-cli-1-all.jar")), manifest);
        InputStream code = Echo.class.getResourceAsStream("/" + file)) {
      jar.putNextEntry(new JarEntry(file));
      code.transferTo(jar);
    }
  }

  @Test
  void firstSuccess_writesAnArchive_whoseDamageDoesNotShow() throws Exception {
    assertThat(fence("work", "3")).isEqualTo(new Shell.Result(3, "work|3", ""));
    assertThat(archives()).isEmpty();

    Shell.Result expected = new Shell.Result(0, "work|a * b||0", "");
    assertThat(fence("work", "a * b", "", "0")).isEqualTo(expected);
    assertThat(archives()).hasSize(1);
    assertThat(fence("work", "a * b", "", "0")).isEqualTo(expected);

    Path archive = archives()[0].toPath();
    Files.delete(archive);
    Files.writeString(archive, "damaged".repeat(1_000));
    assertThat(fence("work", "a * b", "", "0")).isEqualTo(expected);
  }

  @Test
  void cacheThatCannotBeCreated_isNotNeeded() throws Exception {
    Files.createFile(directory.resolve("handoff-fence"));

    assertThat(fence("work", "0")).isEqualTo(new Shell.Result(0, "work|0", ""));
  }

  @Test
  void twoVersions_areRefused() throws Exception {
    Files.createFile(directory.resolve("fence-cli-2-all.jar"));

    assertThat(fence("work", "0").err()).contains("exactly one");
  }

  private File[] archives() {
    return directory.resolve("handoff-fence").toFile().listFiles();
  }

  private Shell.Result fence(String... arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of("sh", directory.resolve("fence").toString()));
    command.addAll(List.of(arguments));
    Path out = temporary.resolve("out");
    Path err = temporary.resolve("err");
    var builder =
        new ProcessBuilder(command).redirectOutput(out.toFile()).redirectError(err.toFile());
    builder.environment().keySet().removeIf(name -> name.matches(".*JAVA.*_OPTIONS"));
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("XDG_CACHE_HOME", directory.toString());
    return new Shell.Result(
        builder.start().waitFor(), Files.readString(out), Files.readString(err));
  }
}

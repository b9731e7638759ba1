package dev.handofffence.scripts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.testing.SourceFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import javax.tools.ToolProvider;

/**
 * A Git repository with the scripts of {@code .ci} and the files that they touch, on a machine
 * whose Maven is the script {@code scripts/mvn} of the test resources. Its other tools do nothing.
 */
final class StubbedProject {

  static final Path REPOSITORY = Path.of("../..");

  private static final List<String> FILES =
      List.of(
          ".ci",
          ".gitignore",
          "LICENSE",
          "pom.xml",
          "internal/pom.xml",
          "internal/packed",
          "docs/getting-started.md",
          "docs/guides/testing.md",
          "consumer-it/src/main/java/module-info.java",
          "consumer-it/src/test/java/dev/handofffence/shop/LiquibaseTest.java",
          "fence-core/src/main/java/dev/handofffence/Problem.java",
          "modules/fence-postgres/src/main/java/dev/handofffence/postgres/package-info.java",
          "modules/fence-postgres/src/test/java/dev/handofffence/postgres/LocalPostgresTest.java");

  private static final String TOOLS =
      "chromium curl docker etcd gradle haproxy initdb node patroni pg_basebackup pgbouncer"
          + " promtool psql shellcheck sudo unshare";

  private static final String PUBLISHED_POM =
      """
      <project>
        <name>n</name>
        <description>d</description>
        <url>u</url>
        <inceptionYear>2026</inceptionYear>
        <licenses>
        </licenses>
        <developers>
          <name>maintainer</name>
        </developers>
        <scm>
          <connection>scm:git:u</connection>
        </scm>
        <version>${project.version}</version>
      </project>
      """;

  record Result(int status, String output) {}

  final Path root;
  private final Path stub;
  private final Map<String, String> environment = new HashMap<>();

  StubbedProject(Path folder) throws Exception {
    root = folder.resolve("project");
    stub = folder.resolve("stub");
    for (String name : FILES) {
      Path original = REPOSITORY.resolve(name);
      for (Path file :
          Files.isDirectory(original) ? SourceFiles.in(original, "") : List.of(original)) {
        Path copy = root.resolve(REPOSITORY.relativize(file));
        Files.createDirectories(copy.getParent());
        Files.copy(file, copy, StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
    writeProgram("bin/mvn", Files.readString(Path.of("src/test/resources/scripts/mvn")));
    for (String tool : TOOLS.split(" ", -1)) {
      writeProgram("bin/" + tool, "#!/bin/sh\nexit \"${STATUS_OF_" + tool + ":-0}\"\n");
    }
    installJava();
    Files.writeString(stub.resolve("published.pom"), PUBLISHED_POM);
    writeJar("licensed.jar", "META-INF/LICENSE", Files.readString(root.resolve("LICENSE")) + "...");
    writeJar("foreign.jar", "META-INF/LICENSE", "The license of a dependency");
    writeJar("unlicensed.jar", "README", "");

    environment.put("PATH", stub.resolve("bin") + ":" + System.getenv("PATH"));
    environment.put("JAVA_HOME", stub.toString());
    environment.put("STUB", stub.toString());
    environment.put(
        "GROUP_PATH",
        run("sed -n 's|^  <groupId>\\(.*\\)<.*|\\1|p' pom.xml | tr . /").output().strip());
    // This repository has only one commit.
    assertThat(run("echo previous_release=HEAD >>.ci/lib/versions.sh").status()).isZero();
    String commit = "git -c user.name=Test -c user.email=test@example.org commit -m Test";
    assertThat(run("git init && git add . && " + commit).status()).isZero();
  }

  /** This {@code java} runs {@code .ci/Tests.java} without compiling it each time. */
  private void installJava() throws IOException {
    String source = root.resolve(".ci/Tests.java").toString();
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-proc:none", "-d", stub.toString(), source))
        .isZero();
    String java =
        """
        #!/bin/sh
        shift
        exec '%s/bin/java' -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$STUB" Tests "$@"
        """
            .formatted(System.getProperty("java.home"));
    writeProgram("bin/java", java);
  }

  private void writeProgram(String name, String text) throws IOException {
    Path file = stub.resolve(name);
    Files.createDirectories(file.getParent());
    assertThat(Files.writeString(file, text).toFile().setExecutable(true)).isTrue();
  }

  private void writeJar(String name, String entry, String text) throws IOException {
    try (ZipOutputStream jar = new ZipOutputStream(Files.newOutputStream(stub.resolve(name)))) {
      jar.putNextEntry(new ZipEntry(entry));
      jar.write(text.getBytes(UTF_8));
    }
  }

  /** Restores the committed files, and forgets all runs. */
  void reset() throws Exception {
    assertThat(run("git checkout . && git clean -dfx && : >\"$STUB/builds\"").status()).isZero();
  }

  Result run(String command) throws Exception {
    return run(command, "", "");
  }

  /**
   * Runs a command line with a faulty Maven.
   *
   * @param build a regular expression for the arguments of the builds that have the fault
   * @param fault Bash commands that run at the end of those builds
   */
  Result run(String command, String build, String fault) throws Exception {
    ProcessBuilder shell = new ProcessBuilder("bash", "-c", command).directory(root.toFile());
    shell.environment().clear();
    shell.environment().putAll(environment);
    shell.environment().putAll(Map.of("FAULTY_BUILD", build, "FAULT", fault));
    Process process = shell.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Result(process.waitFor(), output);
  }

  /** Returns a line for each build since the last reset, with its arguments. */
  List<String> builds() throws IOException {
    return Files.readAllLines(stub.resolve("builds"));
  }
}

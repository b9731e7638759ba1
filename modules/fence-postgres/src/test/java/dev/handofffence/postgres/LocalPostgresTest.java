package dev.handofffence.postgres;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(600)
@DisabledOnOs(OS.WINDOWS)
class LocalPostgresTest {

  /** Only the current user can enter this directory. */
  @TempDir Path home;

  /** Prints the URL of a new server, and exits without closing it when the input ends. */
  static final class Application {
    public static void main(String[] args) throws IOException {
      System.out.println(LocalPostgres.launch(Map.of()).jdbcUrl("postgres", "postgres"));
      System.in.readAllBytes();
    }
  }

  @Test
  void containerWithoutUnshareOrLocales_getsAnUnprivilegedServerUntilTheJvmIsKilled()
      throws Exception {
    Process application = startInContainer("unshare");
    Path data;
    Connection session;
    try {
      String url = urlOf(application);
      data = Path.of(show(url, "data_directory"));
      session = DriverManager.getConnection(url);

      assertThat(show(url, "lc_messages")).isEqualTo("C");
      assertThat(show(url, "server_encoding")).isEqualTo("UTF8");
      assertThat(Files.getAttribute(data.resolve("postmaster.pid"), "unix:uid")).isNotEqualTo(0);
      assertThat(permissions(data.resolve(".."))).isEqualTo("rwx------");
      assertThat(permissions(home)).isEqualTo("rwx------");
    } finally {
      application.destroyForcibly();
    }

    Awaitility.await().atMost(Duration.ofMinutes(5)).until(() -> !Files.exists(data.getParent()));
    assertThat(session.isValid(0)).isFalse();
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(strings = {"unshare setpriv su", "unshare setpriv chroot"})
  void containerWithFewerPrograms_getsAServerUntilTheJvmExits(String refused) throws Exception {
    Process application = startInContainer(refused.split(" ", -1));
    Path data = Path.of(show(urlOf(application), "data_directory"));

    application.getOutputStream().close();

    assertThat(application.waitFor()).isZero();
    assertThat(data.getParent()).doesNotExist();
  }

  @Test
  void rootThatCannotSwitchUsers_isRefusedWithTheRemedy() {
    List<String> refusal = List.of("sh", "-c", "echo not $0; exit 1", "permitted");

    assertThatThrownBy(() -> Account.unprivileged(List.of(refusal)))
        .hasMessageContainingAll("root", "not permitted", "Run as another user");
  }

  @Test
  @Tag("slow")
  void failedStart_showsPostgresMessageAndLeavesNoProcess() {
    assertThatThrownBy(() -> LocalPostgres.launch(Map.of("wal_level", "all")))
        .hasMessageContainingAll("invalid value for parameter \"wal_level\"", "Available values");

    assertThat(ProcessHandle.current().children()).isEmpty();
  }

  @Test
  void programsThatDoNotRun_areRefusedWithTheRemedy() {
    try (LocalPostgres server = LocalPostgres.create(home)) {
      assertThatThrownBy(server::initialize)
          .hasMessageContainingAll("initdb", PackagedBinaries.artifact(), "noexec");
    }
  }

  @Test
  @Tag("slow")
  void stoppedServer_keepsItsPort() throws Exception {
    try (LocalPostgres server = LocalPostgres.launch(Map.of())) {
      server.run("pg_ctl", "stop");
      Process other = startInContainer();
      try {
        assertThat(urlOf(other)).doesNotContain(":" + server.port());
        server.start();
      } finally {
        other.getOutputStream().close();
        other.waitFor();
      }
    }
  }

  @Test
  @Tag("slow")
  void interruptedThread_stillRemovesTheServer() {
    LocalPostgres server = LocalPostgres.launch(Map.of());

    Thread.currentThread().interrupt();
    server.close();

    assertThat(Thread.interrupted()).isTrue();
    assertThat(server.dataDirectory().getParent()).doesNotExist();
    assertClosed(server.port());
  }

  /** Starts the application in a private directory, with a locale that is not installed. */
  private Process startInContainer(String... refusedPrograms) throws IOException {
    for (String program : refusedPrograms) {
      Path script = Files.writeString(home.resolve(program), "#!/bin/sh\nexit 1\n");
      assertThat(script.toFile().setExecutable(true)).isTrue();
    }
    ProcessBuilder command =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-Duser.language=tr",
            "-Djava.io.tmpdir=" + Files.createDirectory(home.resolve("temporary files")),
            "-cp",
            System.getProperty("java.class.path"),
            Application.class.getName());
    command
        .environment()
        .putAll(
            Map.of(
                "PATH", home + ":" + System.getenv("PATH"),
                "HOME", home.toString(),
                "LANG", "xx_XX.UTF-8",
                "LC_ALL", "xx_XX.UTF-8",
                "PGDATESTYLE", "invalid"));
    return command.directory(home.toFile()).redirectError(home.resolve("errors").toFile()).start();
  }

  private String urlOf(Process application) throws IOException {
    var url = application.inputReader(UTF_8).lines().filter(s -> s.startsWith("jdbc:")).findFirst();
    assertThat(url).as("%s", Files.readString(home.resolve("errors"))).isPresent();
    return url.orElseThrow();
  }

  private static void assertClosed(int port) {
    assertThatThrownBy(() -> new Socket(InetAddress.getLoopbackAddress(), port).close())
        .isInstanceOf(ConnectException.class);
  }

  private static String permissions(Path file) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
  }

  private static String show(String url, String setting) throws SQLException {
    try (var connection = DriverManager.getConnection(url);
        var statement = connection.createStatement();
        var row = statement.executeQuery("SHOW " + setting)) {
      row.next();
      return row.getString(1);
    }
  }
}

package dev.handofffence.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.postgres.LocalPostgres;
import dev.handofffence.store.WorkStore;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyStore;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Verifies that the CLI logs in only where psql would. The server's log is the judge. The server
 * offers TLS, and asks for the password in clear text, as an impostor would. The role {@code
 * certified} needs a client certificate instead.
 */
@Tag("slow")
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "It needs file modes, and libpq's use of HOME")
class LibpqSettingsTest {

  @AutoClose private static final LocalPostgres SERVER = LocalPostgres.create(null);
  @TempDir private static Path certificates;
  @TempDir private Path home;

  @BeforeAll
  static void startServer() throws Exception {
    SERVER.initialize(LocalPostgres.Authentication.PASSWORD);
    createCertificate("localhost", "RSA");
    createCertificate("certified", "RSA");
    createCertificate("elliptic", "EC");
    Path data = SERVER.dataDirectory();
    for (String file : List.of("localhost.crt", "localhost.key", "certified.crt")) {
      Path copy = Files.copy(certificates.resolve(file), data.resolve(file));
      Files.setOwner(copy, Files.getOwner(data));
    }
    Files.write(
        data.resolve("certified.crt"),
        Files.readAllBytes(certificates.resolve("elliptic.crt")),
        StandardOpenOption.APPEND);
    Files.writeString(
        data.resolve("pg_hba.conf"),
        "hostssl all certified,elliptic 127.0.0.1/32 cert\nhost all all 127.0.0.1/32 password\n");
    SERVER.configure(
        Map.of(
            "fsync", "off",
            "log_connections", "on",
            "ssl", "on",
            "ssl_cert_file", "localhost.crt",
            "ssl_key_file", "localhost.key",
            "ssl_ca_file", "certified.crt"));
    SERVER.start();
    try (Connection connection = SERVER.dataSource("postgres", "postgres").getConnection();
        var statement = connection.createStatement()) {
      statement.execute("CREATE ROLE certified LOGIN; CREATE ROLE elliptic LOGIN");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "PGSSLMODE=require",
        "PGSSLMODE=require PGSSLROOTCERT=%/localhost.crt",
        "PGSSLMODE=require PGSSLROOTCERT=%/missing.crt",
        "PGSSLMODE=verify-full PGSSLROOTCERT=%/localhost.crt PGSSLCRL=%/missing.crl",
        "PGREQUIREAUTH=password PGCHANNELBINDING=prefer PGGSSENCMODE=disable PGSERVICE=",
        "PGSSLMINPROTOCOLVERSION=TLSv1.2 PGSSLCERTMODE=allow PGTARGETSESSIONATTRS=read-write",
        "PGHOST=127.0.0.1,localhost PGPORT=1,#",
        "PGHOST=localhost,127.0.0.1",
        "PGUSER=elliptic PGSSLMODE=require PGSSLCERT=%/elliptic.crt PGSSLKEY=%/elliptic.key"
      })
  void settingsThatTheServerMeets_logIn(String settings) {
    assertLogsIn(settings);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          PGSSLMODE=verify-full PGSSLROOTCERT=%/certified.crt | PKIX path
          PGSSLMODE=require PGSSLROOTCERT=%/certified.crt     | PKIX path
          PGSSLMODE=verify-full                               | .postgresql/root.crt
          PGCHANNELBINDING=require                            | Channel binding is required
          PGREQUIREAUTH=scram-sha-256                         | requireAuth
          PGREQUIREAUTH=!password                             | requireAuth
          PGGSSENCMODE=require                                | GSS
          """)
  void protectionThatTheServerFails_preventsTheLoginAndIsNamed(String settings, String cause) {
    assertNoLogin(settings, ExitCode.STORE_UNUSABLE, cause);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          PGSERVICE=production             | PGSERVICE=production
          PGHOSTADDR=127.0.0.1             | PGHOSTADDR
          PGSSLROOTCERT=system             | PGSSLROOTCERT=system
          PGSSLCRLDIR=%                    | PGSSLCRLDIR
          PGREQUIRESSL=1                   | PGSSLMODE=require
          PGREQUIREPEER=postgres           | PGREQUIREPEER
          PGSSLCERTMODE=require            | PGSSLCERTMODE
          PGSSLSNI=0                       | PGSSLSNI
          PGSSLMINPROTOCOLVERSION=TLSv1.3  | PGSSLMINPROTOCOLVERSION
          PGSSLMAXPROTOCOLVERSION=TLSv1.2  | PGSSLMAXPROTOCOLVERSION
          PGTARGETSESSIONATTRS=standby     | PGTARGETSESSIONATTRS
          PGSSLNEGOTIATION=direct          | PGSSLMODE=require
          PGHOST=%                         | Unix socket
          PGHOST=localhost,%               | Unix socket
          PGHOST=localhost/postgres?       | host names
          PGPORT=#,#                       | one for each host
          PGPORT=five                      | PGPORT take ports
          """)
  void settingThatTheDriverLacks_isRefused(String settings, String cause) {
    assertNoLogin(settings, ExitCode.USAGE, cause);
  }

  @Test
  void readOnlyServer_isNoTargetForReadWrite() {
    Shell.Result result =
        run(
            "PGTARGETSESSIONATTRS=read-write PGOPTIONS=-cdefault_transaction_read_only=on",
            "epoch",
            "show");

    assertThat(result.exit()).isEqualTo(ExitCode.STORE_UNUSABLE);
    assertThat(result.err()).contains("targetServerType");
  }

  @Test
  void defaultRootCertificate_verifiesTheServerInTheModeRequire() throws IOException {
    install("certified.crt", "root.crt");
    assertNoLogin("PGSSLMODE=require", ExitCode.STORE_UNUSABLE, "PKIX path");

    install("localhost.crt", "root.crt");
    assertLogsIn("PGSSLMODE=require");
  }

  @Test
  void revocationList_isRefusedWhereItWouldApply() throws IOException {
    install("localhost.crt", "root.crt");
    Path list = Files.writeString(home.resolve("revoked.crl"), "");
    assertNoLogin("PGSSLMODE=verify-full PGSSLCRL=" + list, ExitCode.USAGE, "revoked.crl");

    Files.move(list, home.resolve(".postgresql/root.crl"));
    assertNoLogin("PGSSLMODE=require", ExitCode.USAGE, "root.crl");
    assertLogsIn("PGSSLMODE=require PGSSLCRL=" + list);
    assertLogsIn("PGSSLMODE=disable");
  }

  @Test
  void defaultClientCertificate_isPresented() throws IOException {
    assertNoLogin("PGUSER=certified PGSSLMODE=require", ExitCode.STORE_UNUSABLE, "certificate");

    install("certified.crt", "postgresql.crt");
    install("certified.key", "postgresql.key");
    assertLogsIn("PGUSER=certified PGSSLMODE=require");
  }

  @ParameterizedTest
  @ValueSource(strings = {"RSA", "EC", "ENCRYPTED"})
  void clientKeyThatTheDriverCannotRead_hasARemedy(String format) throws IOException {
    writePem("other.key", format + " PRIVATE KEY", new byte[64]);

    assertNoLogin(
        "PGUSER=certified PGSSLMODE=require PGSSLCERT=%/certified.crt PGSSLKEY=%/other.key",
        ExitCode.STORE_UNUSABLE, "openssl pkey");
  }

  @Test
  void silentFirstServer_leavesTheSecondItsOwnTimeout() throws IOException {
    // The socket completes connections, but never answers.
    try (var silent = new ServerSocket(0, 50, InetAddress.ofLiteral("127.0.0.1"))) {
      assertLogsIn(
          "PGHOST=127.0.0.1,localhost PGPORT=" + silent.getLocalPort() + ",# PGCONNECT_TIMEOUT=4");
    }
  }

  @Test
  void passwordFile_isReadForEachServer() throws IOException {
    String lines =
        "localhost:%d:*:postgres:%s\n*:*:*:*:wrong\n".formatted(SERVER.port(), SERVER.password());
    System.setProperty(
        "org.postgresql.pgpassfile", Files.writeString(home.resolve("pgpass"), lines).toString());
    try {
      assertLogsIn("PGHOST=127.0.0.1,localhost PGPASSWORD=");
    } finally {
      System.clearProperty("org.postgresql.pgpassfile");
    }
  }

  @Test
  void severalServers_arePrintedInAUrlThatTheDoctorsAccept() throws SQLException {
    try (Connection connection = SERVER.dataSource("postgres", "postgres").getConnection();
        var statement = connection.createStatement()) {
      statement.execute("CREATE DATABASE pair");
    }
    String printed =
        run("PGHOST=localhost,127.0.0.1 PGDATABASE=pair", "init", "--single-role")
            .out()
            .lines()
            .findFirst()
            .orElseThrow()
            .replace("spring.datasource.url=", "");
    assertThat(printed).endsWith("targetServerType=primary&loadBalanceHosts=true&connectTimeout=3");

    for (String url : List.of(printed, printed.replace("&loadBalanceHosts=true", ""))) {
      PGSimpleDataSource application = new PGSimpleDataSource();
      application.setUrl(url + "&user=postgres");
      application.setPassword(SERVER.password());
      String ofTheApi = WorkStore.of(application).diagnose(Duration.ofMinutes(1)).toString();
      String ofTheCli = run("PGSSLMODE=prefer", "doctor", "--url", url).out();

      assertThat(List.of(ofTheApi, ofTheCli))
          .allMatch(text -> text.contains("silent first") != url.equals(printed));
    }
  }

  @Test
  void url_getsTheSameProtections() {
    String url = "--url=" + SERVER.jdbcUrl("postgres", "postgres");

    assertNoLogin("PGREQUIREAUTH=scram-sha-256", ExitCode.STORE_UNUSABLE, "requireAuth", url);
    assertNoLogin(
        "PGSSLROOTCERT=%/certified.crt", ExitCode.STORE_UNUSABLE, "PKIX", url + "&sslmode=require");
    assertNoLogin(
        "PGSSLROOTCERT=%/certified.crt PGSSLMODE=disable",
        ExitCode.STORE_UNUSABLE, "PKIX", url + "&ssl=true");
  }

  @ParameterizedTest
  @ValueSource(strings = {"channel_binding=require", "sslMode=verify-full", "sslcrl=root.crl"})
  void urlParameterThatTheDriverWouldIgnore_isRefused(String parameter) {
    String url = "--url=" + SERVER.jdbcUrl("postgres", "postgres") + "&" + parameter;

    assertNoLogin("PGSSLMODE=prefer", ExitCode.USAGE, "does not know parameter 2", url);
  }

  @Test
  void init_printsAUrlWithTheProtections() throws SQLException {
    try (Connection connection = SERVER.dataSource("postgres", "postgres").getConnection();
        var statement = connection.createStatement()) {
      statement.execute("CREATE DATABASE shop");
    }

    Shell.Result result =
        run(
            "PGDATABASE=shop PGSSLMODE=require PGSSLROOTCERT=%/localhost.crt PGREQUIREAUTH=password",
            "init", "--single-role");

    assertThat(result.out().lines().filter(line -> line.startsWith("spring.datasource.url=")))
        .singleElement()
        .asString()
        .contains("sslmode=verify-ca", "localhost.crt", "requireAuth=password");
  }

  private void assertLogsIn(String settings) {
    long before = logins();
    Shell.Result result = run(settings, "epoch", "show");

    assertThat(result.exit()).as("%s", result).isZero();
    assertThat(logins()).isGreaterThan(before);
  }

  private void assertNoLogin(String settings, int exitCode, String cause, String... options) {
    long before = logins();
    List<String> arguments = new ArrayList<>(List.of("epoch", "show"));
    arguments.addAll(List.of(options));
    Shell.Result result = run(settings, arguments.toArray(String[]::new));

    assertThat(logins()).as("logins").isEqualTo(before);
    assertThat(result.err()).contains(cause);
    assertThat(result.exit()).isEqualTo(exitCode);
  }

  private static long logins() {
    return SERVER.log().lines().filter(line -> line.contains("connection authorized")).count();
  }

  /** In the settings, {@code %} is the directory of the certificates, and {@code #} the port. */
  private Shell.Result run(String settings, String... arguments) {
    Map<String, String> environment =
        new HashMap<>(Map.of("PGPASSWORD", SERVER.password(), "HOME", home.toString()));
    String all = "PGHOST=localhost PGPORT=# PGUSER=postgres PGDATABASE=postgres " + settings;
    for (String setting : all.split(" ", -1)) {
      String[] pair = setting.split("=", 2);
      environment.put(
          pair[0], pair[1].replace("#", "" + SERVER.port()).replace("%", certificates.toString()));
    }
    return Shell.run(environment, arguments);
  }

  private void install(String file, String defaultName) throws IOException {
    Path target = Files.createDirectories(home.resolve(".postgresql")).resolve(defaultName);
    Files.deleteIfExists(target);
    Files.copy(certificates.resolve(file), target);
  }

  /** Writes a self-signed NAME.crt and its NAME.key. */
  private static void createCertificate(String name, String algorithm) throws Exception {
    String password = "only-for-tests";
    Path file = certificates.resolve(name + ".p12");
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    command.addAll(List.of("-genkeypair", "-keyalg", algorithm, "-alias", name));
    command.addAll(List.of("-dname", "CN=" + name, "-ext", "san=dns:" + name));
    command.addAll(List.of("-keystore", file.toString(), "-storepass", password));
    assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
    KeyStore store = KeyStore.getInstance(file.toFile(), password.toCharArray());
    writePem(name + ".crt", "CERTIFICATE", store.getCertificate(name).getEncoded());
    writePem(name + ".key", "PRIVATE KEY", store.getKey(name, password.toCharArray()).getEncoded());
  }

  private static void writePem(String name, String type, byte[] content) throws IOException {
    String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
    Path file = certificates.resolve(name);
    Files.writeString(
        file, "-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(type, body, type));
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
  }
}

package dev.handofffence.cli;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.postgresql.PGProperty;

/**
 * Translates the environment variables and default files of libpq into a JDBC URL. The driver reads
 * almost none of them, and ignoring one could send the password to a server that psql refuses, or
 * run a command on another database. So each setting that protects the login or chooses the server
 * is either translated or refused.
 */
record LibpqSettings(Map<String, String> environment) {

  /** The variables whose values have the same meaning for the driver. */
  private static final Map<String, PGProperty> TRANSLATED =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry("PGSSLMODE", PGProperty.SSL_MODE),
              Map.entry("PGSSLROOTCERT", PGProperty.SSL_ROOT_CERT),
              Map.entry("PGSSLCERT", PGProperty.SSL_CERT),
              Map.entry("PGSSLKEY", PGProperty.SSL_KEY),
              Map.entry("PGSSLNEGOTIATION", PGProperty.SSL_NEGOTIATION),
              Map.entry("PGCHANNELBINDING", PGProperty.CHANNEL_BINDING),
              Map.entry("PGREQUIREAUTH", PGProperty.REQUIRE_AUTH),
              Map.entry("PGGSSENCMODE", PGProperty.GSS_ENC_MODE),
              Map.entry("PGKRBSRVNAME", PGProperty.KERBEROS_SERVER_NAME),
              Map.entry("PGCONNECT_TIMEOUT", PGProperty.CONNECT_TIMEOUT),
              Map.entry("PGOPTIONS", PGProperty.OPTIONS)));

  /** A variable that is refused, unless it has a value with which the driver complies. */
  private record Limited(String variable, Set<String> supported, String fix) {}

  private static final String CONNECT_WITHOUT = "Unset it to connect without that restriction.";

  private static final List<Limited> LIMITED =
      List.of(
          new Limited(
              "PGSERVICE",
              Set.of(),
              "Unset it, and put the service's settings into PGHOST, PGSSLMODE and the like."),
          new Limited("PGHOSTADDR", Set.of(), "Unset it, and name the server in PGHOST."),
          new Limited("PGREQUIRESSL", Set.of("0"), "Replace it with PGSSLMODE=require."),
          new Limited(
              "PGTARGETSESSIONATTRS",
              Set.of("any", "primary", "read-write"),
              "Use primary, or unset it and name one server."),
          new Limited("PGREQUIREPEER", Set.of(), CONNECT_WITHOUT),
          new Limited("PGSSLCRLDIR", Set.of(), CONNECT_WITHOUT),
          new Limited("PGSSLCERTMODE", Set.of("allow"), CONNECT_WITHOUT),
          new Limited("PGSSLSNI", Set.of("1"), CONNECT_WITHOUT),
          // Java offers TLS 1.2 and 1.3, and the driver has no setting for that.
          new Limited(
              "PGSSLMINPROTOCOLVERSION", Set.of("tlsv1", "tlsv1.1", "tlsv1.2"), CONNECT_WITHOUT),
          new Limited("PGSSLMAXPROTOCOLVERSION", Set.of("tlsv1.3"), CONNECT_WITHOUT));

  private static final Set<String> MODES_THAT_VERIFY = Set.of("verify-ca", "verify-full");
  private static final Pattern HOST = Pattern.compile("[\\w.:%-]+|\\[[\\w.:%-]+]");
  private static final int MAX_PORT = 65_535;

  /** Returns a variable's value. As for libpq, an empty one counts as unset. */
  Optional<String> get(String variable) {
    return Optional.ofNullable(environment.get(variable)).filter(value -> !value.isEmpty());
  }

  /** Converts libpq's lists of hosts and ports into the {@code HOST:PORT} list of a URL. */
  static String servers(String hostList, String portList) {
    String[] hosts = hostList.split(",", -1);
    String[] ports = portList.split(",", -1);
    if (ports.length != 1 && ports.length != hosts.length) {
      throw new RefusedException("PGPORT must have one port, or one for each host.");
    }
    List<String> servers = new ArrayList<>();
    for (int i = 0; i < hosts.length; i++) {
      servers.add(host(hosts[i]) + ":" + port(ports[ports.length == 1 ? 0 : i]));
    }
    return String.join(",", servers);
  }

  private static String host(String host) {
    if (host.startsWith("/") || host.startsWith("@")) {
      // Another server may listen on the TCP port of localhost.
      throw new RefusedException(
          "fence cannot connect to a Unix socket. Set -h or PGHOST to the server's host name.");
    } else if (!HOST.matcher(host).matches()) {
      throw new RefusedException("-h and PGHOST take host names or IP addresses.");
    }
    return host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
  }

  private static int port(String text) {
    int port = text.strip().matches("\\d{1,5}") ? Integer.parseInt(text.strip()) : 0;
    if (port < 1 || port > MAX_PORT) {
      throw new RefusedException("-p and PGPORT take ports from 1 to 65535.");
    }
    return port;
  }

  /** Adds the settings that the URL does not have itself. */
  JdbcUrl applyTo(JdbcUrl given) {
    for (Limited each : LIMITED) {
      Optional<String> value = get(each.variable());
      if (value.isPresent() && !each.supported().contains(value.get().toLowerCase(Locale.ROOT))) {
        throw unsupported(each.variable() + "=" + value.get(), each.fix());
      }
    }
    JdbcUrl url = given;
    for (var variable : TRANSLATED.entrySet()) {
      Optional<String> value = get(variable.getKey());
      url = value.isPresent() ? url.withDefault(variable.getValue(), value.get()) : url;
    }
    if (get("PGTARGETSESSIONATTRS").filter(kind -> !kind.equalsIgnoreCase("any")).isPresent()) {
      url = url.withDefault(PGProperty.TARGET_SERVER_TYPE, "primary");
    }
    url = withClientCertificate(withServerVerification(url));
    return url.get(PGProperty.SSL_KEY).filter(ClientKey::isElliptic).isPresent()
        ? url.withDefault(PGProperty.PEM_KEY_ALGORITHM, "EC")
        : url;
  }

  private JdbcUrl withServerVerification(JdbcUrl given) {
    Optional<String> root = given.get(PGProperty.SSL_ROOT_CERT);
    if (root.equals(Optional.of("system"))) {
      // Java has its own list of authorities, which may differ from the system's.
      throw unsupported(
          "PGSSLROOTCERT=system",
          "Set it to the system's file, such as /etc/ssl/certs/ca-certificates.crt,"
              + " and set PGSSLMODE=verify-full.");
    }
    // If there is a root certificate, libpq verifies the server in this mode. The driver does not.
    JdbcUrl url =
        given.sslMode().equals("require") && Files.exists(file(root, "root.crt"))
            ? given.with(PGProperty.SSL_MODE, "verify-ca")
            : given;
    if (MODES_THAT_VERIFY.contains(url.sslMode())) {
      Path revoked = file(get("PGSSLCRL"), "root.crl");
      if (Files.exists(revoked)) {
        throw unsupported(
            "the certificate revocation list " + revoked,
            "To connect without that check, set PGSSLCRL to a file that does not exist.");
      }
      return withDefaultFile(url, PGProperty.SSL_ROOT_CERT, "root.crt");
    } else if (!url.sslMode().equals("require")
        && url.get(PGProperty.SSL_NEGOTIATION).equals(Optional.of("direct"))) {
      throw new RefusedException("PGSSLNEGOTIATION=direct needs PGSSLMODE=require or stricter.");
    }
    return url;
  }

  /** The driver's default key is postgresql.pk8, and that of libpq is postgresql.key. */
  private JdbcUrl withClientCertificate(JdbcUrl url) {
    if (!Files.exists(file(url.get(PGProperty.SSL_CERT), "postgresql.crt"))) {
      return url;
    }
    JdbcUrl result = withDefaultFile(url, PGProperty.SSL_CERT, "postgresql.crt");
    Path key = directory().resolve("postgresql.key");
    return Files.exists(key) && !Files.exists(driverDirectory().resolve("postgresql.pk8"))
        ? result.withDefault(PGProperty.SSL_KEY, key.toString())
        : result;
  }

  /**
   * Names a default file only if the driver would look elsewhere, because the application that gets
   * the URL of {@code fence init} has its own home directory.
   */
  private JdbcUrl withDefaultFile(JdbcUrl url, PGProperty property, String name) {
    return directory().equals(driverDirectory())
        ? url
        : url.withDefault(property, directory().resolve(name).toString());
  }

  private Path file(Optional<String> configured, String defaultName) {
    return configured.map(Path::of).orElseGet(() -> directory().resolve(defaultName));
  }

  /** Unlike the driver, libpq prefers {@code HOME} to the account's home directory. */
  private Path directory() {
    return get("HOME")
        .filter(home -> !isWindows())
        .map(home -> Path.of(home, ".postgresql"))
        .orElseGet(this::driverDirectory);
  }

  private Path driverDirectory() {
    return isWindows()
        ? Path.of(get("APPDATA").orElse(""), "postgresql")
        : Path.of(System.getProperty("user.home"), ".postgresql");
  }

  private static boolean isWindows() {
    return System.getProperty("os.name").startsWith("Windows");
  }

  private static RefusedException unsupported(String setting, String fix) {
    return new RefusedException(
        "fence cannot apply " + setting + " as psql would, so it has not connected. " + fix);
  }

  /** The connection settings are invalid, or the driver cannot comply with them. */
  static final class RefusedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private RefusedException(String message) {
      super(message);
    }
  }
}

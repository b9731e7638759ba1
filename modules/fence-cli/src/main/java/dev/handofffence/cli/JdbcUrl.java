package dev.handofffence.cli;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.postgresql.Driver;
import org.postgresql.PGProperty;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** A JDBC URL, split into the address and the URL-encoded parameters. */
record JdbcUrl(String address, Map<String, String> parameters) {
  private static final Pattern CREDENTIAL_PARAMETER = Pattern.compile("(?i)user|.*password");

  /** Returns the value that the driver reads from this URL, or from the service that it names. */
  Optional<String> get(PGProperty property) {
    return Optional.ofNullable(Driver.parseURL(withCredentials(), null))
        .map(properties -> properties.getProperty(property.getName()));
  }

  /** Returns the mode that the driver will use. */
  String sslMode() {
    return statedSslMode().orElse("prefer").toLowerCase(Locale.ROOT);
  }

  /** A URL with {@code ssl=true} implies verify-full, which a default must not weaken. */
  private Optional<String> statedSslMode() {
    Optional<String> ssl = get(PGProperty.SSL).filter(on -> on.matches("(?i)|true"));
    return get(PGProperty.SSL_MODE).or(() -> ssl.map(on -> "verify-full"));
  }

  private boolean hasSeveralServers() {
    return get(PGProperty.PG_HOST).orElse("").contains(",");
  }

  /** Returns the URL with which an application finds the primary after a failover. */
  JdbcUrl forApplication() {
    return hasSeveralServers()
        ? withDefault(PGProperty.TARGET_SERVER_TYPE, "primary")
            .with(PGProperty.LOAD_BALANCE_HOSTS, "true")
            .withDefault(PGProperty.CONNECT_TIMEOUT, "3")
        : this;
  }

  JdbcUrl with(PGProperty property, String value) {
    Map<String, String> all = new LinkedHashMap<>(parameters);
    all.put(property.getName(), URLEncoder.encode(value, StandardCharsets.UTF_8));
    return new JdbcUrl(address, all);
  }

  /** Returns a copy with the parameter added, unless this URL already sets it. */
  JdbcUrl withDefault(PGProperty property, String value) {
    Optional<String> own = property == PGProperty.SSL_MODE ? statedSslMode() : get(property);
    return own.isPresent() ? this : with(property, value);
  }

  /** Returns the complete URL, including any credentials. Do not print it. */
  String withCredentials() {
    return parameters.isEmpty()
        ? address
        : parameters.entrySet().stream()
            .map(parameter -> parameter.getKey() + "=" + parameter.getValue())
            .collect(Collectors.joining("&", address + "?", ""));
  }

  /** Returns the URL without the user name and passwords. */
  @Override
  public String toString() {
    Map<String, String> settings = new LinkedHashMap<>(parameters);
    settings.keySet().removeIf(CREDENTIAL_PARAMETER.asMatchPredicate());
    return new JdbcUrl(address, settings).withCredentials();
  }

  /** Masks the passwords of any URLs in an error message. */
  static String redact(String message) {
    return message
        .replaceAll("(?i)(password=).*", "$1***")
        .replaceAll("(//[^:/@\\s]*:).*@", "$1***@");
  }

  /** Parses {@code --url}. The error message omits the URL, which may contain a password. */
  static final class Converter implements ITypeConverter<JdbcUrl> {
    @Override
    public JdbcUrl convert(String text) {
      String[] parts = text.split("\\?", 2);
      // An @ or = in the address suggests credentials there, which toString() would not remove.
      if (parts[0].matches(".*[@=].*") || Driver.parseURL(text, null) == null) {
        throw new TypeConversionException(
            "expected jdbc:postgresql://HOST:PORT/DATABASE?NAME=VALUE&NAME=VALUE");
      }
      Map<String, String> parameters = new LinkedHashMap<>();
      if (parts.length > 1) {
        for (String parameter : parts[1].split("&", -1)) {
          String[] pair = parameter.split("=", 2);
          parameters.put(pair[0], pair.length > 1 ? pair[1] : "");
        }
      }
      parameters.remove("");
      refuseUnknown(List.copyOf(parameters.keySet()));
      return new JdbcUrl(parts[0], parameters);
    }

    /**
     * The driver would ignore a misspelled protection, or libpq's name for one. The message gives
     * only the position, because the name may be the rest of a password with an ampersand.
     */
    private static void refuseUnknown(List<String> names) {
      for (String name : names) {
        if (PGProperty.forName(name) == null && !name.matches("host|port|dbname")) {
          throw new TypeConversionException(
              "the JDBC driver does not know parameter %d. Use the driver's spelling, such as sslmode or channelBinding"
                  .formatted(names.indexOf(name) + 1));
        }
      }
    }
  }
}

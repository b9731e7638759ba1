package dev.handofffence.cli;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.postgresql.Driver;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** A JDBC URL, split into the address and the URL-encoded parameters. */
record JdbcUrl(String address, Map<String, String> parameters) {
  private static final Pattern CREDENTIAL_PARAMETER = Pattern.compile("(?i)user|.*password");

  /** Returns a copy with the parameter added, unless this URL already sets it. */
  JdbcUrl withDefault(String name, String value) {
    Map<String, String> all = new LinkedHashMap<>(parameters);
    // A URL with ssl=true implicitly sets sslmode=verify-full, which a default must not weaken.
    if (!name.equals("sslmode") || all.getOrDefault("ssl", "false").equals("false")) {
      all.putIfAbsent(name, URLEncoder.encode(value, StandardCharsets.UTF_8));
    }
    return new JdbcUrl(address, all);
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
      return new JdbcUrl(parts[0], parameters);
    }
  }
}

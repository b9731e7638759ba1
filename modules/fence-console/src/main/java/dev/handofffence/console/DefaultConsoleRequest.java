package dev.handofffence.console;

import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link ConsoleRequest}. */
final class DefaultConsoleRequest implements ConsoleRequest {

  private final String method;
  private final String basePath;
  private final String path;
  private final Map<String, String> headers;
  private final Map<String, String> parameters;
  private final Map<String, String> formFields;
  private final ConsoleUser user;

  DefaultConsoleRequest(
      String method,
      String basePath,
      String path,
      Map<String, String> headers,
      Map<String, String> parameters,
      Map<String, String> formFields,
      ConsoleUser user) {
    Map<String, String> byName = new TreeMap<>();
    headers.forEach((name, value) -> byName.put(name.toLowerCase(Locale.ROOT), value));
    this.headers = Map.copyOf(byName);
    this.parameters = Map.copyOf(parameters);
    this.formFields = Map.copyOf(formFields);
    this.method = method;
    this.basePath = basePath;
    this.path = path;
    this.user = user;
  }

  @Override
  public ConsoleRequest headers(Map<String, String> headers) {
    return new DefaultConsoleRequest(method, basePath, path, headers, parameters, formFields, user);
  }

  @Override
  public ConsoleRequest parameters(Map<String, String> parameters) {
    return new DefaultConsoleRequest(method, basePath, path, headers, parameters, formFields, user);
  }

  @Override
  public ConsoleRequest formFields(Map<String, String> formFields) {
    return new DefaultConsoleRequest(method, basePath, path, headers, parameters, formFields, user);
  }

  @Override
  public Optional<String> header(String name) {
    return Optional.ofNullable(headers.get(name.toLowerCase(Locale.ROOT)));
  }

  @Override
  public Optional<String> parameter(String name) {
    return Optional.ofNullable(parameters.get(name))
        .map(DefaultConsoleRequest::strip)
        .filter(s -> !s.isEmpty());
  }

  /** Also removes the no-break and zero-width spaces that are pasted with an ID from a web page. */
  private static String strip(String value) {
    int start = 0;
    int end = value.length();
    while (start < end && isSpace(value.charAt(start))) {
      start++;
    }
    while (start < end && isSpace(value.charAt(end - 1))) {
      end--;
    }
    return value.substring(start, end);
  }

  private static boolean isSpace(char c) {
    return Character.isWhitespace(c) || Character.isSpaceChar(c) || c == 0x200B || c == 0xFEFF;
  }

  @Override
  public String method() {
    return method;
  }

  @Override
  public String basePath() {
    return basePath;
  }

  @Override
  public String path() {
    return path;
  }

  @Override
  public Map<String, String> headers() {
    return headers;
  }

  @Override
  public Map<String, String> parameters() {
    return parameters;
  }

  @Override
  public Map<String, String> formFields() {
    return formFields;
  }

  @Override
  public ConsoleUser user() {
    return user;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof DefaultConsoleRequest that
        && method.equals(that.method)
        && basePath.equals(that.basePath)
        && path.equals(that.path)
        && headers.equals(that.headers)
        && parameters.equals(that.parameters)
        && formFields.equals(that.formFields)
        && user.equals(that.user);
  }

  @Override
  public int hashCode() {
    return Objects.hash(method, basePath, path, headers, parameters, formFields, user);
  }

  /** Omits the headers, parameters and hidden fields, which may contain credentials. */
  @Override
  public String toString() {
    return "ConsoleRequest[" + method + " " + basePath + path + "]";
  }
}

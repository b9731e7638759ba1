package dev.handofffence.console;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The implementation of {@link ConsoleRequest}. */
record DefaultConsoleRequest(
    String method,
    String basePath,
    String path,
    Map<String, String> headers,
    Map<String, String> parameters,
    Map<String, String> formFields,
    ConsoleUser user)
    implements ConsoleRequest {

  DefaultConsoleRequest {
    Map<String, String> byName = new TreeMap<>();
    headers.forEach((name, value) -> byName.put(name.toLowerCase(Locale.ROOT), value));
    headers = Map.copyOf(byName);
    parameters = Map.copyOf(parameters);
    formFields = Map.copyOf(formFields);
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

  /**
   * Removes surrounding whitespace, including the no-break and zero-width spaces that are pasted
   * with an ID from a web page.
   */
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

  /** Omits the headers, parameters and hidden fields, which may contain credentials. */
  @Override
  public String toString() {
    return "ConsoleRequest[" + method + " " + basePath + path + "]";
  }
}

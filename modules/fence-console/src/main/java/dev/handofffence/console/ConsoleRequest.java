package dev.handofffence.console;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * An HTTP request, independent of the server that received it.
 *
 * @param method the HTTP method, such as {@code GET}
 * @param basePath the path at which the console is mounted, such as {@code /admin/fence}; empty for
 *     the root
 * @param path the decoded path relative to the base path, with a leading slash
 * @param headers the first value of each header
 * @param parameters the first decoded value of each query or form parameter
 * @param formFields hidden fields to add to every form, such as the server's CSRF token
 * @param user the authenticated user
 */
public record ConsoleRequest(
    String method,
    String basePath,
    String path,
    Map<String, String> headers,
    Map<String, String> parameters,
    Map<String, String> formFields,
    ConsoleUser user) {

  /**
   * Creates a request with immutable copies of the maps.
   *
   * @param method the HTTP method
   * @param basePath the mount path
   * @param path the relative path
   * @param headers the headers; names are converted to lowercase
   * @param parameters the parameters
   * @param formFields the hidden fields
   * @param user the authenticated user
   */
  public ConsoleRequest {
    Map<String, String> byName = new TreeMap<>();
    headers.forEach((name, value) -> byName.put(name.toLowerCase(Locale.ROOT), value));
    headers = Map.copyOf(byName);
    parameters = Map.copyOf(parameters);
    formFields = Map.copyOf(formFields);
  }

  Optional<String> header(String name) {
    return Optional.ofNullable(headers.get(name));
  }

  /** Returns a trimmed parameter, or empty if it is missing or blank. */
  Optional<String> parameter(String name) {
    return Optional.ofNullable(parameters.get(name)).map(String::strip).filter(s -> !s.isEmpty());
  }
}

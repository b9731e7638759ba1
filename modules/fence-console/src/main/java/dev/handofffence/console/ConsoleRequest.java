package dev.handofffence.console;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A request of a browser, whichever server has received it.
 *
 * @param method such as {@code GET}
 * @param basePath where the console is served, such as {@code /admin/fence}; empty at the root
 * @param path below it, decoded; begins with a slash
 * @param headers the first value of each, by name
 * @param parameters of the query or the form, decoded; the first value of each
 * @param formFields hidden fields that each form has to send back, such as the token of the
 *     server's own protection; empty where it has none
 * @param user who asks
 */
public record ConsoleRequest(
    String method,
    String basePath,
    String path,
    Map<String, String> headers,
    Map<String, String> parameters,
    Map<String, String> formFields,
    ConsoleUser user) {

  /** Copies the maps, headers without regard to case. */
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

  /** Returns a parameter without spaces around it; empty when nothing was typed. */
  Optional<String> parameter(String name) {
    return Optional.ofNullable(parameters.get(name)).map(String::strip).filter(s -> !s.isEmpty());
  }
}

package dev.handofffence.console;

import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP request, independent of the server that received it.
 *
 * <p>Immutable, and compared by value.
 */
public final class ConsoleRequest {

  private final String method;
  private final String basePath;
  private final String path;
  private final Map<String, String> headers;
  private final Map<String, String> parameters;
  private final Map<String, String> formFields;
  private final ConsoleUser user;

  private ConsoleRequest(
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

  /**
   * Creates a request without headers, parameters or hidden fields.
   *
   * @param method the HTTP method, such as {@code GET}
   * @param basePath the path at which the console is mounted; empty for the root
   * @param path the decoded path relative to the base path, with a leading slash
   * @param user the authenticated user
   * @return the request
   */
  public static ConsoleRequest of(String method, String basePath, String path, ConsoleUser user) {
    return new ConsoleRequest(method, basePath, path, Map.of(), Map.of(), Map.of(), user);
  }

  /**
   * Sets the headers.
   *
   * @param headers the first value of each header; copied, with the names in lowercase
   * @return a copy of this request
   */
  public ConsoleRequest headers(Map<String, String> headers) {
    return new ConsoleRequest(method, basePath, path, headers, parameters, formFields, user);
  }

  /**
   * Sets the query and form parameters.
   *
   * @param parameters the first decoded value of each parameter; copied
   * @return a copy of this request
   */
  public ConsoleRequest parameters(Map<String, String> parameters) {
    return new ConsoleRequest(method, basePath, path, headers, parameters, formFields, user);
  }

  /**
   * Sets the hidden fields to add to every form.
   *
   * @param formFields the fields, such as the server's CSRF token; copied
   * @return a copy of this request
   */
  public ConsoleRequest formFields(Map<String, String> formFields) {
    return new ConsoleRequest(method, basePath, path, headers, parameters, formFields, user);
  }

  Optional<String> header(String name) {
    return Optional.ofNullable(headers.get(name));
  }

  /** Returns a trimmed parameter, or empty if it is missing or blank. */
  Optional<String> parameter(String name) {
    return Optional.ofNullable(parameters.get(name)).map(String::strip).filter(s -> !s.isEmpty());
  }

  /** {@return the HTTP method, such as {@code GET}} */
  public String method() {
    return method;
  }

  /**
   * {@return the path at which the console is mounted, such as {@code /admin/fence}; empty for the
   * root}
   */
  public String basePath() {
    return basePath;
  }

  /** {@return the decoded path relative to the base path, with a leading slash} */
  public String path() {
    return path;
  }

  /** {@return the first value of each header} */
  public Map<String, String> headers() {
    return headers;
  }

  /** {@return the first decoded value of each query or form parameter} */
  public Map<String, String> parameters() {
    return parameters;
  }

  /** {@return hidden fields to add to every form, such as the server's CSRF token} */
  public Map<String, String> formFields() {
    return formFields;
  }

  /** {@return the authenticated user} */
  public ConsoleUser user() {
    return user;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ConsoleRequest that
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

package dev.handofffence.console;

import com.google.errorprone.annotations.CheckReturnValue;
import java.util.Map;
import java.util.Optional;

/**
 * An HTTP request, independent of the server that received it.
 *
 * <p>Immutable, and compared by value.
 */
public sealed interface ConsoleRequest permits DefaultConsoleRequest {

  /**
   * Creates a request without headers, parameters or hidden fields.
   *
   * @param method the HTTP method, such as {@code GET}
   * @param basePath the path at which the console is mounted; empty for the root
   * @param path the decoded path relative to the base path, with a leading slash
   * @param user the authenticated user
   * @return the request
   */
  static ConsoleRequest of(String method, String basePath, String path, ConsoleUser user) {
    return new DefaultConsoleRequest(method, basePath, path, Map.of(), Map.of(), Map.of(), user);
  }

  /**
   * Sets the headers.
   *
   * @param headers the first value of each header; copied, with the names in lowercase
   * @return a copy of this request
   */
  @CheckReturnValue
  ConsoleRequest headers(Map<String, String> headers);

  /**
   * Sets the query and form parameters.
   *
   * @param parameters the first decoded value of each parameter; copied
   * @return a copy of this request
   */
  @CheckReturnValue
  ConsoleRequest parameters(Map<String, String> parameters);

  /**
   * Sets the hidden fields to add to every form.
   *
   * @param formFields the fields, such as the server's CSRF token; copied
   * @return a copy of this request
   */
  @CheckReturnValue
  ConsoleRequest formFields(Map<String, String> formFields);

  /**
   * {@return the value of a header, if it is present}
   *
   * @param name the name, in any case
   */
  Optional<String> header(String name);

  /**
   * {@return the value of a parameter without surrounding whitespace, or empty if it is missing or
   * blank}
   *
   * @param name the name
   */
  Optional<String> parameter(String name);

  /** {@return the HTTP method, such as {@code GET}} */
  String method();

  /**
   * {@return the path at which the console is mounted, such as {@code /admin/fence}; empty for the
   * root}
   */
  String basePath();

  /** {@return the decoded path relative to the base path, with a leading slash} */
  String path();

  /** {@return the first value of each header} */
  Map<String, String> headers();

  /** {@return the first decoded value of each query or form parameter} */
  Map<String, String> parameters();

  /** {@return hidden fields to add to every form, such as the server's CSRF token} */
  Map<String, String> formFields();

  /** {@return the authenticated user} */
  ConsoleUser user();
}

package dev.handofffence.console;

import com.google.errorprone.annotations.CheckReturnValue;
import dev.handofffence.Encryption;
import dev.handofffence.console.ConsoleUser.Permission;
import javax.sql.DataSource;

/**
 * A server-rendered web console for operators. It can be mounted at any path of any HTTP server.
 * The caller authenticates users before calling {@link #handle}. Thread-safe.
 *
 * <p>An instance works on up to three requests of operators and two of viewers at a time, each with
 * one connection. Another request waits up to 30 seconds, and then gets status 429. Refused
 * requests are logged at WARN, at most ten a minute.
 *
 * <pre>{@code
 * ConsoleServer server =
 *     ConsoleServer.start(
 *         FenceConsole.of(dataSource),
 *         new InetSocketAddress("127.0.0.1", 7077),
 *         "/fence",
 *         // X-User must be set by an authenticating proxy.
 *         headers -> Optional.ofNullable(headers.get("x-user")).map(ConsoleUser::viewer));
 * }</pre>
 */
public sealed interface FenceConsole permits DefaultFenceConsole {

  /**
   * Creates a console without connecting to the database.
   *
   * @param operator a data source for the operator role. If the application uses one database role
   *     for everything, pass its regular data source
   * @return the console
   */
  static FenceConsole of(DataSource operator) {
    return DefaultFenceConsole.of(operator);
  }

  /**
   * Sets the data source for users without {@link Permission#OPERATE}, so that the database also
   * enforces read-only access. Default: the operator's data source.
   *
   * @param dataSource a data source for the viewer role
   * @return a copy with this data source
   */
  @CheckReturnValue
  FenceConsole viewer(DataSource dataSource);

  /**
   * Sets the secret that signs the console's forms, and encrypts the searches in its URLs. All
   * processes that serve the same console must use the same secret. Default: a random secret.
   *
   * @param secret at least 32 random bytes
   * @return a copy with this secret
   * @throws IllegalArgumentException if the secret is too short
   */
  @CheckReturnValue
  FenceConsole secret(byte[] secret);

  /**
   * Sets the keys of an encrypted store. Without them, the console works but shows no encrypted
   * data, and cannot record a result. Default: none.
   *
   * @param keys the keys that the application uses
   * @return a copy with these keys
   */
  @CheckReturnValue
  FenceConsole encryption(Encryption keys);

  /**
   * Handles a request.
   *
   * @param request the request of an authenticated user
   * @return the response; database failures are rendered as error pages
   */
  ConsoleResponse handle(ConsoleRequest request);

  /**
   * Logs and answers a request that the server does not pass to {@link #handle}, for example
   * because it has no authenticated user.
   *
   * @param reason the text for the client and the log
   * @return a response in plain text with status 403
   */
  ConsoleResponse refuse(String reason);
}

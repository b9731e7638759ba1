package dev.handofffence.spring;

import dev.handofffence.console.ConsoleUser;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Optional;

/**
 * Determines the console user and their permissions for a request. Define a bean of this type to
 * replace the role mapping in {@code fence.console.roles}. Implementations must be thread-safe.
 *
 * <pre><code>
 * &#64;Bean
 * ConsoleUsers consoleUsers() {
 *   return request -&gt; Optional.ofNullable(request.getRemoteUser())
 *       .filter(onCall::contains)
 *       .map(name -&gt; ConsoleUser.of(name, Set.of(Permission.OPERATE)));
 * }
 * </code></pre>
 */
@FunctionalInterface
public interface ConsoleUsers {

  /**
   * Determines the user of a request.
   *
   * @param request the current request
   * @return the user, or empty to deny access
   */
  Optional<ConsoleUser> find(HttpServletRequest request);
}

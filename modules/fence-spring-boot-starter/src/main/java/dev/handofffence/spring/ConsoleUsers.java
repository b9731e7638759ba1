package dev.handofffence.spring;

import dev.handofffence.console.ConsoleUser;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Optional;

/**
 * Says who opens the console, and with which rights. Define a bean of this type where the roles of
 * {@code fence.console.roles} do not fit.
 */
@FunctionalInterface
public interface ConsoleUsers {

  /** Returns who has sent a request; empty refuses it. */
  Optional<ConsoleUser> find(HttpServletRequest request);
}

package dev.handofffence.comparison;

import java.io.IOException;

/** Runs after the provider's client has connected, and throws to prevent the request. */
@FunctionalInterface
public interface LastCheck {
  void verify() throws IOException;
}

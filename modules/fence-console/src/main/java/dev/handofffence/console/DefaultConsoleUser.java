package dev.handofffence.console;

import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link ConsoleUser}. */
final class DefaultConsoleUser implements ConsoleUser {

  private final String name;
  private final Set<Permission> permissions;

  DefaultConsoleUser(String name, Set<Permission> permissions) {
    this.permissions = Set.copyOf(permissions);
    this.name = name;
  }

  @Override
  public boolean has(Permission permission) {
    return permissions.contains(permission);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Set<Permission> permissions() {
    return permissions;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof DefaultConsoleUser that
        && name.equals(that.name)
        && permissions.equals(that.permissions);
  }

  @Override
  public int hashCode() {
    return Objects.hash(name, permissions);
  }

  @Override
  public String toString() {
    return "ConsoleUser[name=%s, permissions=%s]".formatted(name, permissions);
  }
}

package dev.handofffence.internal.handoff;

import dev.handofffence.WorkExit;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.internal.validation.LostResponses;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The {@code ifThrown} mappings of one handoff (protocol section 6). Not thread-safe. */
final class ExceptionMappings<R> {

  private static final Logger LOG = LoggerFactory.getLogger(ExceptionMappings.class);

  private final Map<Class<?>, Mapping<?, R>> byType = new HashMap<>();

  private record Mapping<X extends Exception, R>(
      Class<X> type, Function<? super X, ? extends WorkExit<R>> function) {

    Optional<WorkExit<R>> apply(Exception thrown, SendWindow window) {
      WorkExit<R> exit =
          Objects.requireNonNull(
              function.apply(type.cast(thrown)), "the ifThrown function returned null");
      if (!LostResponses.isBrokenBy(function, thrown, exit)) {
        return Optional.of(exit);
      }
      Optional<WorkExit<R>> unsent = window.closeIfNotSent(exit);
      if (unsent.isEmpty()) {
        LOG.warn("The outcome is ambiguous: {}", LostResponses.describe(type));
      }
      return unsent;
    }
  }

  /** Adds a mapping. It replaces an earlier one for the same type, as an adapter's must. */
  <X extends Exception> void put(Class<X> type, Function<? super X, ? extends WorkExit<R>> exit) {
    Arguments.specificException(type);
    byType.put(type, new Mapping<>(type, Objects.requireNonNull(exit, "exit")));
  }

  /** Applies the mapping of the nearest superclass. Returns empty if the outcome is not known. */
  Optional<WorkExit<R>> exitOf(Exception thrown, SendWindow window) {
    for (Class<?> type = thrown.getClass(); type != null; type = type.getSuperclass()) {
      Mapping<?, R> mapping = byType.get(type);
      if (mapping != null) {
        return mapping.apply(thrown, window);
      }
    }
    return Optional.empty();
  }
}

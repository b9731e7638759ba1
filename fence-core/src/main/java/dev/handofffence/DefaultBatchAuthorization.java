package dev.handofffence;

import static java.util.Objects.requireNonNull;

import dev.handofffence.internal.validation.Arguments;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jooq.DSLContext;

/** The arguments of {@code authorizeBatch} or {@code authorizeBatchWith}. */
record DefaultBatchAuthorization<P, T, R>(
    int maxSize,
    Function<Work<P, R>, ?> key,
    BiFunction<DSLContext, List<Work<P, R>>, Map<Work<P, R>, T>> authorization)
    implements DefinitionParts.BatchAuthorization<P, R> {

  private static final int MAX_SIZE = 200;

  DefaultBatchAuthorization {
    Arguments.between("maxSize", maxSize, 1, MAX_SIZE);
    requireNonNull(key, "key");
    requireNonNull(authorization, "authorization");
  }

  static <P, R> DefaultBatchAuthorization<P, Boolean, R> withoutValues(
      int maxSize,
      Function<Work<P, R>, ?> key,
      BiFunction<DSLContext, List<Work<P, R>>, Collection<Work<P, R>>> authorization) {
    requireNonNull(authorization, "authorization");
    return new DefaultBatchAuthorization<>(
        maxSize,
        key,
        (tx, jobs) -> {
          Map<Work<P, R>, Boolean> allowed = new HashMap<>();
          requireNonNull(authorization.apply(tx, jobs), "authorizeBatch returned null")
              .forEach(job -> allowed.put(job, true));
          return allowed;
        });
  }

  @Override
  public BiFunction<DSLContext, List<Work<P, R>>, Map<Work<P, R>, ?>> call() {
    return this::allowed;
  }

  @Override
  public void rehearse(
      WorkQueue queue,
      List<Work<P, R>> jobs,
      BiConsumer<DSLContext, Supplier<Map<Work<P, R>, ?>>> body)
      throws Exception {
    DefaultWorkDefinition.rehearse(queue, jobs.getFirst().scope(), tx -> allowed(tx, jobs), body);
  }

  Optional<T> alone(DSLContext tx, Work<P, R> job) {
    return Optional.ofNullable(allowed(tx, List.of(job)).get(job));
  }

  /** A mistake in the result is an error, because a denial would fail the job. */
  private Map<Work<P, R>, T> allowed(DSLContext tx, List<Work<P, R>> jobs) {
    Map<Work<P, R>, T> result = authorization.apply(tx, List.copyOf(jobs));
    Map<Work<P, R>, T> allowed =
        new HashMap<>(requireNonNull(result, "authorizeBatchWith returned null"));
    if (!new HashSet<>(jobs).containsAll(allowed.keySet())) {
      throw new IllegalStateException(
          "The authorization returned a job that is not in its list; return the objects that it got");
    } else if (allowed.containsValue(null)) {
      throw new IllegalStateException(
          "authorizeBatchWith returned a null value; to deny a job, leave it out of the map");
    }
    return allowed;
  }
}

package dev.handofffence.internal.store;

import dev.handofffence.Problem;
import dev.handofffence.generated.tables.records.StoreRecord;
import dev.handofffence.internal.jdbc.UnusableStoreException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Judges the store row in the order of protocol section 7, numbers 2 to 4. */
public final class StoreCheck {

  /** The schema version that this library was written for: it needs at least this one. */
  public static final int SCHEMA_VERSION = 1;

  private StoreCheck() {}

  /** Returns the first problem of a store for this identity; empty when it may be used. */
  public static Optional<Problem> problem(@Nullable StoreRecord store, StoreIdentity expected) {
    if (store == null) {
      return Optional.of(Problem.SCHEMA_INCONSISTENT);
    }
    return schemaProblem(store)
        .or(() -> when(!store.getStoreId().equals(expected.storeId()), Problem.STORE_MISMATCH))
        .or(() -> when(!expected.epoch().equals(store.getActiveEpoch()), Problem.EPOCH_MISMATCH));
  }

  /**
   * Returns when the store may be used.
   *
   * @throws UnusableStoreException with the first problem
   */
  public static void require(@Nullable StoreRecord store, StoreIdentity expected) {
    problem(store, expected)
        .ifPresent(
            problem -> {
              throw new UnusableStoreException(problem);
            });
  }

  /** Returns the first problem of the schema alone. */
  public static Optional<Problem> schemaProblem(StoreRecord store) {
    return when(store.getSchemaVersion() < SCHEMA_VERSION, Problem.SCHEMA_TOO_OLD)
        .or(() -> when(store.getMinWriterVersion() > SCHEMA_VERSION, Problem.SCHEMA_TOO_NEW))
        .or(
            () ->
                when(
                    store.getMinReaderVersion() > store.getMinWriterVersion()
                        || store.getMinWriterVersion() > store.getSchemaVersion(),
                    Problem.SCHEMA_INCONSISTENT));
  }

  private static Optional<Problem> when(boolean applies, Problem problem) {
    return applies ? Optional.of(problem) : Optional.empty();
  }
}

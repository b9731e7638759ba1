package dev.handofffence.internal.store;

import static dev.handofffence.generated.Tables.LIVE_WORKER;
import static org.jooq.impl.DSL.select;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Statement;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads which encryption keys the live workers have, and compares them with other keys. */
public final class WorkerKeysSql {

  /** A live worker. */
  public record Worker(String name, KeyIds keys) {}

  private static final Statement READ =
      Statement.ofRows(
          select(
                  LIVE_WORKER.DISPLAY_NAME,
                  LIVE_WORKER.DIGEST_KEY_ID,
                  LIVE_WORKER.KEY_ID,
                  LIVE_WORKER.DECRYPTION_KEY_IDS)
              .from(LIVE_WORKER)
              .orderBy(LIVE_WORKER.DISPLAY_NAME));

  private WorkerKeysSql() {}

  public static List<Worker> read(Connection connection) throws SQLException {
    return RoundTrip.query(connection, READ)
        .map(row ->
            new Worker(
                row.get(LIVE_WORKER.DISPLAY_NAME),
                new KeyIds(
                    row.get(LIVE_WORKER.DIGEST_KEY_ID),
                    row.get(LIVE_WORKER.KEY_ID),
                    Set.of(row.get(LIVE_WORKER.DECRYPTION_KEY_IDS)))));
  }

  /**
   * Throws {@code ENCRYPTION_MISMATCH} unless each of the workers can read what is written with the
   * keys.
   */
  public static void requireReadable(KeyIds keys, Stream<Worker> workers) {
    String names = names(workers.filter(worker -> !worker.keys.canRead(keys)));
    if (!names.isEmpty()) {
      throw new FenceException(
          Problem.ENCRYPTION_MISMATCH,
          "these live workers cannot read what is written with this digest key and the key ID "
              + Integer.toUnsignedString(keys.primary())
              + ": "
              + names);
    }
  }

  public static String names(Stream<Worker> workers) {
    return workers.map(Worker::name).distinct().collect(Collectors.joining(", "));
  }
}

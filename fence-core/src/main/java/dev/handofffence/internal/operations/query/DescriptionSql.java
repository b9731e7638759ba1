package dev.handofffence.internal.operations.query;

import static dev.handofffence.generated.Tables.LABEL;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.Place;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.internal.store.StoreCipher;
import dev.handofffence.operator.WorkView;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** Reads the descriptions and labels of jobs. */
public final class DescriptionSql {

  private static final Statement LABELS =
      Statement.ofRows(
          select(LABEL.NAME, LABEL.VALUE, LABEL.ENCRYPTED_VALUE)
              .from(LABEL)
              .where(ScopedSql.isBoundJob(LABEL)));

  private DescriptionSql() {}

  /** Returns the descriptions by job ID, and omits the jobs that have none. */
  public static Map<UUID, String> descriptions(OperatorContext context, List<WorkView> jobs) {
    StoreCipher cipher = context.cipher();
    Map<UUID, String> descriptions = new HashMap<>();
    for (WorkView job : jobs) {
      if (job instanceof WorkSnapshot snapshot) {
        snapshot
            .storedDescription()
            .ifPresent(
                stored ->
                    descriptions.put(
                        job.workId(),
                        cipher.display(
                            Place.ofDescription(
                                ScopeKey.of(job.scope()), job.contract(), job.key()),
                            bytes(stored))));
      }
    }
    return Map.copyOf(descriptions);
  }

  private static byte[] bytes(ByteBuffer stored) {
    byte[] bytes = new byte[stored.remaining()];
    stored.duplicate().get(bytes);
    return bytes;
  }

  /** Returns the labels of a job, sorted by name. */
  public static Map<String, String> labels(OperatorContext context, WorkView job) {
    Map<String, String> labels = new TreeMap<>();
    StoreCipher cipher = context.cipher();
    Place place = Place.ofLabel(ScopeKey.of(job.scope()), job.workId());
    for (Row row : context.query(ScopedSql.USE_SCOPE, LABELS, ScopedSql.binds(job))) {
      byte[] encrypted = row.get(LABEL.ENCRYPTED_VALUE);
      labels.put(
          row.get(LABEL.NAME),
          encrypted == null ? row.get(LABEL.VALUE) : cipher.display(place, encrypted));
    }
    return Collections.unmodifiableMap(labels);
  }
}

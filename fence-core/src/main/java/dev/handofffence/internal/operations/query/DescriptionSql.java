package dev.handofffence.internal.operations.query;

import static dev.handofffence.generated.Tables.LABEL;
import static dev.handofffence.generated.Tables.WORK;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.AmountLabel;
import dev.handofffence.internal.store.Place;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.internal.store.StoreCipher;
import dev.handofffence.operator.WorkView;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jooq.Field;
import org.jooq.impl.SQLDataType;

/** Reads the descriptions and labels of jobs. */
public final class DescriptionSql {

  private static final Statement LABELS =
      Statement.ofRows(
          select(LABEL.NAME, LABEL.VALUE, LABEL.ENCRYPTED_VALUE)
              .from(LABEL)
              .where(ScopedSql.isBoundJob(LABEL))
              .and(LABEL.NAME.ne(inline(AmountLabel.NAME))));

  private static final ArrayColumn<WorkView, Long> LISTED_SCOPE =
      ArrayColumn.of("listed", "scope_key", SQLDataType.BIGINT, job -> ScopeKey.of(job.scope()));
  private static final ArrayColumn<WorkView, UUID> LISTED_ID =
      ArrayColumn.of("listed", "work_id", SQLDataType.UUID, WorkView::workId);
  private static final ArrayTable<WorkView> LISTED =
      new ArrayTable<>(List.of(LISTED_SCOPE, LISTED_ID));

  /**
   * A subquery reads one row per job through the index, whereas a join could scan a whole scope.
   */
  private static final Field<byte[]> DESCRIPTION =
      field(
              select(WORK.DESCRIPTION)
                  .from(WORK)
                  .where(ScopedSql.isJob(WORK, LISTED_SCOPE.field(), LISTED_ID.field())))
          .as("description");

  private static final Statement DESCRIPTIONS =
      Statement.ofRows(select(LISTED.ordinality(), DESCRIPTION).from(LISTED.table()));

  private DescriptionSql() {}

  /** Returns the descriptions by job ID, and omits the jobs that have none. */
  public static Map<UUID, String> descriptions(OperatorContext context, List<WorkView> jobs) {
    StoreCipher cipher = context.cipher();
    Map<UUID, String> descriptions = new HashMap<>();
    List<WorkView> described = jobs.stream().filter(DescriptionSql::mayHaveDescription).toList();
    // Row-level security compares each row with every scope of the query, so a query must not have
    // too many scopes. Each job may be in a different one, so that limit is applied to the jobs.
    for (List<WorkView> batch :
        OperatorContext.batches(described, OperatorContext.SCOPES_PER_QUERY)) {
      List<Long> scopes = batch.stream().map(job -> ScopeKey.of(job.scope())).distinct().toList();
      for (Row row : context.queryScopes(scopes, DESCRIPTIONS, LISTED.bind(new Binds(), batch))) {
        WorkView job = batch.get(LISTED.indexOf(row));
        byte[] stored = row.get(DESCRIPTION);
        if (stored != null) {
          Place place = Place.ofDescription(ScopeKey.of(job.scope()), job.contract(), job.key());
          descriptions.put(job.workId(), cipher.display(place, stored));
        }
      }
    }
    return Map.copyOf(descriptions);
  }

  /**
   * Whether the job's description must be queried. The library's own {@link WorkSnapshot} knows
   * whether there is one. The application may also pass its own implementation of {@link WorkView},
   * which does not say.
   */
  private static boolean mayHaveDescription(WorkView job) {
    return !(job instanceof WorkSnapshot snapshot) || snapshot.hasDescription();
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

package dev.handofffence.internal.operations.query;

import static dev.handofffence.generated.Tables.WORK_STATE;
import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.operations.query.SearchSql.Location;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.operator.WorkView;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jooq.Field;

/** Reads the provider's references of listed jobs. */
public final class ReferenceSql {

  private static final Field<UUID> ID = SearchSql.LOCATED_ID.field();

  private static final Field<String> REFERENCE =
      field(
              select(WORK_STATE.REFERENCE)
                  .from(WORK_STATE)
                  .where(ScopedSql.isJob(WORK_STATE, SearchSql.LOCATED_SCOPE.field(), ID)))
          .as("reference");

  private static final Statement REFERENCES =
      Statement.ofRows(select(ID, REFERENCE).from(SearchSql.LOCATIONS.table()));

  private ReferenceSql() {}

  /** Returns the references by job ID, and omits the jobs that have none. */
  public static Map<UUID, String> references(OperatorContext context, List<WorkView> jobs) {
    context.verifyStore();
    List<Location> all =
        jobs.stream().map(job -> new Location(ScopeKey.of(job.scope()), job.workId())).toList();
    Map<UUID, String> references = new HashMap<>();
    for (List<Location> batch : Location.batches(all)) {
      Binds binds = SearchSql.LOCATIONS.bind(new Binds(), batch);
      for (Row row : context.queryScopes(Location.scopes(batch), REFERENCES, binds)) {
        if (row.get(REFERENCE) != null) {
          references.put(row.get(ID), row.get(REFERENCE));
        }
      }
    }
    return Map.copyOf(references);
  }
}

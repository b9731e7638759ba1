package dev.handofffence.internal.operations.query;

import static dev.handofffence.generated.Tables.LABEL;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.select;

import dev.handofffence.Amount;
import dev.handofffence.internal.jobs.JobKey;
import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.AmountLabel;
import dev.handofffence.internal.store.Place;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.ScopedSql;
import dev.handofffence.internal.store.StoreCipher;
import dev.handofffence.operator.WorkView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/** Reads the amounts of jobs. */
public final class AmountSql {

  private static final ArrayColumn<JobKey, Long> SCOPE_KEY =
      ArrayColumn.of("listed", "scope_key", SQLDataType.BIGINT, JobKey::scopeKey);
  private static final ArrayColumn<JobKey, UUID> WORK_ID =
      ArrayColumn.of("listed", "work_id", SQLDataType.UUID, JobKey::workId);
  private static final ArrayTable<JobKey> JOBS = new ArrayTable<>(List.of(SCOPE_KEY, WORK_ID));

  private static final Statement AMOUNTS = amounts();

  private AmountSql() {}

  /** Returns the amounts by job ID, and omits the jobs that have none. */
  public static Map<UUID, Amount> amounts(OperatorContext context, List<WorkView> jobs) {
    StoreCipher cipher = context.verifyStore().cipher();
    Map<Long, List<JobKey>> byScope = new HashMap<>();
    for (WorkView job : jobs) {
      JobKey key = JobKey.of(ScopeKey.of(job.scope()), job.workId());
      byScope.computeIfAbsent(key.scopeKey(), scope -> new ArrayList<>()).add(key);
    }
    Map<UUID, Amount> amounts = new HashMap<>();
    for (List<Long> scopes :
        OperatorContext.batches(List.copyOf(byScope.keySet()), OperatorContext.SCOPES_PER_QUERY)) {
      List<JobKey> keys =
          scopes.stream()
              .flatMap(scope -> byScope.getOrDefault(scope, List.of()).stream())
              .toList();
      amounts.putAll(
          decode(context.queryScopes(scopes, AMOUNTS, JOBS.bind(new Binds(), keys)), cipher));
    }
    return Map.copyOf(amounts);
  }

  /** Adds the statement whose result {@link #found} converts. The jobs' scopes must be visible. */
  public static RoundTrip read(RoundTrip roundTrip, List<JobKey> jobs) {
    return roundTrip.add(Script.of(AMOUNTS), JOBS.bind(new Binds(), jobs));
  }

  public static Map<UUID, Amount> found(Results results, StoreCipher cipher) {
    return decode(results.of(AMOUNTS), cipher);
  }

  private static Map<UUID, Amount> decode(List<Row> rows, StoreCipher cipher) {
    Map<UUID, Amount> amounts = new HashMap<>();
    for (Row row : rows) {
      UUID id = row.get(LABEL.WORK_ID);
      byte[] encrypted = row.get(LABEL.ENCRYPTED_VALUE);
      byte[] stored = encrypted == null ? row.get(LABEL.VALUE).getBytes(UTF_8) : encrypted;
      byte[] value = cipher.open(Place.ofLabel(row.get(LABEL.SCOPE_KEY), id), stored);
      amounts.put(id, AmountLabel.parse(new String(value, UTF_8)));
    }
    return amounts;
  }

  private static Statement amounts() {
    Table<?> label =
        select(LABEL.SCOPE_KEY, LABEL.WORK_ID, LABEL.VALUE, LABEL.ENCRYPTED_VALUE)
            .from(LABEL)
            .where(ScopedSql.isJob(LABEL, SCOPE_KEY.field(), WORK_ID.field()))
            .and(LABEL.NAME.eq(inline(AmountLabel.NAME)))
            .offset(inline(0)) // runs this subquery once per job
            .asTable("found");
    return Statement.ofRows(select(label.fields()).from(JOBS.table(), lateral(label)));
  }
}

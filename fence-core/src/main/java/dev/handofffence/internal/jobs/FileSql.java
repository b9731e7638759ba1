package dev.handofffence.internal.jobs;

import static dev.handofffence.generated.Tables.CONTRACT;
import static dev.handofffence.generated.Tables.HANDOFF;
import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.internal.sql.Columns.column;
import static dev.handofffence.internal.sql.Conditions.isTrue;
import static org.jooq.impl.DSL.inline;
import static org.jooq.impl.DSL.lateral;
import static org.jooq.impl.DSL.nullif;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.sql.ArrayColumn;
import dev.handofffence.internal.sql.ArrayTable;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.FileId;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.ScopedSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.jooq.Field;
import org.jooq.Param;
import org.jooq.Table;
import org.jooq.impl.SQLDataType;

/**
 * Finds a file's members, and the jobs that a bank's statuses are about. The scopes must be
 * visible.
 */
public final class FileSql {

  /** The record of a file. Its members have one scope and one contract. */
  public record File(
      FileId id, String scope, String contract, Instant recordedAt, List<JobKey> members) {}

  private static final Param<UUID> FILE = param("file", SQLDataType.UUID);
  private static final Param<UUID> LOWEST = param("lowest", SQLDataType.UUID);
  private static final Param<UUID> HIGHEST = param("highest", SQLDataType.UUID);
  private static final Param<String> CONTRACT_NAME = param("contract", SQLDataType.CLOB);

  /** Searches the {@link ScopedSql#BATCH_SCOPES} for the file of {@link #bind}. */
  public static final Statement FIND = find();

  private static final ArrayColumn<Addressee, UUID> PROVIDER_KEY =
      ArrayColumn.of(
          "status",
          "provider_key",
          SQLDataType.UUID,
          each -> Objects.requireNonNullElse(each.providerKey(), ScopedSql.NO_WORK));
  private static final ArrayColumn<Addressee, String> REFERENCE =
      ArrayColumn.of(
          "status",
          "reference",
          SQLDataType.CLOB,
          each -> Objects.requireNonNull(each.reference()));
  private static final ArrayTable<Addressee> STATUSES =
      new ArrayTable<>(List.of(PROVIDER_KEY, REFERENCE));

  private static final Statement MATCH = match();

  private static final ArrayColumn<JobKey, UUID> WORK_ID =
      ArrayColumn.of("member", "work_id", SQLDataType.UUID, JobKey::workId);
  private static final ArrayTable<JobKey> JOBS = new ArrayTable<>(List.of(WORK_ID));

  /** Selects the keys of each job of {@link #bind(List)}. */
  public static final Statement KEYS =
      ofJobs(WORK.WORK_ID, WORK.PROVIDER_KEY, WORK.IDEMPOTENCY_KEY);

  /** Like {@link #KEYS}, with what is needed to read the payload. */
  public static final Statement PAYLOADS =
      ofJobs(
          WORK.WORK_ID,
          WORK.IDEMPOTENCY_KEY,
          WORK.PAYLOAD,
          CONTRACT.VERSION,
          CONTRACT.PAYLOAD_FORMAT);

  private FileSql() {}

  public static Binds bind(FileId file) {
    return new Binds()
        .set(FILE, file.value())
        .set(LOWEST, file.lowestMember())
        .set(HIGHEST, file.highestMember());
  }

  /** Binds at least one job. All must have the same scope. */
  public static Binds bind(List<JobKey> jobs) {
    return JOBS.bind(new Binds().set(ScopedSql.SCOPE_KEY, jobs.getFirst().scopeKey()), jobs);
  }

  /** Converts a row of {@link #FIND}. */
  public static File file(FileId id, Row row) {
    String scope = row.get(SCOPE.SCOPE_ID);
    long scopeKey = ScopeKey.of(scope);
    List<JobKey> members =
        Stream.of(row.get(HANDOFF.MEMBERS)).map(job -> JobKey.of(scopeKey, job)).toList();
    return new File(id, scope, row.get(WORK.CONTRACT_NAME), row.get(HANDOFF.RECORDED_AT), members);
  }

  /**
   * Returns up to two jobs of each addressee that has any. All must have the same scope and
   * contract.
   */
  public static Map<Addressee, List<UUID>> jobsOf(
      Connection transaction, List<Addressee> addressees) throws SQLException {
    Binds binds =
        new Binds()
            .set(ScopedSql.SCOPE_KEY, addressees.getFirst().scopeKey())
            .set(CONTRACT_NAME, addressees.getFirst().contract());
    Map<Addressee, List<UUID>> jobs = new HashMap<>();
    for (Row row : RoundTrip.query(transaction, MATCH, STATUSES.bind(binds, addressees))) {
      jobs.computeIfAbsent(addressees.get(STATUSES.indexOf(row)), _ -> new ArrayList<>())
          .add(row.get(WORK.WORK_ID));
    }
    return jobs;
  }

  private static Statement find() {
    Table<?> file =
        select(HANDOFF.RECORDED_AT, HANDOFF.MEMBERS, WORK.CONTRACT_NAME, SCOPE.SCOPE_ID)
            .from(HANDOFF)
            .join(WORK)
            .on(ScopedSql.isSameJob(WORK, HANDOFF))
            .join(SCOPE)
            .on(SCOPE.SCOPE_KEY.eq(HANDOFF.SCOPE_KEY))
            .where(HANDOFF.SCOPE_KEY.eq(ScopedSql.BATCH_SCOPE_KEY))
            .and(HANDOFF.WORK_ID.between(LOWEST, HIGHEST))
            .and(WORK.WORK_ID.between(LOWEST, HIGHEST))
            .and(isTrue(HANDOFF.FILE_ID.eq(FILE).and(HANDOFF.MEMBERS.isNotNull())))
            .limit(inline(1))
            .asTable("file");
    return Statement.ofRows(select(file.fields()).from(ScopedSql.BATCH_SCOPES, lateral(file)));
  }

  private static Statement match() {
    Field<UUID> key = nullif(PROVIDER_KEY.field(), inline(ScopedSql.NO_WORK));
    Table<?> all =
        MatchSql.matches(ScopedSql.SCOPE_KEY, CONTRACT_NAME, key, REFERENCE.field())
            .asTable("matches");
    // A booking's reference can be that of a whole file, and two jobs show that it names none.
    Table<?> jobs = select(column(all, WORK.WORK_ID)).from(all).limit(inline(2)).asTable("jobs");
    return Statement.ofRows(
        select(STATUSES.ordinality(), column(jobs, WORK.WORK_ID))
            .from(STATUSES.table(), lateral(jobs)));
  }

  private static Statement ofJobs(Field<?>... columns) {
    Table<?> job =
        select(columns)
            .from(WORK)
            .join(CONTRACT)
            .on(CONTRACT.CONTRACT_KEY.eq(WORK.CONTRACT_KEY))
            .where(ScopedSql.isJob(WORK, ScopedSql.SCOPE_KEY, WORK_ID.field()))
            .offset(inline(0)) // runs this subquery once per job
            .asTable("job");
    return Statement.ofRows(select(job.fields()).from(JOBS.table(), lateral(job)));
  }
}

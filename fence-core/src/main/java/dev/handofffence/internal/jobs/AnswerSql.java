package dev.handofffence.internal.jobs;

import static dev.handofffence.generated.Tables.SCOPE;
import static dev.handofffence.generated.Tables.WORK_STATE;
import static org.jooq.impl.DSL.param;
import static org.jooq.impl.DSL.select;

import dev.handofffence.internal.lifecycle.Answer;
import dev.handofffence.internal.lifecycle.Job;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.PlannerSql;
import dev.handofffence.internal.sql.Results;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.SessionSettings;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.FindJobSql;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.internal.store.WorkReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Predicate;
import org.jooq.Param;
import org.jooq.impl.SQLDataType;

/**
 * Computes the current effect of jobs for queries. The view {@code work_state} can only show the
 * effect that was stored at a job's last change. If that may be outdated, as after a failover, the
 * view shows "unknown". For those jobs, this class reads the facts and asks the ledger for its
 * {@link Answer}.
 *
 * <p>A row must have the scope's name, {@link FindJobSql#HAS_PENDING_FAILOVER}, and the view's ID,
 * state, effect, ambiguity, revision and {@code is_current}.
 */
public final class AnswerSql {
  private static final Param<Long[]> SCOPES = param("scopes", SQLDataType.BIGINT.array());

  private static final Script ENTER =
      Script.of(
          Statement.of(
              select(
                  StoreSql.SAVE_SCOPES,
                  SessionSettings.setLocally(StoreSql.SCOPES, SCOPES.cast(SQLDataType.VARCHAR)))),
          PlannerSql.OVERRIDE);
  private static final Script LEAVE =
      Script.of(Statement.of(select(StoreSql.RESTORE_SCOPES)), PlannerSql.RESTORE);

  private AnswerSql() {}

  /**
   * Whether the effect in the view's row may differ from what the ledger would answer now. That is
   * so if a failover has not been recorded yet, or if the view shows "unknown" and {@code
   * is_current} is false. That column is true only for a waiting job whose stored effect no
   * failover or unmatched fact can change.
   */
  public static boolean mayBeOutdated(Row row) {
    // A job that is not ambiguous shows "unknown" while it runs. That needs no correction.
    boolean isOnlyRunning =
        "leased".equals(row.get(WORK_STATE.STATE)) && !row.get(WORK_STATE.AMBIGUOUS);
    // A row has no state only if the store is inconsistent.
    return !isOnlyRunning
        && row.get(WORK_STATE.STATE) != null
        && (("unknown".equals(row.get(WORK_STATE.EFFECT)) && !row.get(WORK_STATE.IS_CURRENT))
            || row.get(FindJobSql.HAS_PENDING_FAILOVER));
  }

  /**
   * Returns the answers that replace those of the rows, by job ID. Locks and writes nothing, and
   * leaves the settings of the transaction as they were. A job that has changed since its row was
   * read keeps the row's answer, which belongs to the row's state.
   */
  public static Map<UUID, Answer> read(Connection connection, List<Row> rows) throws SQLException {
    Map<UUID, Answer> answers = new HashMap<>();
    List<Row> outdated = rows.stream().filter(AnswerSql::mayBeOutdated).toList();
    List<JobKey> keys = new ArrayList<>();
    Map<UUID, Integer> revisions = new HashMap<>();
    for (Row row : outdated) {
      UUID id = row.get(WORK_STATE.WORK_ID);
      if (!row.get(FindJobSql.HAS_PENDING_FAILOVER)) {
        keys.add(JobKey.of(ScopeKey.of(row.get(SCOPE.SCOPE_ID)), id));
        revisions.put(id, row.get(WORK_STATE.REVISION));
      } else if ("no".equals(row.get(WORK_STATE.EFFECT))) {
        // A failover has happened, but is not recorded yet, and a query must not record it. It may
        // have lost an attempt, so "no" cannot be trusted.
        boolean isFinished = WorkReader.state(row.get(WORK_STATE.STATE)).isTerminal();
        answers.put(id, Answer.unknown(isFinished));
      }
    }
    answers.putAll(
        answers(
            connection,
            Jobs.batches(connection, keys, key -> key),
            job -> Objects.equals(revisions.get(job.id()), job.revision())));
    return answers;
  }

  /**
   * Reads the jobs of {@link Jobs#batches} without a lock. Returns the ledger's answer for each job
   * that passes the filter, by job ID.
   */
  public static Map<UUID, Answer> answers(
      Connection connection, List<List<JobKey>> batches, Predicate<Job> filter)
      throws SQLException {
    Map<UUID, Answer> answers = new HashMap<>();
    for (List<JobKey> batch : batches) {
      Jobs.found(query(connection, JobReadSql.READ, batch)).values().stream()
          .filter(filter)
          .forEach(job -> answers.put(job.id(), Answer.of(job)));
    }
    return answers;
  }

  /** Runs queries about jobs, and leaves the settings of the transaction as they were. */
  static Results query(Connection connection, Script queries, List<JobKey> jobs)
      throws SQLException {
    Long[] scopes = jobs.stream().map(JobKey::scopeKey).distinct().toArray(Long[]::new);
    return new RoundTrip()
        .add(ENTER, new Binds().set(SCOPES, scopes))
        .add(queries, JobReadSql.KEYS.bind(new Binds(), jobs.stream().distinct().toList()))
        .add(LEAVE, new Binds())
        .send(connection);
  }
}

package dev.handofffence.handoff;

import static dev.handofffence.fixture.ApplicationSchema.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.handofffence.CancellationSource;
import dev.handofffence.CancellationToken;
import dev.handofffence.HandoffCallback;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.CompetingTransaction;
import dev.handofffence.fixture.RunningJob.Row;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.stream.Stream;
import org.jooq.Configuration;
import org.jooq.ExecuteContext;
import org.jooq.ExecuteEventHandler;
import org.jooq.ExecuteListener;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.postgresql.PGConnection;

/** The caller's jOOQ listeners see the fence's SQL, but cannot change the result of a handoff. */
class ExecuteListenerTest extends HandoffFixture {

  @Test
  void listener_seesTheLockQueryOnTheCallersConnection() throws Exception {
    List<String> sql = new ArrayList<>();
    List<Integer> backends = new ArrayList<>();
    List<Object> binds = new ArrayList<>();
    List<Object> data = new ArrayList<>();
    Configuration jooq =
        withListener(
            ExecuteListener.onExecuteEnd(context -> {
              sql.add(context.sql());
              backends.add(backend(context));
              binds.addAll(Objects.requireNonNull(context.query()).getBindValues());
              data.add(context.configuration().data("trace"));
            }));
    jooq.data("trace", "t-1");

    jooq.dsl()
        .transaction(cfg ->
            execute(
                    cfg,
                    (tx, token) -> tx.dsl().execute("INSERT INTO app.ledger VALUES ('seen')") == 1)
                .orElseThrow());

    assertThat(sql)
        .satisfiesExactly(
            lockQuery ->
                assertThat(lockQuery).contains("\"durable\".\"permit\"", "for no key update"),
            callback -> assertThat(callback).contains("app.ledger"),
            finalChecks -> assertThat(finalChecks).contains("RELEASE SAVEPOINT durable_op"));
    assertThat(backends).containsOnly(caller.backend());
    assertThat(binds).contains(work.workId());
    assertThat(data).containsOnly("t-1");
    assertThat(application.isRecorded("seen")).isTrue();
  }

  /**
   * The fence checks the lease again after the handoff callback. If that check fails, the fence's
   * SQL raises SQLSTATE ZH001, so that PostgreSQL skips the remaining statements of the round trip.
   * The listener sees that error, but the caller still gets a refusal.
   */
  @Test
  void exceptionTranslator_doesNotChangeARefusalAfterTheCallback() throws Exception {
    List<String> states = new ArrayList<>();
    Configuration jooq =
        withListener(
            ExecuteListener.onException(context -> {
              states.add(Objects.requireNonNull(context.sqlException()).getSQLState());
              context.exception(new IllegalStateException("translated"));
            }));

    var result =
        execute(
            jooq,
            (tx, token) -> {
              work.update(Row.DISPATCH, "lease_expires_at = clock_timestamp()");
              return record(tx, "late");
            });
    caller.commit();

    assertThat(result).isEqualTo(OperationResult.failure(Problem.LEASE_EXPIRED));
    assertThat(states).containsExactly("ZH001");
    assertThat(application.isRecorded("late")).isFalse();
  }

  static Stream<Named<ExecuteListener>> interferingListeners() {
    ExecuteEventHandler fail =
        context -> {
          throw new IllegalStateException("broken listener");
        };
    ExecuteEventHandler rewrite = context -> context.sql("select 1");
    return Stream.of(
        Named.of("fail in start", ExecuteListener.onStart(fail)),
        Named.of("fail in bindEnd", ExecuteListener.onBindEnd(fail)),
        Named.of("fail in executeStart", ExecuteListener.onExecuteStart(fail)),
        Named.of("fail in executeEnd", ExecuteListener.onExecuteEnd(fail)),
        Named.of("fail in end", ExecuteListener.onEnd(fail)),
        Named.of("rewrite in renderEnd", ExecuteListener.onRenderEnd(rewrite)),
        Named.of("rewrite in prepareStart", ExecuteListener.onPrepareStart(rewrite)));
  }

  @ParameterizedTest
  @MethodSource("interferingListeners")
  void interferingListener_doesNotChangeTheResult(ExecuteListener listener) throws Exception {
    for (boolean approve : List.of(false, true)) {
      String operation = work.workId() + " " + approve;
      var result =
          execute(
              withListener(listener),
              (tx, token) -> record(caller.connection(), operation) && approve);

      assertThat(result.orElseThrow().handoffPrepared()).isEqualTo(approve);
      assertAllLocked();
      assertSavepointsReleased();
      caller.commit();
      assertThat(application.isRecorded(operation)).isEqualTo(approve);
    }
  }

  @Test
  void cancellation_endsALockWait() throws Exception {
    Configuration jooq = withListener(ExecuteListener.onExecuteStart(context -> {}));
    CancellationSource source = new CancellationSource();
    int backend = caller.backend();
    try (CompetingTransaction competitor = CompetingTransaction.open(database)) {
      competitor.hold(work, List.of(Row.WORK));
      var waiting =
          Background.start(() ->
              catchThrowable(() ->
                  work.run(fence -> fence.execute(jooq, (tx, token) -> true, source.token()))));
      competitor.awaitBlocked(backend);
      source.cancel();
      assertThat(waiting.result()).isInstanceOf(CancellationException.class);
    }
    assertSavepointsReleased();
  }

  private Configuration withListener(ExecuteListener listener) {
    return DSL.using(caller.connection(), SQLDialect.POSTGRES).configuration().derive(listener);
  }

  private OperationResult<HandoffResult> execute(
      Configuration jooq, HandoffCallback<Exception> callback) throws Exception {
    return work.run(fence -> fence.execute(jooq, callback, CancellationToken.none()));
  }

  private static int backend(ExecuteContext context) {
    try {
      return Objects.requireNonNull(context.statement())
          .getConnection()
          .unwrap(PGConnection.class)
          .getBackendPID();
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
  }
}

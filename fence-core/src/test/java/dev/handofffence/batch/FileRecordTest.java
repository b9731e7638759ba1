package dev.handofffence.batch;

import static dev.handofffence.fixture.WorkerFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.batch.Bank.Mode;
import dev.handofffence.batch.Bank.Step;
import dev.handofffence.fixture.Background;
import dev.handofffence.testing.CapturedLog;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the record of a batch's call, which alone says that a member may have been sent. */
class FileRecordTest extends BatchFixture {

  private static final String EXPIRE_LEASES =
      "UPDATE durable.dispatch SET lease_expires_at = now() WHERE state = 'leased'";

  private static final String IS_HELD = "SELECT is_called::int FROM public.records";

  /** Lists the recorded files, each with its number of records and of listed members. */
  private String files() {
    return store.database.queryValue(
        """
        SELECT coalesce(string_agg(file, ', ' ORDER BY at), '')
        FROM (SELECT replace(file_id::text, '-', '') || ' ' || count(*) || '/' || sum(cardinality(members)) AS file,
                     min(recorded_at) AS at
              FROM durable.handoff WHERE file_id IS NOT NULL GROUP BY file_id) f
        """);
  }

  @Test
  void file_isRecordedBeforeItsCall_withANewIdThatFitsSepa() {
    enqueue(3);
    bank.next.add(Mode.UNAVAILABLE);
    List<String> duringTheCalls = new CopyOnWriteArrayList<>();
    bank.beforeSendCheck = () -> duringTheCalls.add(files());

    settle();

    assertAllPaid(3);
    assertThat(payouts.fileIds).doesNotHaveDuplicates().allMatch(id -> id.matches("[0-9a-f]{32}"));
    String first = payouts.fileIds.get(0) + " 3/3";
    assertThat(duringTheCalls)
        .containsExactly(first, first + ", " + payouts.fileIds.get(1) + " 3/3");
    assertThat(historyOf("2")).contains(payouts.fileIds);
  }

  @Test
  void refusedFirstMember_isInNoFile() {
    enqueue(5);
    payouts.atAuthorization(5, this::cancel);

    run(5);

    assertThat(files()).isEqualTo(payouts.fileIds.getFirst() + " 4/4");
  }

  @Test
  void lockedMember_goesIntoTheNextFile() throws SQLException {
    enqueue(5);
    try (Connection other = store.database.superuser().getConnection();
        Statement statement = other.createStatement()) {
      other.setAutoCommit(false);
      payouts.atAuthorization(
          5,
          key ->
              execute(
                  statement,
                  "SELECT FROM durable.dispatch WHERE work_id = '%s' FOR UPDATE"
                      .formatted(payouts.find(key).workId())));
      bank.duringUpload = other::rollback;

      settle();
    }

    assertAllPaid(5);
    assertThat(bank.files).containsExactly(4, 1);
  }

  @Test
  void workerThatFreezesBeforeTheRecord_sendsNothing_andItsMembersNeedNoLookup() {
    enqueue(30);
    try (CapturedLog log = CapturedLog.start()) {
      payouts.atAuthorization(
          30,
          _ -> {
            store.database.executeWithoutTriggers(EXPIRE_LEASES);
            settleOthers(29);
          });

      run(30);

      assertThat(log.text().lines().filter(line -> line.contains("was recovered"))).hasSize(10);
    }
    settle();

    assertAllPaid(30);
    assertThat(bank.files).containsExactly(29, 1);
    assertThat(bank.lookups).hasValue(0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void recordWhoseAnswerIsLost_isSentOnlyWithExactlyItsMembers(boolean losesAMember) {
    enqueue(3);
    AtomicBoolean isArmed = new AtomicBoolean(true);
    Step loseAnswer =
        () -> {
          if (isArmed.getAndSet(false)) {
            if (losesAMember) {
              Background.run(() -> cancel("2")).join();
            }
            throw new SQLException("connection lost", "08006");
          }
        };
    DataSource runtime = afterTheRecord(DataSource.class, store.runtime(), false, loseAnswer);

    store.builder(runtime).register(payouts.definition()).runOnce(3, Duration.ofMinutes(5));
    settle();

    assertThat(isArmed).isFalse();
    assertThat(bank.files).containsExactly(losesAMember ? 2 : 3);
    assertThat(files().split(", ", -1))
        .hasSize(losesAMember ? 2 : 1)
        .endsWith(payouts.fileIds.getFirst() + (losesAMember ? " 2/2" : " 3/3"));
    assertThat(payouts.audit()).containsEntry(PAID, losesAMember ? 2L : 3L);
  }

  /** Runs a step after each execution of the statement that records a file. */
  private static <T> T afterTheRecord(Class<T> type, Object target, boolean isRecord, Step step) {
    InvocationHandler handler =
        (_, method, arguments) -> {
          Object result;
          try {
            result = method.invoke(target, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
          if (method.getName().equals("getConnection") && type == DataSource.class) {
            return afterTheRecord(Connection.class, result, false, step);
          } else if (method.getName().equals("prepareStatement")
              && arguments[0].toString().contains("recorded_file")) {
            return afterTheRecord(PreparedStatement.class, result, true, step);
          } else if (isRecord && method.getName().equals("execute")) {
            step.run();
          }
          return result;
        };
    return type.cast(
        Proxy.newProxyInstance(
            FileRecordTest.class.getClassLoader(), new Class<?>[] {type}, handler));
  }

  private void settleOthers(int count) {
    for (int round = 0; round < 5 && bank.books.size() < count; round++) {
      store.database.execute("UPDATE durable.dispatch SET due_at = now() WHERE state = 'ready'");
      run(100);
    }
  }

  /** Without the record's row locks, the other worker would send the members as unsent. */
  @Test
  void leasesThatEndWhileTheRecordCommits_areNotRecoveredAsUnsent() throws Exception {
    payouts.contract = payouts.contract.leaseDuration(Duration.ofMinutes(5));
    enqueue(5);
    store.database.execute(
        """
        CREATE FUNCTION public.hold() RETURNS trigger LANGUAGE plpgsql
            AS 'BEGIN IF nextval(''public.records'') = 1 THEN PERFORM set_config(''lock_timeout'', ''0'', true);
                PERFORM pg_advisory_xact_lock(169); END IF; RETURN NULL; END';
        CREATE SEQUENCE public.records;
        GRANT ALL ON public.records TO PUBLIC;
        CREATE TRIGGER hold AFTER INSERT ON durable.handoff
            FOR EACH ROW WHEN (NEW.members IS NOT NULL) EXECUTE FUNCTION public.hold()
        """);
    // A client without a send check, so that only the record protects the members.
    var unchecked = payouts.uncheckedDefinition();
    try (Connection gate = store.database.superuser().getConnection();
        Statement statement = gate.createStatement()) {
      statement.execute("SELECT pg_advisory_lock(169)");
      var first = Background.start(() -> worker(unchecked).runOnce(5, Duration.ofSeconds(20)));
      until(() -> first.isDone() || store.database.queryValue(IS_HELD).equals("1"));
      if (first.isDone()) {
        throw new AssertionError(
            "The record was not held: " + first.result().stoppedBy() + historyOf("1"));
      }

      store.database.executeWithoutTriggers(EXPIRE_LEASES);
      settleOthers(5);
      statement.execute("SELECT pg_advisory_unlock(169)");
      first.result();
    }

    assertThat(payouts.audit()).isEqualTo(Map.of(PAID, 5L));
    assertThat(bank.files).containsExactly(5);
  }

  private static void execute(Statement statement, String sql) {
    try {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }
}

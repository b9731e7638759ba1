package dev.handofffence.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Effect;
import dev.handofffence.EnqueueResult;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.operator.FailoverView;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Migrates the stores that the libraries of earlier releases have written. */
@Timeout(300)
class StoredFormatsTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final String CATALOG =
      """
      WITH relation AS (SELECT * FROM pg_class WHERE relnamespace = 'durable'::regnamespace AND relname !~ '^durable_schema')
      SELECT concat(pg_get_functiondef(oid), ARRAY(SELECT unnest(proacl)::text ORDER BY 1), obj_description(oid, 'pg_proc'))
      FROM pg_proc WHERE pronamespace = 'durable'::regnamespace
      UNION ALL
      SELECT concat(relname, relkind, relrowsecurity, ARRAY(SELECT unnest(relacl)::text ORDER BY 1), obj_description(oid, 'pg_class'),
                    CASE relkind WHEN 'v' THEN reloptions::text END)
      FROM relation
      UNION ALL
      SELECT concat(relname, attname, format_type(atttypid, atttypmod), attnotnull, ARRAY(SELECT unnest(attacl)::text ORDER BY 1),
                    col_description(attrelid, attnum))
      FROM relation r JOIN pg_attribute ON attrelid = r.oid AND attnum > 0 AND relkind <> 'i'
      UNION ALL
      SELECT pg_get_viewdef(oid) FROM relation WHERE relkind = 'v'
      UNION ALL
      SELECT concat(tablename, policyname, permissive, cmd) FROM pg_policies WHERE schemaname = 'durable'
      UNION ALL
      SELECT tgname FROM pg_trigger JOIN relation r ON tgrelid = r.oid WHERE NOT tgisinternal
      """;

  @ParameterizedTest
  @ValueSource(strings = {"format-2/plain", "format-0/encrypted"})
  void store_opensWhole(String fixture) throws IOException {
    try (ReleasedStore store = new ReleasedStore(fixture)) {
      assertThat(migrateKeepingEveryRow(store)).hasSizeGreaterThan(200);

      try (Shop shop = store.open()) {
        assertThat(ShopHistory.describe(shop))
            .containsExactlyElementsOf(ShopHistory.corrected(store.description()));
        assertThatRepeatedRequestsAreDuplicates(shop);
        assertThatWaitingWorkFinishesOnce(store, shop);
      }
    }
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(
      strings = {"format-2/encrypted", "format-1/plain", "format-1/encrypted", "format-0/plain"})
  void otherStore_opensWhole(String fixture) throws IOException {
    store_opensWhole(fixture);
  }

  @Test
  void pausedCopyOfAPayroll_opensWhole_andPaysEachSalaryOnce() throws IOException {
    try (ReleasedStore store = new ReleasedStore("format-2/payroll")) {
      assertThat(migrateKeepingEveryRow(store)).hasSizeGreaterThan(100);

      try (Shop shop = store.open()) {
        Payroll payroll = new Payroll(shop);
        assertThat(payroll.describe()).containsExactlyElementsOf(store.description());
        for (WorkView job : shop.operator.list(WorkFilter.all(), 1000)) {
          assertThat(shop.queue.enqueueAndCommit(Payroll.request(job.key())).isDuplicate())
              .isTrue();
        }
        List<String> paidBefore = store.values("SELECT job_key FROM books");
        letDaysPass(store, payroll);
        assertThat(store.values("SELECT job_key FROM books")).isEqualTo(paidBefore);

        shop.operator.failovers().confirmNoDataLoss(1, Shop.AUDIT);
        letDaysPass(store, payroll);

        List<String> unsent = List.of("lost-1", "lost-2", "waiting");
        assertThat(store.values("SELECT job_key FROM books"))
            .containsExactlyInAnyOrderElementsOf(
                Stream.concat(paidBefore.stream(), unsent.stream()).toList());
        assertThat(List.of("accepted", "paid", "unanswered-1", "lost-1", "waiting"))
            .allSatisfy(key -> assertThat(payroll.job(key).effect()).isEqualTo(Effect.YES));
        assertThat(List.of("declined", "returned", "future"))
            .allSatisfy(key -> assertThat(payroll.job(key).effect()).isEqualTo(Effect.NO));
        assertThat(payroll.job("short").effect()).isEqualTo(Effect.UNKNOWN);
      }
    }
  }

  /** Version 1 stored the decline of an accepted job, but left that job waiting. */
  @Tag("slow")
  @Test
  void declineThatVersion1HasStored_doesNotSendItsJobAgain() throws IOException {
    try (ReleasedStore store = new ReleasedStore("format-2/payroll")) {
      store.execute(
          """
          CREATE TEMPORARY TABLE decline AS SELECT * FROM durable.outcome WHERE kind = 'rejected' AND reference = 'ref-declined';
          UPDATE decline SET entry = 2 + entry, reference = 'ref-accepted',
                             work_id = (SELECT work_id FROM durable.work WHERE idempotency_key = 'accepted');
          INSERT INTO durable.outcome SELECT * FROM decline
          """);
      Shop.store(store.url).deploy();

      try (Shop shop = store.open()) {
        Payroll payroll = new Payroll(shop);
        shop.operator.failovers().confirmNoDataLoss(1, Shop.AUDIT);
        letDaysPass(store, payroll);
        letDaysPass(store, payroll); // The file's timeout is five days.

        // The bank's books have that payment, so the lookup disputes the decline.
        assertThat(payroll.job("accepted").state()).isEqualTo(WorkState.SUSPENDED);
        assertThat(store.values("SELECT job_key FROM books")).containsOnlyOnce("accepted");
      }
    }
  }

  private static void letDaysPass(ReleasedStore store, Payroll payroll) {
    for (int day = 0; day < 4; day++) {
      store.letPass("25 hours");
      payroll.run();
    }
  }

  /** Returns the rows. */
  private static List<String> migrateKeepingEveryRow(ReleasedStore store) {
    store.execute(
        """
        CREATE TABLE public.former_columns AS SELECT attrelid, attnum FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
        WHERE relnamespace = 'durable'::regnamespace AND relkind = 'r' AND attnum > 0
          AND relname NOT IN ('durable_schema_history', 'store')
          AND attname <> 'store_changed' -- tells a running job to check the schema version
        """);
    List<String> rows = rows(store);

    assertThat(Shop.store(store.url).deploy().check()).isEmpty();

    assertThat(rows(store)).isEqualTo(rows);
    return rows;
  }

  @Tag("slow")
  @Test
  void workerOfVersion1_stopsTheUpgrade_andIsLockedOutAfterIt() throws IOException {
    try (ReleasedStore store = new ReleasedStore("format-1/plain")) {
      store.execute(
          """
          INSERT INTO durable.worker (worker_id, display_name, epoch, heartbeat_interval)
          SELECT gen_random_uuid(), 'billing-7', active_epoch, '1 hour' FROM durable.store
          """);

      assertThatThrownBy(() -> Shop.store(store.url).deploy())
          .hasMessageContainingAll("billing-7 (schema version 1)", "stop these workers");
      assertThat(store.values("SELECT max(version::integer) FROM durable.durable_schema_history"))
          .as("the last script of the version that still supports this worker")
          .containsExactly("21");

      store.execute("UPDATE durable.worker SET stopped_at = now()");
      assertThat(Shop.store(store.url).deploy().check()).isEmpty();
      assertThat(store.values("SELECT min_writer_version > 1 FROM durable.store"))
          .containsExactly("true");
    }
  }

  /** An old instance compares the bytes, and a job that a failover loses is known by its key. */
  @Test
  void sameRequest_isStoredAsBefore() throws IOException {
    String stored =
        """
        SELECT concat_ws(' ', idempotency_key, convert_from(payload, 'UTF8'), fingerprint, provider_key)
        FROM durable.work WHERE idempotency_key LIKE '%-waiting' ORDER BY 1
        """;
    try (ReleasedStore store = new ReleasedStore("format-1/plain")) {
      List<String> before = store.values(stored);
      Shop.store(store.url).deploy();
      store.execute(
          "SET session_replication_role = replica;"
              + " UPDATE durable.work SET idempotency_key = 'former' WHERE idempotency_key LIKE '%-waiting'");

      try (Shop shop = store.open()) {
        for (var contract : Shop.CONTRACTS) {
          shop.queue
              .scope("paused")
              .enqueueAndCommit(Shop.request(contract, contract.name() + "-waiting"));
        }
      }

      assertThat(store.values(stored)).hasSize(3).isEqualTo(before);
    }
  }

  @Tag("slow")
  @Test
  void convertedStore_hasTheSchemaOfANewOne_andKeepsTheApplicationsViews() throws IOException {
    try (ReleasedStore converted = new ReleasedStore("format-0/plain");
        DurableDatabase created = DurableDatabase.fresh()) {
      converted.execute("CREATE VIEW public.report AS SELECT * FROM durable.work_status");

      Stream.generate(() -> Background.run(() -> Shop.store(converted.url).deploy()))
          .limit(3)
          .toList()
          .forEach(CompletableFuture::join);

      List<String> expected =
          DSL.using(created.superuser(), SQLDialect.POSTGRES)
              .fetch(CATALOG)
              .getValues(0, String.class);
      List<String> actual = converted.values(CATALOG);
      assertThat(actual)
          .hasSameSizeAs(expected)
          .filteredOn(each -> !expected.contains(each))
          .isEmpty();
      assertThat(converted.values("SELECT count(*) FROM public.report")).hasSize(1);
    }
  }

  @Tag("slow")
  @Test
  void storeWithoutAFlywayHistory_isConverted_andLeftToLiquibase() throws IOException {
    try (ReleasedStore store = new ReleasedStore("format-0/plain")) {
      store.execute("DROP TABLE durable.durable_schema_history");

      assertThatThrownBy(() -> Shop.store(store.url).deploy()).hasMessageContaining("DUR401");

      assertThat(store.values("SELECT ended_at FROM durable.permit")).isNotEmpty();
    }
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          1 | UPDATE durable.durable_schema_history SET checksum = 7 WHERE version = '9' | another version of V9__flow_control.sql
          1 | DELETE FROM durable.durable_schema_history WHERE version = '9'             | but not V9__flow_control.sql
          0 | UPDATE durable.durable_schema_history SET checksum = 7 WHERE version = '9' | another version of V9__flow_control.sql
          0 | CREATE FUNCTION durable.mine() RETURNS int RETURN 1                        | its functions are not those of any release
          0 | INSERT INTO durable.worker (worker_id, display_name, epoch, heartbeat_interval) VALUES (gen_random_uuid(), 'billing-7', gen_random_uuid(), '1 hour') | Stop these workers first: billing-7
          """)
  void otherHistoryOrALiveWorker_isRefused_andNothingChanges(
      int format, String change, String cause) throws IOException {
    try (ReleasedStore store = new ReleasedStore("format-" + format + "/plain")) {
      store.execute(change);
      String everything =
          CATALOG + "UNION ALL SELECT h::text FROM durable.durable_schema_history h";
      List<String> before = store.values(everything);

      assertThatThrownBy(() -> Shop.store(store.url).deploy()).hasMessageContaining(cause);

      assertThat(store.values(everything)).containsExactlyInAnyOrderElementsOf(before);
    }
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({"2, 0 seconds, false", "2, 2 days, true", "1, 2 days, true"})
  void snapshotThatIsMigratedAfterItsRestore_isACopy(int format, String age, boolean isCopy)
      throws IOException {
    try (ReleasedStore store = new ReleasedStore("format-" + format + "/plain")) {
      store.execute(
          """
          DELETE FROM durable.server_start;
          INSERT INTO durable.worker (worker_id, display_name, epoch, schema_version) VALUES (gen_random_uuid(), 'billing-7', gen_random_uuid(), %d)
          """
              .formatted(format));
      store.letPass(age);

      Shop.store(store.url).deploy();
      store.execute("SELECT durable.check_server()");

      try (Shop shop = store.open()) {
        assertThat(shop.operator.failovers().list().get(0).isCopy()).isEqualTo(isCopy);
      }
    }
  }

  /** Lists the values of the columns that the earlier format had, whatever their names are now. */
  private static List<String> rows(ReleasedStore store) {
    String query =
        """
        SELECT string_agg(query, ' UNION ALL ') || ' ORDER BY 1' FROM (
          SELECT format('SELECT %L || ROW(%s)::text FROM %1$s', attrelid::regclass, string_agg(quote_ident(attname), ', ' ORDER BY attnum))
          FROM pg_attribute JOIN public.former_columns USING (attrelid, attnum) GROUP BY attrelid) AS tables (query)
        """;
    return store.values(store.values(query).get(0));
  }

  private static void assertThatRepeatedRequestsAreDuplicates(Shop shop) {
    List<WorkView> jobs = shop.operator.list(WorkFilter.all(), 1000);
    assertThat(jobs).extracting(WorkView::state).contains(WorkState.values());
    assertThat(shop.queue.enqueueAndCommit(Shop.request(Shop.DEBIT, "debit-erased")).isDuplicate())
        .isTrue();
    for (WorkView job : jobs) {
      WorkQueue queue = shop.queue.scope(job.scope());
      var contract = ShopHistory.contractOf(job);
      EnqueueResult repeated = queue.enqueueAndCommit(Shop.request(contract, job.key()));

      assertThat(repeated.isDuplicate()).as(job.key()).isTrue();
      assertThat(repeated.workId()).isEqualTo(job.workId());
      assertThat(queue.find(contract, job.key()).orElseThrow().providerKey())
          .isEqualTo(job.providerKey());
    }
  }

  private static void assertThatWaitingWorkFinishesOnce(ReleasedStore store, Shop shop) {
    List<String> paidBefore = store.values("SELECT job_key FROM books");
    List<String> calledBefore = store.values("SELECT job_key FROM callbacks WHERE effect = 'YES'");
    List<String> waiting =
        List.of(
            "charge-unavailable",
            "debit-unavailable",
            "payout-unavailable",
            "charge-waiting",
            "debit-waiting",
            "payout-waiting",
            "debit-ordered-1",
            "debit-ordered-2");
    List<String> unrecorded =
        List.of(
            "charge-crashed",
            "charge-timeout",
            "debit-timeout",
            "charge-callback",
            "debit-callback",
            "payout-callback");
    for (FailoverView failover : shop.operator.failovers().list()) {
      shop.operator.failovers().confirmNoDataLoss(failover.id(), Shop.AUDIT);
    }
    shop.operator.flow().resume(FlowTarget.ofScope("paused"), Shop.AUDIT);

    // A crashed attempt is first recovered, and repeated after its backoff.
    for (int round = 0; round < 3; round++) {
      store.letPass("1 hour");
      shop.worker().runOnce(100, TIMEOUT);
    }

    String called = "SELECT job_key FROM callbacks WHERE effect = 'YES'";
    assertThat(calledBefore)
        .doesNotContainAnyElementsOf(waiting)
        .doesNotContainAnyElementsOf(unrecorded);
    assertThat(store.values(called))
        .containsAll(waiting)
        .containsAll(unrecorded)
        .doesNotHaveDuplicates();
    assertThat(store.values("SELECT job_key FROM books"))
        .containsExactlyInAnyOrderElementsOf(
            Stream.concat(paidBefore.stream(), waiting.stream()).toList());
  }
}

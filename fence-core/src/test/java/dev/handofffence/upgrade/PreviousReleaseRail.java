package dev.handofffence.upgrade;

import static dev.handofffence.WorkState.SUSPENDED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.handofffence.Effect;
import dev.handofffence.Outcome;
import dev.handofffence.Work;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.PreviousLibrary;
import dev.handofffence.operator.Settlement;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import dev.handofffence.testing.PostgresCluster;
import dev.handofffence.worker.Worker;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the real library of the previous release. Run with {@code .ci/check upgrade}. */
@Timeout(900)
class PreviousReleaseRail {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  @AutoClose
  private final PostgresCluster server =
      PostgresCluster.startPrimary(Map.of("fsync", "off", "max_connections", "200"));

  private String url;
  private DSLContext db;

  @BeforeEach
  void createRoles() {
    server.run("createdb", "shop");
    url = server.jdbcUrl("shop", "postgres");
    db = DSL.using(server.dataSource("shop", "postgres"), SQLDialect.POSTGRES);
    db.connection(
        c -> c.createStatement().execute(DurableDatabase.script("create-example-roles.sql")));
  }

  @ParameterizedTest(name = "encrypted: {0}")
  @ValueSource(booleans = {false, true})
  void rollingUpgradeAndRollback_payEachOrderOnce(boolean isEncrypted) {
    String encrypted = String.valueOf(isEncrypted);
    try (ChildJvm old = PreviousLibrary.start(ShopServer.class, url, encrypted, "true")) {
      assertThat(old.next()).isEqualTo("paying");
      int oldVersion = count("SELECT schema_version FROM durable.store");

      try (ChildJvm upgraded = ChildJvm.start(ShopServer.class, url, encrypted, "false")) {
        assertThat(upgraded.next()).isEqualTo("paying");
        assertThat(count("SELECT schema_version FROM durable.store")).isGreaterThan(oldVersion);
        awaitPayments();
        stop(old);
        awaitPayments();

        try (ChildJvm rolledBack =
            PreviousLibrary.start(ShopServer.class, url, encrypted, "false")) {
          assertThat(rolledBack.next()).isEqualTo("paying");
          awaitPayments();
          stop(upgraded);
          awaitPayments();
          stop(rolledBack);
        }
      }
    }

    try (Shop shop = new Shop(url, isEncrypted)) {
      int jobs = count("SELECT count(*) FROM durable.work");
      try (Worker last = shop.worker().start()) {
        await().atMost(TIMEOUT).until(() -> count("SELECT count(*) FROM callbacks") >= jobs);
        assertThat(last.drain(TIMEOUT)).isTrue();
      }
      assertThat(count("SELECT count(*) FROM books")).isEqualTo(jobs);
      assertThat(count("SELECT count(DISTINCT job_key) FROM books")).isEqualTo(jobs);
      assertThat(count("SELECT count(*) FROM callbacks WHERE effect = 'YES'")).isEqualTo(jobs);
      assertThat(shop.operator.list(WorkFilter.all().effect(Effect.UNKNOWN), 10)).isEmpty();
      assertThat(shop.operator.conflicts()).isEmpty();
      assertThat(Shop.store(url).check()).isEmpty();
    }
  }

  @ParameterizedTest(name = "reviewed by {0}, run by {1}")
  @CsvSource({"PREVIOUS, PREVIOUS", "PREVIOUS, CURRENT", "CURRENT, PREVIOUS"})
  void futurePayoutsThatWerePaidInLostCommits_areHeld(Library reviewer, Library runner) {
    List<String> payouts =
        Stream.of("due", "moved", "canceled", "retried").map("payout-future-"::concat).toList();
    Shop.install(url, /* isEncrypted= */ false);
    try (Shop shop = new Shop(url, /* isEncrypted= */ false)) {
      for (String key : payouts) {
        shop.queue.enqueueAndCommit(Shop.request(Shop.PAYOUT, key));
        db.execute("INSERT INTO books (job_key) VALUES (?)", key);
      }
      // The payouts are older than their horizon, and the server has been promoted.
      db.execute("UPDATE durable.dispatch SET horizon = now() - interval '1 day'");
      db.execute("UPDATE durable.server SET timeline = 0");

      take(reviewer, shop, "run", "move=" + payouts.get(1), "cancel=" + payouts.get(2));
      db.execute(
          "UPDATE durable.dispatch SET due_at = now(), not_before = now() WHERE work_id = ?",
          shop.queue.find(Shop.PAYOUT, payouts.get(0)).orElseThrow().workId());
      take(
          runner, shop, "cancel=" + payouts.get(3), "retry=" + payouts.get(3), "run", "run", "run");

      assertThat(count("SELECT count(*) FROM books")).isEqualTo(payouts.size());
      assertThat(count("SELECT count(*) FROM callbacks")).isZero();
      assertThat(payouts)
          .map(key -> shop.queue.find(Shop.PAYOUT, key).orElseThrow())
          .allMatch(job -> job.effect() == Effect.UNKNOWN)
          .map(Work::state)
          .containsOnly(SUSPENDED);
    }
  }

  /** Both libraries must tell the trigger's request for a review from that for a new job. */
  @ParameterizedTest
  @EnumSource
  void sparedCharge_getsNoLossForAnAcknowledgedFailover(Library reviewer) {
    Shop.install(url, /* isEncrypted= */ false);
    try (Shop shop = new Shop(url, /* isEncrypted= */ false)) {
      shop.queue.enqueueAndCommit(Shop.request(Shop.CHARGE, "charge-future"));
      db.execute("UPDATE durable.dispatch SET horizon = now() - interval '1 day'");
      db.execute("UPDATE durable.server SET timeline = 0");
      ShopSteps.take(shop, "run");
      shop.operator.failovers().acknowledge(1, Shop.AUDIT);
      db.execute("UPDATE durable.server SET timeline = 0");
      ShopSteps.take(shop, "run");
      db.execute("UPDATE durable.dispatch SET due_at = now(), not_before = now()");
      db.execute("SELECT durable.promote_jobs(1)");

      take(reviewer, shop, "run");

      assertThat(db.fetchValues("SELECT failover_id FROM durable.outcome")).hasToString("[2]");
      assertThat(count("SELECT count(*) FROM books")).isOne();
    }
  }

  enum Library {
    PREVIOUS,
    CURRENT
  }

  private void take(Library library, Shop shop, String... steps) {
    String list = String.join(",", steps);
    switch (library) {
      case PREVIOUS ->
          assertThat(linesOf(PreviousLibrary.start(ShopSteps.class, url, list))).isEmpty();
      case CURRENT -> ShopSteps.take(shop, list);
    }
  }

  @ParameterizedTest(name = "encrypted: {0}")
  @ValueSource(booleans = {false, true})
  void storeOfThePreviousLibrary_readsTheSame(boolean isEncrypted) throws IOException {
    List<String> description =
        linesOf(PreviousLibrary.start(ShopHistory.class, url, String.valueOf(isEncrypted)));
    save(isEncrypted ? "encrypted" : "plain", description);

    Shop.store(url).deploy();

    try (Shop shop = new Shop(url, isEncrypted)) {
      assertThat(ShopHistory.describe(shop)).isNotEmpty().isEqualTo(description);
    }
  }

  /** Flyway needs Jackson 3, so the store is created by a process of its own. */
  @Test
  void payrollThatJackson2HasWritten_readsTheSame() throws IOException {
    assertThat(linesOf(PreviousLibrary.start(Shop.class, url, "true"))).isEmpty();
    List<String> description =
        linesOf(PreviousLibrary.startWithout(".*tools.jackson.*", Payroll.class, url));
    save("payroll", description);

    Shop.store(url).deploy();

    try (Shop shop = new Shop(url, /* isEncrypted= */ true)) {
      assertThat(new Payroll(shop).describe()).isNotEmpty().isEqualTo(description);
    }
  }

  /** Leaves the files that {@link StoredFormatsTest} needs for that release in the target. */
  private void save(String name, List<String> description) throws IOException {
    Path folder = Files.createDirectories(Path.of("target/released", name));
    Files.write(folder.resolve("description.txt"), description);
    try (OutputStream out =
        new GZIPOutputStream(Files.newOutputStream(folder.resolve("store.sql.gz")))) {
      // Removes the commands of psql, and a setting that PostgreSQL 16 lacks.
      String dump =
          server
              .run("pg_dump", "--dbname=shop", "--inserts")
              .replaceAll("(?m)^(\\\\(un)?restrict|SET transaction_timeout).*\n?", "");
      out.write(("-- " + Instant.now() + "\n" + dump).getBytes(UTF_8));
    }
  }

  /**
   * The previous library's worker, whose reconciler rules out what the bank does not list yet, its
   * webhooks and its commands must not end a waiting job without an effect, or send it again.
   */
  @Test
  void acceptedJobs_areNotMisreadByThePreviousLibrary() {
    Shop.install(url, false);
    try (Shop shop = new Shop(url, false)) {
      for (var contract : Shop.CONTRACTS) {
        for (String fate : AcceptedOrders.FATES) {
          shop.queue.enqueueAndCommit(Shop.request(contract, contract.name() + "-" + fate));
        }
      }
      shop.worker(job -> Outcome.accepted(Duration.ofDays(4)), shop::record).runOnce(100, TIMEOUT);
      // A day passes, so the daily lookups are due.
      db.execute(
          """
          UPDATE durable.dispatch
          SET reconcile_at = reconcile_at - interval '1 day', quiet_since = quiet_since - interval '1 day'
          """);

      assertThat(linesOf(PreviousLibrary.start(AcceptedOrders.class, url)))
          .containsExactly(
              "12 pending, 4 lookups, 0 sends",
              "waiting [UNKNOWN]",
              "paid [YES]",
              "declined [NO]",
              "returned [NO]");

      // The bank's report finds the declines already stored.
      for (var contract : Shop.CONTRACTS) {
        List<SettlementLine> lines = new ArrayList<>();
        for (String key : List.of(contract.name() + "-waiting", contract.name() + "-declined")) {
          UUID providerKey = shop.queue.find(contract, key).orElseThrow().providerKey();
          lines.add(SettlementLine.rejected("closed", "ref-" + key).providerKey(providerKey));
        }
        shop.operator
            .settlements()
            .applyReport(
                Settlement.ofStatuses(contract.name()).finalReasons(Set.of("closed")),
                lines.stream(),
                Shop.AUDIT);
      }
      shop.worker().runOnce(100, TIMEOUT);

      assertThat(count("SELECT count(*) FROM books")).as("jobs that were sent again").isZero();
      assertThat(shop.operator.list(WorkFilter.byState(WorkState.FAILED), 100))
          .extracting(WorkView::effect)
          .containsExactly(Collections.nCopies(6, Effect.NO).toArray(Effect[]::new));
      assertThat(shop.operator.conflicts()).isEmpty();
      assertThat(Shop.store(url).check()).isEmpty();
    }
  }

  private static void stop(ChildJvm instance) {
    instance.send("stop");
    assertThat(instance.next())
        .as(() -> String.join("\n", instance.output()))
        .isEqualTo("healthy, 0 failed checkouts");
  }

  private void awaitPayments() {
    int target = count("SELECT count(*) FROM books") + 30;
    await().atMost(TIMEOUT).until(() -> count("SELECT count(*) FROM books") >= target);
  }

  private int count(String query) {
    return db.fetchSingle(query).get(0, Integer.class);
  }

  /** Returns what a process prints before "end", and stops it. */
  private static List<String> linesOf(ChildJvm process) {
    try (process) {
      return Stream.generate(process::next).takeWhile(line -> !line.equals("end")).toList();
    }
  }
}

package dev.handofffence.spring;

import static jakarta.persistence.LockModeType.PESSIMISTIC_READ;
import static jakarta.persistence.LockModeType.PESSIMISTIC_WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.store.WorkStore;
import dev.handofffence.test.FakeProvider;
import dev.handofffence.test.TestWorker;
import dev.handofffence.worker.Worker;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.LockModeType;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests the guides' way to lock an entity, and shows that each of its steps is needed. */
@Tag("slow")
@SuppressWarnings("NullAway") // the static fields are set before the first instance exists
class JpaLocksTest {

  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private static AnnotationConfigApplicationContext context;
  private static JdbcTemplate database;
  private static EntityManager entities;

  private final WorkContract<String, String> contract =
      WorkContract.of("payout", String.class, String.class, ProviderSafety.MANUAL_RESOLUTION);
  private final FakeProvider<String> bank = FakeProvider.returning(() -> "po_1");
  private final WorkQueue queue = context.getBean(WorkQueue.class);
  private final TestWorker worker = TestWorker.on(queue, context.getBean(DataSource.class));

  @Entity(name = "merchant")
  static class Merchant {
    @Id int id;
    boolean authorized;
    int payouts;
  }

  enum Recipe {
    GUIDE,
    WITHOUT_REFRESH,
    WITHOUT_FLUSH
  }

  private static <T> T lock(Class<T> type, Object id, LockModeType mode) {
    entities.flush();
    T entity = entities.find(type, id, mode);
    entities.refresh(entity, mode);
    return entity;
  }

  private static Merchant lock(Recipe recipe, LockModeType mode) {
    if (recipe == Recipe.GUIDE) {
      return lock(Merchant.class, 1, mode);
    }
    Merchant merchant = entities.find(Merchant.class, 1, mode);
    if (recipe == Recipe.WITHOUT_FLUSH) {
      entities.refresh(merchant, mode);
    }
    return merchant;
  }

  @BeforeAll
  static void start() {
    TestDatabase empty = TestDatabase.empty();
    WorkStore.of(new SmallContext.OneDatabase().dataSource(empty)).deploy();
    context = SmallContext.start(empty, Map.of(), JpaCallbacksTest.Jpa.class);
    database = new JdbcTemplate(context.getBean(DataSource.class));
    entities =
        SharedEntityManagerCreator.createSharedEntityManager(
            context.getBean(EntityManagerFactory.class));
  }

  @AfterAll
  static void stop() {
    context.close();
  }

  @BeforeEach
  void reset() {
    worker.reset();
    database.execute("delete from merchant");
    database.execute("insert into merchant (id, authorized, payouts) values (1, true, 0)");
  }

  @ParameterizedTest
  @CsvSource({
    "GUIDE, PESSIMISTIC_READ, 0",
    "GUIDE, PESSIMISTIC_WRITE, 0",
    "WITHOUT_REFRESH, PESSIMISTIC_READ, 1"
  })
  void revocationAfterTheEntityWasLoaded_isSeenOnlyWithARefresh(
      Recipe recipe, LockModeType mode, int payouts) {
    Runnable loadAndRevoke =
        () -> {
          entities.find(Merchant.class, 1);
          CompletableFuture.runAsync(
                  () -> database.update("update merchant set authorized = false"))
              .join();
        };
    worker.register(payout(loadAndRevoke, () -> lock(recipe, mode).authorized));

    var job = worker.run(contract.request("payout-1", ""));

    assertThat(bank.calls()).hasSize(payouts);
    assertThat(job.code().orElse("")).isEqualTo(payouts == 0 ? "denied" : "");
  }

  @ParameterizedTest
  @CsvSource({"GUIDE, 3", "WITHOUT_FLUSH, 1"})
  void batchThatChangesOneEntityRepeatedly_keepsEveryChangeOnlyWithAFlush(
      Recipe recipe, int payouts) {
    List<Integer> batches = new CopyOnWriteArrayList<>();
    var plain = WorkDefinition.of(contract).alwaysAuthorized().send(w -> WorkExit.succeeded("po"));
    Worker.Builder counting =
        Worker.builder(queue)
            .register(
                plain.onCompletionBatch(
                    (tx, jobs) -> {
                      batches.add(jobs.size());
                      jobs.forEach(work -> lock(recipe, PESSIMISTIC_WRITE).payouts++);
                    }));
    counting.runOnce(1, TIMEOUT); // declares the callback
    List.of("a", "b", "c").forEach(key -> queue.enqueueAndCommit(contract.request(key, "")));
    Worker.builder(queue).register(plain).runOnce(3, TIMEOUT);

    counting.runOnce(1, TIMEOUT);

    assertThat(batches).containsExactly(3);
    assertThat(database.queryForObject("select payouts from merchant", int.class))
        .isEqualTo(payouts);
  }

  /** Hibernate 7 refreshes without a locking clause if it already holds the lock. */
  @Test
  void recipe_passesTheTestKitWithItsTableExempted() {
    worker.allowUnlockedReads("merchant");
    worker.register(payout(() -> {}, () -> lock(Recipe.GUIDE, PESSIMISTIC_READ).authorized));

    worker.verifyFailureModes(contract.request("payout-1", ""), bank);
  }

  @Test
  @Tag("nightly")
  void entityThatWasLoadedBeforeItsLock_getsTheAdviceToRefresh() {
    worker.register(
        payout(
            () -> entities.find(Merchant.class, 1),
            () -> lock(Recipe.WITHOUT_REFRESH, PESSIMISTIC_READ).authorized));

    assertThatThrownBy(() -> worker.verifyFailureModes(contract.request("payout-1", ""), bank))
        .hasMessageContainingAll("refresh(entity,", "flush");
  }

  private WorkDefinition<String, String> payout(Runnable beforeFence, BooleanSupplier mayPay) {
    var transactions = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
    DSLContext dsl =
        DSL.using(
            new TransactionAwareDataSourceProxy(context.getBean(DataSource.class)),
            SQLDialect.POSTGRES);
    return WorkDefinition.of(contract)
        .execute(
            work ->
                work.handOff(tx -> mayPay.getAsBoolean())
                    .in(
                        fence ->
                            transactions.executeWithoutResult(
                                status -> {
                                  beforeFence.run();
                                  fence.execute(dsl.configuration());
                                }))
                    .thenSend(key -> WorkExit.succeeded(bank.call(key))));
  }
}

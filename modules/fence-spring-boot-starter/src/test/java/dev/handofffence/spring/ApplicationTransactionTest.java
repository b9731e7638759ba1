package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.store.WorkStore;
import dev.handofffence.test.FakeProvider;
import dev.handofffence.test.TestWorker;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests the guide's handoff in a Spring transaction that the application begins. */
@SuppressWarnings("NullAway.Init") // each test calls start
class ApplicationTransactionTest {

  private final WorkContract<String, String> contract =
      WorkContract.of("payout", String.class, String.class, ProviderSafety.MANUAL_RESOLUTION);
  private final FakeProvider<String> bank = FakeProvider.returning(() -> "po_1");

  /** What the bank answers before it accepts a payout. */
  private final List<WorkExit<String>> refusals = new CopyOnWriteArrayList<>();

  private final List<Integer> reservationsAtSend = new CopyOnWriteArrayList<>();

  @AutoClose private AnnotationConfigApplicationContext context;
  private DSLContext dsl;
  private TestWorker worker;

  @Test
  void jdbcTransaction_reservesOncePerPayment() {
    start(SmallContext.OneDatabase.class);

    verifyDenialDeclineAndRetry();
  }

  @Test
  @Tag("slow")
  void jpaTransaction_reservesOncePerPayment() {
    start(JpaCallbacksTest.Jpa.class);

    verifyDenialDeclineAndRetry();
  }

  @Test
  @Tag("slow")
  void everyFailureMode_paysAtMostOnce() {
    start(SmallContext.OneDatabase.class);

    worker.verifyFailureModes(() -> contract.request(UUID.randomUUID().toString(), "anna"), bank);
  }

  private void verifyDenialDeclineAndRetry() {
    assertThat(worker.run(contract.request("denied", "nobody")).code()).contains("denied");
    assertThat(reservationsAtSend).isEmpty();

    refusals.add(WorkExit.rejected("declined"));
    assertThat(worker.run(contract.request("declined", "anna")).effect()).isEqualTo(Effect.NO);
    assertThat(reservations()).isEmpty();

    refusals.add(WorkExit.retryBeforeEffect("busy"));
    worker.run(contract.request("retried", "anna"));
    worker.advance(Duration.ofMinutes(1));

    assertThat(bank.calls()).hasSize(1);
    assertThat(reservationsAtSend).containsExactly(1, 1, 1);
    assertThat(reservations()).containsExactly("retried");
  }

  private WorkDefinition<String, String> definition(TransactionTemplate transactions) {
    return WorkDefinition.of(contract)
        .execute(
            work ->
                work.handOff(tx -> mayPay(tx, work.payload()))
                    .in(
                        fence ->
                            transactions.executeWithoutResult(
                                status -> {
                                  fence.execute(dsl.configuration());
                                  dsl.execute(
                                      "insert into reservation values (?) on conflict do nothing",
                                      work.key());
                                }))
                    .thenSend(key -> pay(key, work.payload())))
        .onCompletion(
            (tx, job) -> {
              if (job.effect() == Effect.NO) {
                tx.execute("delete from reservation where payout_id = ?", job.key());
              } else { // late evidence can change the effect after a release
                tx.execute("insert into reservation values (?) on conflict do nothing", job.key());
              }
            });
  }

  private static boolean mayPay(DSLContext tx, String seller) {
    return tx.fetchOptional("select name from seller where name = ? for share", seller).isPresent();
  }

  private WorkExit<String> pay(UUID key, String seller) {
    reservationsAtSend.add(reservations().size());
    return refusals.isEmpty() ? WorkExit.succeeded(seller + bank.call(key)) : refusals.remove(0);
  }

  private List<String> reservations() {
    return dsl.fetch("select payout_id from reservation").into(String.class);
  }

  private void start(Class<?> beans) {
    TestDatabase database = TestDatabase.empty();
    WorkStore.of(new SmallContext.OneDatabase().dataSource(database)).deploy();
    context = SmallContext.start(database, Map.of(), beans);
    DataSource source = context.getBean(DataSource.class);
    dsl = DSL.using(new TransactionAwareDataSourceProxy(source), SQLDialect.POSTGRES);
    dsl.execute("create table seller as select 'anna' as name");
    dsl.execute("create table reservation (payout_id text primary key)");
    var transactions = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
    worker =
        TestWorker.on(context.getBean(WorkQueue.class), source).register(definition(transactions));
  }
}

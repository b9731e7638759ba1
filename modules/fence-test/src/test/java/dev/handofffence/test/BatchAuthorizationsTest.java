package dev.handofffence.test;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Outcome;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkRequest;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.jooq.DSLContext;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the comparison of lists with single calls, and the guide's batch authorizations. */
@FenceTest
final class BatchAuthorizationsTest {

  record Fee(int customer, int cents) {}

  private static final WorkContract<Fee, String> FEE =
      WorkContract.of("fee", Fee.class, String.class, MANUAL_RESOLUTION);

  private final FakeProvider<String> provider = FakeProvider.unkeyed(() -> "ch_1");
  private TestWorker worker;

  @BeforeAll
  static void createTables(DSLContext db) {
    db.execute(
        """
        insert into customer select n, n <> 3 from generate_series(1, 200) n;
        create table budget (cents integer, used integer default 0);
        insert into budget values (450);
        create table reservation (
          job text primary key, cents integer,
          id serial, token uuid default gen_random_uuid(), at timestamptz default clock_timestamp())
        """);
  }

  @BeforeEach
  void reset(TestWorker worker, DSLContext db) {
    this.worker = worker;
    db.execute("delete from reservation; update budget set used = 0");
  }

  WorkDefinition<Fee, String> chargeFee() {
    return WorkDefinition.of(FEE)
        .authorizeBatch(64, job -> job.payload().customer(), this::mayCharge)
        .send(job -> Outcome.applied(provider.call(job.providerKey())));
  }

  List<Work<Fee, String>> mayCharge(DSLContext tx, List<Work<Fee, String>> jobs) {
    Integer[] ids = jobs.stream().map(job -> job.payload().customer()).toArray(Integer[]::new);
    String sql =
        "select id from customer where id = any (?) and may_charge order by id for no key update";
    Set<Integer> active = tx.resultQuery(sql, DSL.val(ids)).fetchSet(0, Integer.class);
    return jobs.stream().filter(job -> active.contains(job.payload().customer())).toList();
  }

  List<Work<Fee, String>> withinBudget(DSLContext tx, List<Work<Fee, String>> jobs) {
    int budget = tx.fetchSingle("select cents from budget for no key update").get(0, int.class);
    String[] keys = jobs.stream().map(Work::key).toArray(String[]::new);
    Integer[] cents = jobs.stream().map(job -> job.payload().cents()).toArray(Integer[]::new);
    tx.execute(
        "insert into reservation select * from unnest(?, ?) on conflict do nothing", keys, cents);
    int reserved = tx.fetchSingle("select sum(cents) from reservation").get(0, int.class);
    return reserved <= budget ? jobs : List.of();
  }

  private static WorkRequest<Fee, String> fee(int customer) {
    return FEE.request("fee-" + customer, new Fee(customer, 100));
  }

  @Test
  void lists_agreeWithSingleCalls(TestWorker worker) {
    worker.register(chargeFee());
    worker.verifyBatchAuthorization(List.of(fee(1), fee(2), fee(3), fee(4)));
  }

  @Test
  void limitThatIsReadAfterTheWrites_passes_despiteGeneratedColumns(DSLContext db) {
    verify(this::withinBudget, 1, 2, 3, 4, 5, 6);

    assertThat(db.fetchValue("select count(*) from reservation")).isEqualTo(4L);
    assertThat(worker.enqueued(FEE)).isEmpty();
    assertThat(provider.effects()).isEmpty();
  }

  @Test
  void limitThatIsReadBeforeTheWrites_isFound() {
    assertThatThrownBy(() ->
            verify(
                (tx, jobs) -> {
                  boolean hasRoom = tx.fetch("select 1 from reservation").size() < 4;
                  withinBudget(tx, jobs);
                  return hasRoom ? jobs : List.of();
                },
                1,
                2,
                3,
                4,
                5))
        .hasMessageContaining("allowed fee-5, but a single call denied it");
  }

  @Test
  void counterThatIsUpdatedOnceForTwoJobs_isFound() {
    assertThatThrownBy(() -> verify(this::countOnce, 1, 2))
        .hasMessageContaining(
            "left {cents=450, used=1} in the table budget, but single calls left {cents=450, used=2}");
  }

  private List<Work<Fee, String>> countOnce(DSLContext tx, List<Work<Fee, String>> jobs) {
    tx.execute("update budget set used = used + 1 from generate_series(1, ?)", jobs.size());
    return jobs;
  }

  @Test
  void settingThatReachesLaterJobs_isFound_inEitherOrder() {
    BiFunction<DSLContext, List<Work<Fee, String>>, Collection<Work<Fee, String>>> loop =
        (tx, jobs) ->
            jobs.stream()
                .filter(job -> {
                  int customer = job.payload().customer();
                  if (customer == 1) {
                    tx.fetch("select set_config('app.override', 'on', true)");
                  }
                  return tx.fetch(
                          "select 1 from customer where id = ? and (may_charge or current_setting('app.override', true) = 'on')",
                          customer)
                      .isNotEmpty();
                })
                .toList();

    assertThatThrownBy(() -> verify(loop, 1, 2, 3)).hasMessageContaining("allowed fee-3, but");
    assertThatThrownBy(() -> verify(loop, 3, 2, 1)).hasMessageContaining("allowed fee-3, but");
  }

  @Test
  void valueOfAnotherJob_isFound() {
    worker.register(
        WorkDefinition.of(FEE)
            .authorizeBatchWith(
                64,
                Work::key,
                (_, jobs) ->
                    jobs.stream().collect(toMap(job -> job, _ -> jobs.getFirst().payload())))
            .send((_, _) -> Outcome.applied("ch_1")));

    assertThatThrownBy(() -> worker.verifyBatchAuthorization(List.of(fee(1), fee(2))))
        .hasMessageContaining("returned Fee[customer=1, cents=100] for fee-2");
  }

  @Test
  void valuesThatAreMatchedByPosition_areFound_althoughTheRequestsAreSorted() {
    worker.register(
        WorkDefinition.of(FEE)
            .authorizeBatchWith(
                64,
                Work::key,
                (_, jobs) -> {
                  var rows = jobs.stream().map(job -> "card of " + job.key()).sorted().iterator();
                  return jobs.stream().collect(toMap(job -> job, _ -> rows.next()));
                })
            .send((_, _) -> Outcome.applied("ch_1")));

    assertThatThrownBy(() -> worker.verifyBatchAuthorization(List.of(fee(1), fee(2))))
        .hasMessageContaining("returned card of fee-2 for fee-1");
  }

  @Test
  void listThatOmitsALock_isFound() {
    assertThatThrownBy(() ->
            verify(
                (tx, jobs) -> {
                  tx.fetch("select from customer" + (jobs.size() == 1 ? " for share" : ""));
                  return jobs;
                },
                1,
                2))
        .hasMessageContaining("read public.customer without a lock");
  }

  @Test
  void requestsThatShareNoCall_proveNothing() {
    assertThatThrownBy(() -> verify(this::mayCharge, 1, 3)).hasMessageContaining("no two");
  }

  @Test
  void verifyFailureModes_comparesListsToo() {
    var customer = new AtomicInteger(3);
    worker.register(define(this::countOnce));

    assertThatThrownBy(
            () -> worker.verifyFailureModes(() -> fee(customer.incrementAndGet()), provider))
        .hasMessageContaining("in the table budget");
  }

  private void verify(
      BiFunction<DSLContext, List<Work<Fee, String>>, Collection<Work<Fee, String>>> check,
      int... customers) {
    worker.register(define(check));
    worker.verifyBatchAuthorization(
        IntStream.of(customers).mapToObj(BatchAuthorizationsTest::fee).toList());
  }

  private WorkDefinition<Fee, String> define(
      BiFunction<DSLContext, List<Work<Fee, String>>, Collection<Work<Fee, String>>> check) {
    return WorkDefinition.of(FEE)
        .authorizeBatch(64, job -> job.payload().customer(), check)
        .send(job -> Outcome.applied(provider.call(job.providerKey())));
  }
}

package dev.handofffence.batch;

import static dev.handofffence.batch.Charges.TIMEOUT;
import static dev.handofffence.batch.Charges.number;
import static dev.handofffence.batch.Charges.query;
import static dev.handofffence.batch.Charges.together;
import static dev.handofffence.batch.Charges.until;
import static dev.handofffence.batch.Charges.upTo;
import static dev.handofffence.batch.Charges.usual;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Effect;
import dev.handofffence.Handoff;
import dev.handofffence.LookupDelay;
import dev.handofffence.Outcome;
import dev.handofffence.ProviderAdapter;
import dev.handofffence.Work;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkReconciler;
import dev.handofffence.WorkState;
import dev.handofffence.batch.Charges.Call;
import dev.handofffence.batch.Charges.Check;
import dev.handofffence.fixture.Background;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which jobs share a call of {@code authorizeBatch}, and what that call can decide. */
class BatchAuthorizationTest extends ChargesFixture {

  @ParameterizedTest
  @EnumSource
  void allowedJobs_shareOneTransaction(Call call) {
    runTogether(call, Charges::usual);

    assertChargedExcept();
    assertThat(charges.calls).containsExactly(upTo(JOBS));
    assertThat(
            store.database.queryValue(
                "SELECT count(*) || ' ' || count(DISTINCT xmin::text) || ' ' || bool_and(awaits_file)"
                    + " FROM durable.handoff WHERE file_id IS NULL"))
        .isEqualTo("8 1 " + (call == Call.FILE));
  }

  @ParameterizedTest
  @EnumSource
  void deniedJobs_areDeniedAlone_andLeaveNoWrites(Call call) {
    db.execute("UPDATE public.customer SET active = false WHERE id IN (1, 5)");

    runTogether(call, Charges::usual);

    assertChargedExcept(1, 5);
    assertThat(charges.calls)
        .containsExactlyInAnyOrder(upTo(JOBS), upTo(JOBS, 1, 5), List.of(1), List.of(5));
    assertThat(job(5).code()).contains("denied");
    assertThat(job(5).effect()).isEqualTo(Effect.NO);
  }

  @Test
  void listThatAllowsNobody_deniesNobody() {
    runTogether(Call.EACH, (tx, jobs) -> jobs.size() > 1 ? List.of() : usual(tx, jobs));

    assertChargedExcept();
  }

  @Test
  void checkThatDeniesOneMoreJobEachTime_getsThreeLists() {
    runTogether(Call.EACH, (tx, jobs) -> usual(tx, jobs).subList(0, Math.max(1, jobs.size() - 1)));

    assertChargedExcept();
    assertThat(charges.calls).filteredOn(jobs -> jobs.size() > 1).hasSize(3);
  }

  @ParameterizedTest
  @EnumSource
  void jobsWithAnEqualKey_neverShareACall(Call call) {
    charges.key = job -> number(job) % 4;
    charges.enqueue(queue, JOBS);

    run(charges.definition(call, Charges::usual), call == Call.EACH ? 4 : 0);

    assertChargedExcept();
    assertThat(charges.calls)
        .allSatisfy(jobs -> assertThat(jobs.stream().map(job -> job % 4)).doesNotHaveDuplicates());
  }

  @ParameterizedTest
  @EnumSource
  void jobWithoutAKey_runsAlone(Call call) {
    charges.key = job -> number(job) == 2 ? null : List.of(1 / (number(job) - 5), job.key());
    charges.enqueue(queue, JOBS);

    run(charges.definition(call, Charges::usual), call == Call.EACH ? JOBS - 2 : 0);

    assertChargedExcept();
    assertThat(charges.calls).containsExactlyInAnyOrder(upTo(JOBS, 2, 5), List.of(2), List.of(5));
  }

  @Test
  void loneJob_isCheckedOnItsOwnThread() {
    List<Thread> threads = new ArrayList<>();
    charges.enqueue(queue, 1);
    var definition = charges.definition(Call.EACH, Charges::usual);

    worker(
            definition,
            _ -> {
              threads.add(Thread.currentThread());
              return () -> {};
            })
        .runOnce(1, TIMEOUT);

    assertThat(charges.charged()).containsExactly(1);
    assertThat(threads).hasSize(1);
  }

  @ParameterizedTest
  @EnumSource
  void eachCall_getsTheValueOfTheTransactionThatCommitted(Call call) {
    Map<Integer, String> sent = new ConcurrentHashMap<>();
    var step =
        WorkDefinition.of(charges.contract)
            .authorizeBatchWith(
                64,
                Work::key,
                (_, jobs) ->
                    jobs.stream()
                        .filter(job -> number(job) != 5)
                        .collect(toMap(job -> job, job -> job.key() + " of " + jobs.size())));
    charges.enqueue(queue, JOBS);

    run(
        call == Call.EACH
            ? step.send((job, value) -> {
              sent.put(number(job), value);
              return Outcome.applied("charged");
            })
            : step.sendBatch(
                100,
                Duration.ZERO,
                members -> {
                  members.forEach((job, value) -> sent.put(number(job), value));
                  return _ -> Outcome.applied("booked");
                }),
        call == Call.EACH ? JOBS : 0);

    assertThat(sent)
        .isEqualTo(upTo(JOBS, 5).stream().collect(toMap(job -> job, job -> "k" + job + " of 7")));
    assertThat(job(5).code()).contains("denied");
  }

  @ParameterizedTest
  @ValueSource(strings = {"null", "null value", "another object"})
  void invalidResult_isRetried_andDeniesNothing(String mistake) {
    charges.enqueue(queue, 1);
    Work<String, String> copy = job(1);

    run(
        WorkDefinition.of(charges.contract)
            .<String>authorizeBatchWith(
                64,
                Work::key,
                (_, jobs) ->
                    switch (mistake) {
                      case "null value" -> Collections.singletonMap(jobs.getFirst(), null);
                      case "another object" -> Map.of(copy, "value");
                      default -> null;
                    })
            .send((job, _) -> charges.charge(job)),
        0);

    assertThat(charges.charged()).isEmpty();
    assertThat(job(1).state()).isEqualTo(WorkState.READY);
    assertThat(job(1).code()).contains("handoff_failed");
  }

  @Test
  void requestThatAnAdapterCannotBuild_isNotAuthorized() {
    charges.enqueue(queue, JOBS);
    var adapter =
        new Adapter((job, handoff) -> {
          int _ = 1 / (number(job) - 5);
          return handoff.thenSend(_ -> charges.charge(job));
        });

    run(charges.authorize(Charges::usual).sendWith(adapter), JOBS - 1);

    assertChargedExcept(5);
    assertThat(charges.calls).containsExactlyInAnyOrder(upTo(JOBS, 5), List.of(5));
    assertThat(job(5).code()).contains("executor_exception");
  }

  @Test
  void adapterWithItsOwnTransaction_sharesNone() {
    charges.enqueue(queue, JOBS);
    var adapter =
        new Adapter((job, handoff) ->
            handoff.in(fence -> db.transaction(fence::execute)).thenSend(_ -> charges.charge(job)));

    run(charges.authorize(Charges::usual).sendWith(adapter), 0);

    assertThat(charges.charged()).isEqualTo(upTo(JOBS));
    assertThat(charges.calls).hasSize(JOBS);
  }

  @Test
  void definition_refusesWhatAppliesToOneJob() {
    var definition = charges.definition(Call.EACH, Charges::usual);

    assertThatThrownBy(() -> definition.wrap(next -> next)).hasMessageContaining("wrap(..)");
    assertThatThrownBy(() -> definition.in(_ -> {})).hasMessageContaining("in(..)");
    for (int size : List.of(0, 201)) {
      assertThatThrownBy(() ->
              WorkDefinition.of(charges.contract).authorizeBatch(size, Work::key, (_, all) -> all))
          .hasMessageContaining("maxSize");
    }
  }

  @Test
  void tenants_shareNoCall_andSeeTheirOwnScope() {
    Map<String, List<String>> scopesSeen = new ConcurrentHashMap<>();
    List.of("a", "b").forEach(scope -> charges.enqueue(queue.scope(scope), JOBS));
    var definition =
        WorkDefinition.of(charges.contract)
            .authorizeBatch(
                64,
                job -> job.scope() + job.key(),
                (tx, jobs) -> {
                  String current = (String) tx.fetchValue("SELECT durable.current_scope()");
                  scopesSeen.put(current, jobs.stream().map(Work::scope).toList());
                  return jobs;
                })
            .send(charges::charge);

    worker(definition, together(2 * JOBS, () -> {})).runOnce(2 * JOBS, TIMEOUT);

    assertThat(scopesSeen)
        .isEqualTo(
            Map.of("a", Collections.nCopies(JOBS, "a"), "b", Collections.nCopies(JOBS, "b")));
  }

  /** Two workers run 40 jobs that share a limit of 25. */
  @ParameterizedTest
  @ValueSource(strings = {"write, then read", "read, then write", "counter"})
  void sharedLimit_holds(String form) {
    String lock = "SELECT id FROM public.customer WHERE id = 1 FOR NO KEY UPDATE";
    String write = "INSERT INTO public.audit SELECT unnest({0}) RETURNING 1";
    String count = "SELECT count(*) FROM public.audit";
    Check check =
        (tx, jobs) -> {
          tx.execute(lock);
          boolean isAllowed =
              switch (form) {
                case "write, then read" ->
                    !query(tx, write, jobs).isEmpty() && query(tx, count, jobs).getFirst() <= 25;
                case "read, then write" ->
                    query(tx, count, jobs).getFirst() < 25 && !query(tx, write, jobs).isEmpty();
                default ->
                    tx.execute(
                            "UPDATE public.customer SET used = used + 1 WHERE id = 1 AND used < 25")
                        > 0;
              };
          return isAllowed ? jobs : List.of();
        };
    boolean isSafeForLists = form.equals("write, then read");
    charges.key = job -> isSafeForLists ? job.key() : "the limit";
    charges.enqueue(queue, 40);
    var definition = charges.definition(Call.EACH, check);
    var first = worker(definition, together(isSafeForLists ? 20 : 0, () -> {}));
    var second = worker(definition, together(isSafeForLists ? 20 : 0, () -> {}));

    var other = Background.run(() -> first.runOnce(20, TIMEOUT));
    second.runOnce(20, TIMEOUT);
    other.join();

    assertThat(charges.charged()).hasSize(25).doesNotHaveDuplicates();
  }

  @Test
  void largeFile_leavesOutDeniedAndCanceledJobs() {
    db.execute("UPDATE public.customer SET active = false WHERE id IN (1, 70)");
    charges.enqueue(queue, 150);
    Check check =
        (tx, jobs) -> {
          if (jobs.contains(150)) {
            Background.run(() -> queue.cancel(charges.contract, "k10")).join();
          }
          return usual(tx, jobs);
        };

    worker(charges.definition(Call.FILE, check), _ -> () -> {}).runOnce(150, TIMEOUT);

    assertThat(charges.charged()).isEqualTo(upTo(150, 1, 10, 70));
    assertThat(audit()).isEqualTo(upTo(150, 1, 70));
    assertThat(charges.calls).allMatch(jobs -> jobs.size() <= 64);
    assertThat(store.database.queryValue("SELECT count(DISTINCT file_id) FROM durable.handoff"))
        .isEqualTo("1");
  }

  /** A crash would make every job with a handoff ambiguous. */
  @Test
  void providerThatStalls_leavesNoHandoffWithoutACall() {
    charges.enqueue(queue, 400);
    var recovered = new CountDownLatch(1);
    var sends = new AtomicInteger();
    var definition =
        charges
            .authorize(Charges::usual)
            .send(job -> {
              if (sends.incrementAndGet() > 200) {
                recovered.await();
              }
              return charges.charge(job);
            });

    try (Worker _ = worker(definition, together(2, () -> {})).concurrency(16).start()) {
      try {
        until(() -> sends.get() == 216);
        until(() ->
            store
                .database
                .queryValue("SELECT count(*) FROM durable.dispatch WHERE state = 'leased'")
                .equals("16"));
        assertThat(audit()).hasSize(216);
      } finally {
        recovered.countDown();
      }
      until(() -> charges.charged().size() >= 400);
    }

    assertThat(charges.charged()).isEqualTo(upTo(400));
  }

  @Test
  void revocationsAndCancellations_stopEveryJobThatIsNotAuthorizedYet() {
    charges.enqueue(queue, 300);
    List<Integer> stopped = new ArrayList<>();
    var sends = new Semaphore(0);
    var definition =
        charges
            .authorize(Charges::usual)
            .send(job -> {
              sends.acquire();
              return charges.charge(job);
            });

    try (Worker _ = worker(definition, together(2, () -> {})).start()) {
      try {
        for (int i = 0; i < 30; i++) {
          int job = 34 + 8 * i; // among the jobs that are about to get a slot
          sends.release(8);
          if (i % 2 == 0) {
            db.execute("UPDATE public.customer SET active = false WHERE id = ?", job);
          } else {
            queue.cancel(charges.contract, "k" + job);
          }
          if (!audit().contains(job)) {
            stopped.add(job);
          }
        }
      } finally {
        sends.release(300);
      }
      until(() -> store.database.queryValue("SELECT count(*) FROM durable.dispatch").equals("0"));
    }

    assertThat(charges.charged())
        .doesNotHaveDuplicates()
        .hasSizeGreaterThanOrEqualTo(270)
        .noneMatch(stopped::contains);
  }

  private record Adapter(Execution execution) implements ProviderAdapter<String, String> {

    interface Execution {
      WorkExit<String> run(WorkContext<String, String> job, Handoff<String> handoff);
    }

    @Override
    public WorkExit<String> execute(
        WorkContract<String, String> contract,
        WorkContext<String, String> job,
        Handoff<String> handoff) {
      return execution.run(job, handoff);
    }

    @Override
    public void checkContract(WorkContract<String, String> contract) {}

    @Override
    public Optional<String> account(String scope) {
      return Optional.empty();
    }

    @Override
    public Optional<WorkReconciler<String, String>> reconciler() {
      return Optional.empty();
    }

    @Override
    public LookupDelay lookupDelay() {
      return LookupDelay.unbounded();
    }
  }
}

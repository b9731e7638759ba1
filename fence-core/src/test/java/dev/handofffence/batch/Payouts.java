package dev.handofffence.batch;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.LookupDelay;
import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkRequest;
import dev.handofffence.batch.Bank.Response;
import dev.handofffence.batch.Bank.Transfer;
import dev.handofffence.fixture.Background;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jooq.DSLContext;

/** An application that pays its sellers by file. A payout's key and payload are its seller's ID. */
public final class Payouts {

  /** The application's table. */
  public static final String SELLERS =
      """
      CREATE TABLE public.seller (id int PRIMARY KEY, blocked boolean DEFAULT false, budget int);
      GRANT ALL ON public.seller TO fence_it_runtime
      """;

  public static final String ADD_SELLERS =
      "INSERT INTO public.seller SELECT generate_series(1, 2000)";

  public final Bank bank = new Bank();

  public WorkContract<Integer, Void> contract =
      WorkContract.of("payout", Integer.class, Void.class, ProviderSafety.RECONCILE_BEFORE_RETRY)
          .sendTimeLimit(Duration.ofMinutes(5));

  volatile BiConsumer<DSLContext, Work<Integer, Void>> duringAuthorization = (tx, job) -> {};

  /** The last effect of which each job's callback was told. */
  final Map<String, Effect> completed = new ConcurrentHashMap<>();

  /** The ID of each call. */
  public final List<String> fileIds = new CopyOnWriteArrayList<>();

  private final Map<String, WorkQueue> enqueued = new ConcurrentHashMap<>();

  public WorkDefinition<Integer, Void> definition(int maxSize, Duration gatherTime) {
    return WorkDefinition.of(contract)
        .authorizeWith(this::iban)
        .sendBatch(
            maxSize,
            gatherTime,
            (fileId, ibans) -> {
              fileIds.add(fileId);
              return upload(ibans);
            })
        .reconcile(LookupDelay.atMost(Duration.ofMillis(100)), (job, cancellation) -> lookUp(job))
        .onCompletionBatch((tx, jobs) -> jobs.forEach(j -> completed.put(j.key(), j.effect())));
  }

  public WorkDefinition<Integer, Void> definition() {
    return definition(5000, Duration.ZERO);
  }

  /** Returns a definition whose client has no send check. */
  WorkDefinition<Integer, Void> uncheckedDefinition() {
    return WorkDefinition.of(contract)
        .authorizeWith(this::iban)
        .sendBatch(
            5000,
            Duration.ZERO,
            ibans -> {
              Response response = bank.receive(fileOf(ibans));
              return job -> Outcome.applied(null, response.ids().get(job.providerKey()));
            })
        .reconcile(LookupDelay.unbounded(), (_, _) -> Outcome.unknown());
  }

  private Optional<String> iban(DSLContext tx, Work<Integer, Void> job) {
    duringAuthorization.accept(tx, job);
    return tx.fetchOptional(
            "SELECT 'IBAN' || id FROM public.seller WHERE id = ? AND NOT blocked FOR NO KEY UPDATE",
            job.payload())
        .map(row -> row.get(0, String.class));
  }

  Function<Work<Integer, Void>, WorkExit<Void>> upload(Map<Work<Integer, Void>, String> ibans)
      throws Exception {
    Response response = bank.upload(fileOf(ibans));
    return job ->
        switch (response.mode()) {
          case REJECT_FILE -> Outcome.rejected("file_rejected");
          case UNAVAILABLE -> WorkExit.retryBeforeEffect("bank_closed");
          case ACKNOWLEDGE -> Outcome.accepted(Duration.ofDays(4));
          case ANSWER_ALL, ANSWER_HALF, LOSE_RESPONSE -> {
            String id = response.ids().get(job.providerKey());
            yield id == null ? null : Outcome.applied(null, id);
          }
        };
  }

  static List<Transfer> fileOf(Map<Work<Integer, Void>, String> ibans) {
    return ibans.entrySet().stream()
        .map(
            each -> new Transfer(each.getKey().providerKey(), each.getKey().key(), each.getValue()))
        .toList();
  }

  private Evidence<Void> lookUp(Work<Integer, Void> job) {
    List<String> ids = bank.find(job.providerKey());
    return ids.isEmpty()
        ? Evidence.ruledOut()
        : Evidence.allOf(ids.stream().map(id -> Outcome.<Void>applied(null, id)).toList());
  }

  /** Enqueues a payout for each of the first sellers. */
  public void enqueue(WorkQueue queue, int count) {
    enqueue(queue, 1, count, UnaryOperator.identity());
  }

  void enqueue(
      WorkQueue queue, int first, int last, UnaryOperator<WorkRequest<Integer, Void>> option) {
    var requests =
        IntStream.rangeClosed(first, last)
            .mapToObj(seller -> option.apply(contract.request("" + seller, seller)))
            .toList();
    for (int from = 0; from < requests.size(); from += 1000) {
      queue.enqueueAllAndCommit(requests.subList(from, Math.min(requests.size(), from + 1000)));
    }
    requests.forEach(each -> enqueued.put(each.key(), queue));
  }

  Work<Integer, Void> find(String key) {
    return enqueued.get(key).find(contract, key).orElseThrow();
  }

  /**
   * Runs an action on another thread during the nth authorization, and passes it the key of the
   * first job, whose handoff has committed by then.
   */
  public void atAuthorization(int n, Consumer<String> action) {
    List<String> keys = new CopyOnWriteArrayList<>();
    duringAuthorization =
        (tx, job) -> {
          keys.add(job.key());
          if (keys.size() == n) {
            Background.run(() -> action.accept(keys.get(0))).join();
          }
        };
  }

  /**
   * Compares every job with the bank's books, and returns the number of jobs by state and effect.
   * Nobody may be paid twice or to another's account, and no effect or reference may be wrong.
   */
  public Map<String, Long> audit() {
    assertThat(bank.paid()).doesNotHaveDuplicates();
    Map<String, String> ids = new HashMap<>();
    for (Bank.Booking booking : bank.books) {
      assertThat(booking.transfer().iban()).isEqualTo("IBAN" + booking.transfer().key());
      ids.put(booking.transfer().key(), booking.id());
    }
    List<Work<Integer, Void>> jobs = enqueued.keySet().stream().map(this::find).toList();
    for (Work<Integer, Void> job : jobs) {
      String id = ids.get(job.key());
      assertThat(job.effect()).as(job.key()).isNotEqualTo(id == null ? Effect.YES : Effect.NO);
      if (job.effect() == Effect.YES) {
        assertThat(job.reference()).as(job.key()).contains(id);
      }
    }
    return jobs.stream().collect(groupingBy(job -> job.state() + "/" + job.effect(), counting()));
  }
}

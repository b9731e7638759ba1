package dev.handofffence.chain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.ReplaceResult;
import dev.handofffence.RetryPolicy;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkRequest;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.WorkConflict;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import javax.sql.DataSource;

/**
 * One order in a scope of its own, whose callback replaces a job without an effect up to three
 * times, and the bank that charges it. Jobs are named by their position in the chain.
 */
public final class Checkout {
  public static final String KEY = "order";
  public static final AuditInfo WHY = AuditInfo.reason("checked with the bank").actor("ann");

  /** The bank's books: the job of each payment that stands. */
  public final List<Integer> books = new CopyOnWriteArrayList<>();

  public final Map<String, SettlementLine> statement = new ConcurrentHashMap<>();
  public final WorkContract<String, String> card;
  public final WorkContract<String, String> debit;
  public final WorkQueue queue;
  public final WorkOperator operator;

  public volatile IntPredicate declines = job -> job == 1;
  public volatile IntConsumer afterClaim = _ -> {};
  public volatile IntConsumer afterRefusal = _ -> {};
  public volatile IntConsumer duringSend = _ -> {};
  public volatile IntConsumer inCallback = _ -> {};
  public volatile boolean replacesInCallback = true;
  public volatile String payload = "10 EUR";

  private final Map<String, WorkView> seen = new ConcurrentSkipListMap<>();
  private final String scope;
  private final WorkQueue unscoped;
  private final DataSource dispatcher;
  private final Map<UUID, Outcome<String>> answers = new ConcurrentHashMap<>();

  /** Creates an order whose jobs have only one attempt, so that a wait must not use one. */
  public Checkout(
      String scope,
      ProviderSafety safety,
      WorkQueue queue,
      DataSource dispatcher,
      WorkOperator operator) {
    this.scope = scope;
    this.card = contract(scope + ".card", safety);
    this.debit = contract(scope + ".debit", safety);
    this.unscoped = queue;
    this.queue = queue.scope(scope);
    this.dispatcher = dispatcher;
    this.operator = operator;
  }

  private static WorkContract<String, String> contract(String name, ProviderSafety safety) {
    var contract =
        WorkContract.of(name, String.class, String.class, safety)
            .retryPolicy(RetryPolicy.maxAttempts(1));
    return safety == ProviderSafety.PROVIDER_KEYED
        ? contract.idempotencyWindow(Duration.ofDays(1))
        : contract;
  }

  /** Enqueues the first job and runs it. A replacement then waits for {@link #later}. */
  public void start() {
    queue.enqueueAndCommit(card.request(KEY, payload));
    run();
  }

  public void run() {
    Worker.builder(unscoped)
        .dispatcher(dispatcher)
        .register(definition(card), definition(debit))
        .runOnce(100, Duration.ofMinutes(2));
    jobs();
  }

  /** Ends the delay of the last job, and runs it if it may run. */
  public void later() {
    jobs().forEach(job -> queue.reschedule(contractOf(job), job.key(), Instant.EPOCH));
    run();
  }

  /** Lets everything happen that still can. */
  public void settle() {
    run();
    later();
    later();
  }

  private WorkDefinition<String, String> definition(WorkContract<String, String> contract) {
    return WorkDefinition.of(contract)
        .alwaysAuthorized()
        .send(job -> {
          Outcome<String> answer =
              contract.providerSafety() == ProviderSafety.PROVIDER_KEYED
                  ? answers.computeIfAbsent(job.providerKey(), _ -> charge(job))
                  : charge(job);
          elsewhere(duringSend, job);
          return answer;
        })
        .wrap(next ->
            job -> {
              elsewhere(afterClaim, job);
              int requests = statement.size();
              var exit = next.execute(job);
              elsewhere(requests == statement.size() ? afterRefusal : _ -> {}, job);
              return exit;
            })
        .onCompletion((tx, job) -> {
          elsewhere(inCallback, job);
          if (replacesInCallback && job.effect() == Effect.NO && job.chainPosition() < 4) {
            queue.in(tx).replace(contract, delayed(card, job.key()));
          }
        });
  }

  private static void elsewhere(IntConsumer action, Work<?, ?> job) {
    CompletableFuture.runAsync(() -> action.accept(job.chainPosition()), Thread.ofPlatform()::start)
        .join();
  }

  private Outcome<String> charge(Work<String, String> job) {
    boolean isDeclined = declines.test(job.chainPosition());
    String reference = reference(job.chainPosition());
    reference += statement.containsKey(reference) ? "-" + statement.size() : "";
    Outcome<String> answer =
        isDeclined ? Outcome.rejected("declined", reference) : Outcome.applied("paid", reference);
    if (!isDeclined) {
      books.add(job.chainPosition());
    }
    statement.put(reference, SettlementLine.of(answer).providerKey(job.providerKey()));
    return answer;
  }

  public String reference(int job) {
    return scope + "-" + job;
  }

  public WorkRequest<String, String> delayed(WorkContract<String, String> contract, String key) {
    return contract.request(key, payload).delay(Duration.ofHours(1));
  }

  /** Replaces a job outside its callback, as when the customer has chosen another way to pay. */
  public ReplaceResult.Status replace(int job, WorkContract<String, String> contract) {
    WorkView old = job(job);
    return queue.replace(contractOf(old), delayed(contract, old.key())).status();
  }

  /** A webhook reports the success of a declined job, which the bank's books confirm. */
  public void paysLate(int job) {
    books.add(job);
    reportsSuccess(job);
  }

  public void reportsSuccess(int job) {
    report(job, Outcome.applied("paid"));
  }

  public void returns(int job) {
    books.removeIf(each -> each == job);
    report(job, Outcome.reversed("returned"));
  }

  private void report(int job, Outcome<String> outcome) {
    WorkView view = job(job);
    queue.reportOutcome(contractOf(view), view.providerKey(), reference(job), outcome);
  }

  /** An operator asks the bank about a disputed job. */
  public void resolve(int job) {
    Outcome<String> truth =
        books.contains(job)
            ? Outcome.applied("paid", reference(job))
            : Outcome.rejected("declined");
    assertThat(operator.resolve(filter(job), truth, WHY).changed()).isOne();
  }

  public WorkFilter filter(int job) {
    return WorkFilter.byId(job(job).workId()).scope(scope);
  }

  public WorkView job(int job) {
    jobs();
    return List.copyOf(seen.values()).get(job - 1);
  }

  /** Returns the jobs that are not purged. */
  public List<WorkView> jobs() {
    List<WorkView> jobs = operator.list(WorkFilter.all().scope(scope), 100);
    jobs.forEach(job -> seen.put(job.key(), job));
    return jobs.stream().sorted(Comparator.comparing(WorkView::key)).toList();
  }

  private WorkContract<String, String> contractOf(WorkView job) {
    return job.contract().equals(card.name()) ? card : debit;
  }

  public List<WorkConflict.Kind> conflicts() {
    return operator.conflicts().stream()
        .filter(conflict -> conflict.work().scope().equals(scope))
        .map(WorkConflict::kind)
        .toList();
  }
}

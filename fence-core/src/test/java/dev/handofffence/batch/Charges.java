package dev.handofffence.batch;

import static org.awaitility.Awaitility.await;

import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.ScopeBinder;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.Store;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jooq.DSLContext;
import org.jooq.impl.DSL;

/**
 * An application with {@code authorizeBatch}. Job n has the key "kn", and charges customer n. Its
 * usual check writes an audit row that is not idempotent, so that a stray write is noticed.
 */
public final class Charges {

  public static final Duration TIMEOUT = Duration.ofMinutes(2);

  public static final String TABLES =
      """
      CREATE TABLE public.customer (id int PRIMARY KEY, active boolean DEFAULT true, used int DEFAULT 0);
      CREATE TABLE public.audit (job int);
      CREATE TABLE public.once (id int UNIQUE INITIALLY DEFERRED);
      GRANT ALL ON public.customer, public.audit, public.once TO PUBLIC
      """;

  public static final String ADD_CUSTOMERS =
      "INSERT INTO public.customer SELECT generate_series(1, 500)";

  /** An authorization in terms of job numbers. */
  public interface Check {
    Collection<Integer> allowed(DSLContext tx, List<Integer> jobs);
  }

  /** How the jobs are sent. */
  public enum Call {
    EACH,
    FILE
  }

  public WorkContract<String, String> contract =
      WorkContract.of("charge", String.class, String.class, ProviderSafety.MANUAL_RESOLUTION)
          .sendTimeLimit(Duration.ofMinutes(2))
          .retryPolicy(Store.LONG_BACKOFF);

  /** The jobs of each call of the authorization, sorted. */
  public final Queue<List<Integer>> calls = new ConcurrentLinkedQueue<>();

  Function<Work<String, String>, ?> key = Work::key;

  private final Queue<Integer> charged = new ConcurrentLinkedQueue<>();

  public static List<Integer> usual(DSLContext tx, List<Integer> jobs) {
    query(tx, "INSERT INTO public.audit SELECT unnest({0}) RETURNING 1", jobs);
    return query(
        tx,
        "SELECT id FROM public.customer WHERE id = ANY ({0}) AND active ORDER BY id FOR NO KEY UPDATE",
        jobs);
  }

  static List<Integer> query(DSLContext tx, String sql, List<Integer> jobs) {
    return tx.resultQuery(sql, DSL.val(jobs.toArray(Integer[]::new))).fetch(0, Integer.class);
  }

  static int number(Work<String, String> job) {
    return Integer.parseInt(job.payload());
  }

  /** Returns the numbers from 1 to the count, without the given ones. */
  public static List<Integer> upTo(int count, Integer... missing) {
    return IntStream.rangeClosed(1, count)
        .boxed()
        .filter(job -> !List.of(missing).contains(job))
        .toList();
  }

  public void enqueue(WorkQueue queue, int count) {
    queue.enqueueAllAndCommit(
        upTo(count).stream().map(job -> contract.request("k" + job, "" + job)).toList());
  }

  WorkDefinition.CallStep<String, String> authorize(Check check) {
    return WorkDefinition.of(contract)
        .authorizeBatch(
            64,
            key,
            (tx, jobs) -> {
              List<Integer> numbers = jobs.stream().map(Charges::number).sorted().toList();
              calls.add(numbers);
              Collection<Integer> allowed = check.allowed(tx, numbers);
              return jobs.stream().filter(job -> allowed.contains(number(job))).toList();
            });
  }

  public WorkDefinition<String, String> definition(Call call, Check check) {
    return call == Call.EACH
        ? authorize(check).send(this::charge)
        : authorize(check)
            .sendBatch(
                15_000,
                Duration.ZERO,
                members -> {
                  members.forEach(this::charge);
                  return _ -> Outcome.applied("booked");
                });
  }

  WorkExit<String> charge(Work<String, String> job) {
    charged.add(number(job));
    return Outcome.applied("charged");
  }

  /** Returns the provider's books. */
  public List<Integer> charged() {
    return charged.stream().sorted().toList();
  }

  /**
   * Returns a binder that makes the first group of a worker predictable. A group takes jobs until
   * its own thread has bound the scope, so this holds that thread until enough threads wait for the
   * group, and then runs an action.
   */
  public static ScopeBinder together(int threads, Runnable beforeTheHandoff) {
    Set<Thread> attempts = ConcurrentHashMap.newKeySet();
    AtomicBoolean hasFormed = new AtomicBoolean();
    return _ -> {
      if (!Thread.currentThread().getName().startsWith("handoff-fence-authorization")) {
        attempts.add(Thread.currentThread());
      } else {
        until(() ->
            hasFormed.get()
                || attempts.stream().filter(Charges::waitsForAGroup).count() >= threads);
        if (!hasFormed.getAndSet(true)) {
          beforeTheHandoff.run();
        }
      }
      return () -> {};
    };
  }

  static void until(Callable<Boolean> condition) {
    await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(5)).until(condition);
  }

  private static boolean waitsForAGroup(Thread thread) {
    return Arrays.stream(thread.getStackTrace())
        .anyMatch(frame ->
            frame.getClassName().endsWith(".HandoffGroup")
                && frame.getMethodName().startsWith("await"));
  }
}

package dev.handofffence.internal.soak;

import dev.handofffence.CancellationToken;
import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.SendCheck;
import dev.handofffence.Work;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Declarations;
import dev.handofffence.fixture.Ledger;
import dev.handofffence.fixture.ProviderClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jooq.DSLContext;

/**
 * Sends the jobs of a contract with {@code sendBatch}. Its handoffs randomly stall and fail, and
 * its uploads stall, break off and lose answers. It shares the reconciler and the callback of an
 * {@link ErraticExecutor}.
 *
 * @param sharesHandoffs whether it uses a batch authorization, which the previous release lacks
 */
record ErraticBatch(ErraticExecutor single, boolean sharesHandoffs) {

  static final int MAX_SIZE = 6;

  /** When each attempt began, by its token. With lists, an attempt can be asked several times. */
  private static final Map<CancellationToken, String> BEGINNINGS = new ConcurrentHashMap<>();

  WorkDefinition<String, String> definition() {
    return complete(authorized().sendBatch(MAX_SIZE, Duration.ofMillis(300), this::upload));
  }

  /** Like {@link #definition}, with a call for each job. */
  WorkDefinition<String, String> withSingleCalls() {
    return complete(authorized().send((job, began) -> upload(Map.of(job, began)).apply(job)));
  }

  private WorkDefinition<String, String> complete(WorkDefinition<String, String> sender) {
    return Declarations.withReconciler(sender.onCompletion(single), single);
  }

  WorkDefinition.ValueStep<String, String, String> authorized() {
    var start = WorkDefinition.of(single.contract());
    return sharesHandoffs
        ? start.authorizeBatchWith(MAX_SIZE, Work::workId, this::authorizeAll)
        : start.authorizeWith(this::authorize);
  }

  /** Writes for every job. A list sometimes leaves one out, which must then be asked alone. */
  private Map<Work<String, String>, String> authorizeAll(
      DSLContext tx, List<Work<String, String>> jobs) {
    Map<Work<String, String>, String> allowed = new HashMap<>();
    jobs.forEach(job -> allowed.put(job, authorize(tx, job).orElseThrow()));
    if (jobs.size() > 1 && randomOf(allowed.values().toString()).nextInt(4) == 0) {
      allowed.remove(jobs.getLast());
    }
    return allowed;
  }

  /** Returns when the attempt began. It never denies a second handoff, so the library must. */
  private Optional<String> authorize(DSLContext tx, Work<String, String> job) {
    var work = (WorkContext<String, String>) job;
    ProviderClient provider = single.provider();
    return tx.connectionResult(connection -> {
      String startedAt =
          sharesHandoffs
              ? BEGINNINGS.computeIfAbsent(work.cancellation(), _ -> begin(work))
              : begin(work);
      single.faults().failOneIn(50);
      ErraticExecutor.randomDelay(randomOf(startedAt), 50);
      Ledger.prepare(connection, work, provider.worker(work), ProviderSafety.IDEMPOTENT);
      return Optional.of(startedAt);
    });
  }

  private String begin(WorkContext<String, String> work) {
    try {
      return single.provider().begin(work);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Function<Work<String, String>, WorkExit<String>> upload(
      Map<Work<String, String>, String> members) throws Exception {
    SplittableRandom random = randomOf(members.values().toString());
    SendCheck check = SendCheck.current();
    check.begin();
    single.faults().hangOneIn(200);
    ErraticExecutor.randomDelay(random, 5);
    single.faults().failOneIn(30);
    check.verify();
    Map<Work<String, String>, WorkExit<String>> answers = new HashMap<>();
    for (var member : members.entrySet()) {
      var work = (WorkContext<String, String>) member.getKey();
      single.provider().send(work, member.getValue(), /* respond= */ random.nextInt(50) > 0);
      if (random.nextInt(30) > 0) {
        answers.put(work, Outcome.applied("sent"));
      }
    }
    ErraticExecutor.randomDelay(random, 5);
    return answers::get;
  }

  SplittableRandom randomOf(String times) {
    return new SplittableRandom(single.seed() ^ times.hashCode());
  }
}

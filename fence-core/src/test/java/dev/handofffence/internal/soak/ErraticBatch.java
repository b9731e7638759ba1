package dev.handofffence.internal.soak;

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
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.jooq.DSLContext;

/**
 * Sends the jobs of a contract with {@code sendBatch}. Its handoffs randomly stall and fail, and
 * its uploads stall, break off and lose answers. It shares the reconciler and the callback of an
 * {@link ErraticExecutor}.
 */
record ErraticBatch(ErraticExecutor single) {

  static final int MAX_SIZE = 6;

  WorkDefinition<String, String> definition() {
    return Declarations.withReconciler(
        WorkDefinition.of(single.contract())
            .authorizeWith(this::authorize)
            .sendBatch(MAX_SIZE, Duration.ofMillis(300), this::upload)
            .onCompletion(single),
        single);
  }

  /** Returns when the attempt began. It never denies a second handoff, so the library must. */
  Optional<String> authorize(DSLContext tx, Work<String, String> job) {
    var work = (WorkContext<String, String>) job;
    ProviderClient provider = single.provider();
    return tx.connectionResult(connection -> {
      String startedAt = provider.begin(work);
      single.faults().failOneIn(50);
      ErraticExecutor.randomDelay(randomOf(startedAt), 50);
      Ledger.prepare(connection, work, provider.worker(work), ProviderSafety.IDEMPOTENT);
      return Optional.of(startedAt);
    });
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

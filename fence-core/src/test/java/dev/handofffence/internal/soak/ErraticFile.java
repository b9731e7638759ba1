package dev.handofffence.internal.soak;

import dev.handofffence.CancellationToken;
import dev.handofffence.Evidence;
import dev.handofffence.LookupDelay;
import dev.handofffence.Outcome;
import dev.handofffence.SendCheck;
import dev.handofffence.Work;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.ProviderClient;
import java.time.Duration;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Function;

/**
 * Uploads files to the {@link SoakBank}, with the declarations of the guide. Its uploads stall,
 * break off and lose their answers. The handoffs are those of an {@link ErraticBatch}.
 */
record ErraticFile(ErraticBatch batch) {

  static final Duration TIMEOUT = Duration.ofSeconds(4);
  static final String NO_ID = "-";

  private static final Duration GATHER_TIME = Duration.ofMillis(300);

  WorkDefinition<String, String> definition(boolean isPreviousRelease) {
    var authorized = batch.authorized();
    WorkDefinition<String, String> sender =
        isPreviousRelease
            ? authorized.sendBatch(ErraticBatch.MAX_SIZE, GATHER_TIME, jobs -> upload(NO_ID, jobs))
            : authorized.sendBatch(ErraticBatch.MAX_SIZE, GATHER_TIME, this::upload);
    return sender.reconcile(LookupDelay.unbounded(), this::search).onCompletion(batch.single());
  }

  private Function<Work<String, String>, WorkExit<String>> upload(
      String fileId, Map<Work<String, String>, String> members) throws Exception {
    ErraticExecutor single = batch.single();
    ProviderClient provider = single.provider();
    SplittableRandom random = batch.randomOf(members.values().toString());
    SendCheck check = SendCheck.current();
    check.begin();
    ErraticExecutor.randomDelay(random, 10);
    if (random.nextInt(20) == 0) {
      return _ -> WorkExit.retryBeforeEffect("connection_refused");
    }
    check.verify();
    single.faults().failOneIn(40);
    for (var member : members.entrySet()) {
      var work = (WorkContext<String, String>) member.getKey();
      String send = provider.argumentsOfSend(work, member.getValue(), /* respond= */ true);
      provider.call(
          "transfer %s %s %s %s".formatted(send, fileId, single.contract().name(), work.scope()));
    }
    ErraticExecutor.randomDelay(random, 10);
    single.faults().failOneIn(20);
    return _ -> Outcome.accepted(TIMEOUT);
  }

  private Evidence<String> search(Work<String, String> work, CancellationToken cancellation)
      throws Exception {
    ErraticExecutor single = batch.single();
    single.provider().beginLookup(work);
    single.faults().failOneIn(10);
    String found = single.provider().call("search " + work.workId());
    return Evidence.allOf(found.lines().skip(1).map(ErraticFile::outcome).toList());
  }

  private static Outcome<String> outcome(String line) {
    String[] words = line.split(" ", -1);
    return words.length == 1
        ? Outcome.applied("receipt", words[0])
        : Outcome.rejected(words[1], words[0]);
  }
}

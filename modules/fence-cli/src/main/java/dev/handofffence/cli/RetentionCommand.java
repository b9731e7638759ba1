package dev.handofffence.cli;

import dev.handofffence.store.RetentionPolicy;
import dev.handofffence.store.RetentionResult;
import dev.handofffence.store.WorkStore;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Removes what ended long ago. */
@Command(
    name = "retention",
    description = {
      "Removes Work that ended long ago, and later the memory of its keys.",
      "Run it daily. It can be stopped at any time."
    })
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class RetentionCommand extends StoreCommand {

  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(5);

  @Option(
      names = "--work-ttl",
      required = true,
      paramLabel = "TIME",
      converter = Times.LengthConverter.class,
      description = "How long ended Work keeps its payload, result and history, such as 30d.")
  private Duration work;

  @Option(
      names = "--key-ttl",
      defaultValue = "400d",
      paramLabel = "TIME",
      converter = Times.LengthConverter.class,
      description = {
        "How long a repeated request is known as one; ${DEFAULT-VALUE}.",
        "Afterwards it is a new job with a new effect."
      })
  private Duration keys;

  @Override
  public Integer call() {
    WorkStore retention = WorkStore.of(login.dataSource());
    RetentionPolicy policy = RetentionPolicy.of(work, keys);
    long works = 0;
    long identities = 0;
    boolean complete = false;
    while (!complete) {
      RetentionResult pass = retention.purge(policy, PROGRESS_INTERVAL);
      works += pass.removedWork();
      identities += pass.removedKeys();
      complete = pass.complete();
      if (!complete) {
        err().printf("%,d removed so far%n", works);
      }
    }
    Rows.of("removedWork", "removedKeys").add(works, identities).printOne(out(), asJson);
    return Exit.DONE;
  }
}

package dev.handofffence.cli;

import dev.handofffence.operator.WorkerView;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Commands about workers. */
@Command(
    name = "workers",
    description = "Lists workers, or lets one end its attempts and take no more Work.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      WorkerCommands.ListWorkers.class,
      WorkerCommands.Drain.class,
      WorkerCommands.Resume.class
    })
final class WorkerCommands {

  private WorkerCommands() {}

  /** Those that reported last. */
  @Command(name = "list", description = "Lists workers, the one that reported last first.")
  static final class ListWorkers extends StoreCommand {

    /** Four heartbeats. */
    private static final Duration LOST = Duration.ofSeconds(60);

    @Override
    public Integer call() {
      Rows rows = Rows.of("worker", "state", "started", "heartbeatAge", "epoch", "id");
      for (WorkerView worker : operator().workers()) {
        rows.add(
            worker.displayName(),
            state(worker),
            worker.startedAt(),
            worker.sinceHeartbeat(),
            worker.epoch(),
            worker.workerId());
      }
      rows.print(out(), asJson);
      return Exit.DONE;
    }

    private static String state(WorkerView worker) {
      if (worker.stoppedAt().isPresent()) {
        return "stopped";
      } else if (worker.sinceHeartbeat().compareTo(LOST) > 0) {
        return "lost";
      }
      return worker.drainRequestedAt().isPresent() ? "draining" : "running";
    }
  }

  /** A request to one worker, named by its id or its name. */
  @SuppressWarnings("NullAway.Init") // picocli sets the fields
  abstract static class Request extends StoreCommand {

    @Parameters(paramLabel = "WORKER", description = "Its id, or its name.")
    private String worker;

    abstract boolean send(UUID id);

    @Override
    public final Integer call() {
      List<WorkerView> running =
          operator().workers().stream()
              .filter(known -> known.stoppedAt().isEmpty())
              .filter(
                  known ->
                      known.displayName().equals(worker)
                          || known.workerId().toString().equals(worker))
              .toList();
      long told = running.stream().filter(known -> send(known.workerId())).count();
      if (told == 0) {
        err().println("No such worker runs; fence workers list knows them.");
        return Exit.NOTHING_MATCHES;
      }
      out().println("It hears that with its next heartbeat, within seconds.");
      return Exit.DONE;
    }
  }

  /** No more Work. */
  @Command(name = "drain", description = "Lets a worker end its attempts and take no more Work.")
  static final class Drain extends Request {
    @Override
    boolean send(UUID id) {
      return operator().drain(id);
    }
  }

  /** Work again. */
  @Command(name = "resume", description = "Lets a drained worker take Work again.")
  static final class Resume extends Request {
    @Override
    boolean send(UUID id) {
      return operator().resume(id);
    }
  }
}

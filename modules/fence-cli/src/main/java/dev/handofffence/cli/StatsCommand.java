package dev.handofffence.cli;

import dev.handofffence.operator.WorkCount;
import picocli.CommandLine.Command;

@Command(
    name = "stats",
    description = "Counts jobs that have not succeeded, by contract, state and code.")
final class StatsCommand extends StoreCommand {

  @Override
  public Integer call() {
    Rows rows = Rows.of("contract", "state", "code", "count", "oldest");
    for (WorkCount count : operator().counts()) {
      rows.add(count.contract(), count.state(), count.code(), count.count(), count.age());
    }
    rows.print(out(), asJson);
    if (rows.isEmpty()) {
      err().println("No unfinished, failed or canceled jobs.");
    }
    return Exit.OK;
  }
}

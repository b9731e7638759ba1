package dev.handofffence.internal.soak;

import static java.util.stream.Collectors.groupingBy;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.TransferStatus;
import dev.handofffence.internal.soak.SoakBank.Transfer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** Continuously reports the {@link SoakBank}'s recent statuses, so most arrive several times. */
final class BankReports {

  private static final Duration RECENT = Duration.ofSeconds(3);

  private final SoakContext context;
  private final Random random;
  private volatile boolean stopped;

  BankReports(SoakContext context, long seed) {
    this.context = context;
    this.random = new Random(seed);
  }

  void stop() {
    stopped = true;
  }

  /** Runs until stopped, and returns the number of statuses. */
  int run() {
    int count = 0;
    for (Instant last = Instant.now(); !stopped; Retries.pause(700)) {
      Instant since = last.minus(RECENT);
      last = Instant.now();
      var reports =
          SoakBank.listed(context.bank.transfers()).stream()
              .filter(each -> each.listedAt().isAfter(since))
              .collect(groupingBy(each -> each.scope() + " " + each.contract()));
      for (List<Transfer> transfers : reports.values()) {
        count += report(transfers);
      }
    }
    return count;
  }

  private int report(List<Transfer> transfers) {
    List<TransferStatus> statuses = new ArrayList<>();
    for (Transfer transfer : transfers) {
      TransferStatus status = TransferStatus.of(transfer.providerKey(), transfer.outcome());
      boolean namesFile = transfer.file() != null && random.nextInt(4) > 0;
      statuses.add(namesFile ? status.inFile(transfer.file()) : status);
    }
    Transfer first = transfers.getFirst();
    var contract = SoakContracts.batchContract(first.contract(), context.deployment());
    try {
      Retries.retry(() ->
          context
              .queue()
              .scope(first.scope())
              .reportStatuses(contract, Set.of(SoakBank.FINAL_REASON), statuses));
    } catch (FenceException e) {
      if (e.problem() != Problem.EPOCH_MISMATCH) {
        throw e;
      }
    }
    return statuses.size();
  }
}

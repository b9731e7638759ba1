package shop.sellers;

import static dev.handofffence.ProviderSafety.IDEMPOTENT;
import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;

import dev.handofffence.Amount;
import dev.handofffence.Evidence;
import dev.handofffence.LookupDelay;
import dev.handofffence.Outcome;
import dev.handofffence.Schedule;
import dev.handofffence.TransferStatus;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.jooq.DSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import shop.sellers.FileBank.Line;
import shop.sellers.FileBank.Status;

/** The job that pays a seller, and the job that reads the bank's statuses. */
@Configuration
@ConditionalOnProperty("bank.files-url")
class FilePayouts {

  record Payout(UUID id, int seller, long cents) {}

  static final WorkContract<Payout, Void> PAYOUT =
      WorkContract.of("pay-seller", Payout.class, Void.class, RECONCILE_BEFORE_RETRY)
          .sendTimeLimit(Duration.ofMinutes(5))
          .amount(payout -> Amount.ofMinorUnits(payout.cents(), "EUR"));

  static final WorkContract<String, Void> REPORT =
      WorkContract.of("read-statuses", String.class, Void.class, IDEMPOTENT);

  // The payee's account is wrong or closed.
  static final Set<String> FINAL_REASONS = Set.of("AC01", "AC04");

  private static final Logger LOG = LoggerFactory.getLogger(FilePayouts.class);

  private final FileBank bank;

  FilePayouts(FileBank bank) {
    this.bank = bank;
  }

  @Bean
  WorkDefinition<Payout, Void> paySeller() {
    return WorkDefinition.of(PAYOUT)
        .authorizeWith(this::line)
        .sendBatch(5000, Duration.ofSeconds(30), this::upload)
        .reconcile(LookupDelay.unbounded(), (job, cancellation) -> find(job))
        .onCompletion(this::recordEffect);
  }

  Optional<Line> line(DSLContext tx, Work<Payout, Void> job) {
    String query = "SELECT iban FROM sellers WHERE id = ? AND NOT blocked FOR NO KEY UPDATE";
    return tx.fetchOptional(query, job.payload().seller())
        .map(row -> new Line(endToEndId(job), row.get(0, String.class), job.payload().cents()));
  }

  Function<Work<Payout, Void>, WorkExit<Void>> upload(
      String fileId, Map<Work<Payout, Void>, Line> lines) throws IOException {
    int status = bank.upload(fileId, List.copyOf(lines.values()));
    return job ->
        switch (status) {
          case 202 -> Outcome.accepted(Duration.ofDays(5));
          case 422 -> Outcome.rejected("file_rejected", fileId);
          default -> WorkExit.ofHttpError(status, null);
        };
  }

  String endToEndId(Work<Payout, Void> job) {
    return job.providerKey().toString().replace("-", ""); // SEPA allows 35 characters
  }

  void recordEffect(DSLContext tx, Work<Payout, Void> job) {
    String update = "UPDATE seller_payouts SET paid = ?, code = ? WHERE id = ? RETURNING id";
    tx.fetchSingle(update, job.effect().name(), job.code().orElse(null), job.payload().id());
  }

  Evidence<Void> find(Work<Payout, Void> job) throws IOException {
    List<Status> found = bank.find(endToEndId(job));
    return found.stream().allMatch(each -> each.cents() == job.payload().cents())
        ? Evidence.allOf(found.stream().map(this::outcome).toList())
        : Outcome.unknown(); // a partial return is not reversed
  }

  Outcome<Void> outcome(Status transfer) {
    return switch (transfer.status()) {
      case "paid" -> Outcome.applied(null, transfer.id());
      case "on_hold" -> Outcome.pending(transfer.id(), Duration.ofDays(5));
      case "rejected" -> Outcome.rejected(transfer.reason(), transfer.id());
      case "returned" -> Outcome.reversed(transfer.reason(), transfer.id());
      default -> Outcome.unknown();
    };
  }

  @Bean
  Schedule everyMorning(@Value("${bank.report-time}") String cron) {
    return Schedule.cron(cron, "Europe/Berlin", REPORT.request("read-statuses", ""));
  }

  @Bean
  WorkDefinition<String, Void> readStatuses(WorkQueue queue) {
    return WorkDefinition.of(REPORT).execute(job -> applyStatuses(queue));
  }

  Outcome<Void> applyStatuses(WorkQueue queue) throws IOException {
    List<Status> lastWeek = bank.statusesSince(Instant.now().minus(Duration.ofDays(7)));
    List<TransferStatus> statuses = lastWeek.stream().map(this::status).toList();
    queue
        .reportStatuses(PAYOUT, FINAL_REASONS, statuses)
        .forEach(status -> LOG.warn("Not applied: {}", status));
    return Outcome.applied(null);
  }

  TransferStatus status(Status transfer) {
    return TransferStatus.of(transfer.endToEndId(), outcome(transfer))
        .amount(Amount.ofMinorUnits(transfer.cents(), "EUR"))
        .inFile(transfer.fileId());
  }
}

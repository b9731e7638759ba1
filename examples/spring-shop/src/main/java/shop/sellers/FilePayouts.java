package shop.sellers;

import static dev.handofffence.ProviderSafety.IDEMPOTENT;
import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;

import dev.handofffence.Amount;
import dev.handofffence.Evidence;
import dev.handofffence.LookupDelay;
import dev.handofffence.Outcome;
import dev.handofffence.Schedule;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.Settlement;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.jooq.DSLContext;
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

  private final FileBank bank;

  FilePayouts(FileBank bank) {
    this.bank = bank;
  }

  @Bean
  WorkDefinition<Payout, Void> paySeller() {
    return WorkDefinition.of(PAYOUT)
        .authorizeWith(this::iban)
        .sendBatch(5000, Duration.ofSeconds(30), this::upload)
        .reconcile(LookupDelay.atMost(Duration.ofDays(4)), (job, cancellation) -> find(job))
        .onCompletion(this::recordEffect);
  }

  Optional<String> iban(DSLContext tx, Work<Payout, Void> job) {
    String query = "SELECT iban FROM sellers WHERE id = ? AND NOT blocked FOR NO KEY UPDATE";
    return tx.fetchOptional(query, job.payload().seller()).map(row -> row.get(0, String.class));
  }

  Function<Work<Payout, Void>, WorkExit<Void>> upload(Map<Work<Payout, Void>, String> ibans)
      throws IOException {
    List<Line> lines = new ArrayList<>();
    ibans.forEach((job, iban) -> lines.add(new Line(endToEndId(job), iban, job.payload().cents())));
    String fileId = UUID.randomUUID().toString();
    int status = bank.upload(fileId, lines);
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
  WorkDefinition<String, Void> readStatuses(WorkOperator operator) {
    return WorkDefinition.of(REPORT).execute(job -> applyStatuses(operator));
  }

  Outcome<Void> applyStatuses(WorkOperator operator) throws IOException {
    List<Status> statuses = bank.statusesSince(Instant.now().minus(Duration.ofDays(7)));
    if (!statuses.isEmpty()) { // the check refuses a contract that has never had a job
      var report = Settlement.ofStatuses(PAYOUT.name());
      var lines = statuses.stream().map(this::line);
      operator.settlements().applyReport(report, lines, AuditInfo.reason("the bank's statuses"));
    }
    return Outcome.applied(null);
  }

  SettlementLine line(Status transfer) {
    SettlementLine line =
        SettlementLine.of(outcome(transfer)).amount(Amount.ofMinorUnits(transfer.cents(), "EUR"));
    return WorkFilter.parseId(transfer.endToEndId()).map(line::providerKey).orElse(line);
  }
}

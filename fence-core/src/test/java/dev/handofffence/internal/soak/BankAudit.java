package dev.handofffence.internal.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.internal.soak.SoakBank.Transfer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/** Compares the finished soak test with the books of the {@link SoakBank}. */
final class BankAudit {

  private final SoakBank bank;
  private final DSLContext db;

  BankAudit(SoakContext context) {
    this.bank = context.bank;
    this.db = DSL.using(context.database.superuser(), SQLDialect.POSTGRES);
  }

  /** The history checker sees only a job's last effect, so this also asks what callbacks heard. */
  void assertThatJobsMatchTheBooks() {
    List<Transfer> payments = bank.transfers().stream().filter(Transfer::isPaid).toList();
    assertThat(payments.stream().map(Transfer::work)).as("paid jobs").doesNotHaveDuplicates();
    Map<UUID, Instant> lastNo =
        db.fetch(
                "SELECT work_id, max(completed_at) FROM app.completion WHERE effect = 'no' GROUP BY 1")
            .intoMap(row -> row.get(0, UUID.class), row -> row.get(1, Instant.class));
    assertThat(payments)
        .as("payments after which a callback has heard NO")
        .noneMatch(it -> lastNo.getOrDefault(it.work(), Instant.MIN).isAfter(it.receivedAt()));
  }

  /** Counts the transfers of each case that a run must have had. */
  Map<String, Long> coverage() {
    Set<UUID> declinedFirst =
        jobs(
            """
            SELECT work_id FROM durable.outcome GROUP BY 1
            HAVING min(recorded_at) FILTER (WHERE kind = 'rejected') < min(recorded_at) FILTER (WHERE kind = 'applied')
            """);
    return new TreeMap<>(
        Map.of(
            "in a recorded file", count(it -> it.file() != null),
            "sent by the previous release", count(it -> it.file() == null),
            "paid after a refused copy",
                count(it -> it.isPaid() && declinedFirst.contains(it.work()) && hasCopy(it)),
            "ended by a final reason", endedBy(SoakBank.FINAL_REASON),
            "ended by another reason", endedBy(SoakBank.NO_FUNDS)));
  }

  /** No operator of the soak test uses a code of the bank. */
  private long endedBy(String reason) {
    return jobs("SELECT work_id FROM durable.work WHERE code = '" + reason + "'").size();
  }

  private boolean hasCopy(Transfer transfer) {
    return bank.transfers(transfer.work()).stream()
        .anyMatch(it -> SoakBank.DUPLICATE.equals(it.decline()));
  }

  private Set<UUID> jobs(String query) {
    return db.fetch(query).intoSet(0, UUID.class);
  }

  private long count(Predicate<Transfer> condition) {
    return bank.transfers().stream().filter(condition).count();
  }
}

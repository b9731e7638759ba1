package shop.payouts;

import dev.handofffence.LookupDelay;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import jakarta.persistence.EntityManager;
import java.time.Duration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import shop.Locks;

/**
 * The job that pays out. Its key is the payout's ID.
 *
 * <p>The bank executes every request that it gets, so a request without an answer is not repeated.
 * The job learns its outcome from {@link BankWebhook} or from the reconciler, whichever is first.
 * If neither knows the transfer, the job waits for an operator.
 */
@Configuration
class PayoutJob {

  record Payment(String account, long cents) {}

  static final WorkContract<Payment, String> CONTRACT =
      WorkContract.of(
          "pay-out", Payment.class, String.class, ProviderSafety.RECONCILE_BEFORE_RETRY);

  /** The time within which the bank promises to list a request. Take it from your bank's terms. */
  private static final LookupDelay LOOKUP_DELAY = LookupDelay.atMost(Duration.ofMinutes(5));

  private final Locks locks;

  PayoutJob(EntityManager entities) {
    this.locks = new Locks(entities);
  }

  @Bean
  WorkDefinition<Payment, String> payOut(Bank bank) {
    return WorkDefinition.of(CONTRACT)
        .authorize((tx, job) -> locks.exists(Payout.class, "id = ?1 and not canceled", job.key()))
        .send(job -> bank.transfer(job.providerKey(), job.payload()))
        .reconcile(LOOKUP_DELAY, (job, cancellation) -> bank.find(job.providerKey()))
        .onCompletion((tx, job) -> recordEffect(job));
  }

  /** Runs again if the effect changes, for example because the bank returns the money. */
  private void recordEffect(Work<Payment, String> job) {
    Payout payout = locks.forUpdate(Payout.class, job.key());
    payout.status =
        switch (job.effect()) {
          case YES -> "paid";
          case NO -> "unpaid";
          case UNKNOWN -> "unknown";
        };
  }
}

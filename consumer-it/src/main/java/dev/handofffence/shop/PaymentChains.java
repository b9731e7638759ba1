package dev.handofffence.shop;

import static dev.handofffence.shop.db.Tables.PAYMENT;

import dev.handofffence.Effect;
import dev.handofffence.ProviderSafety;
import dev.handofffence.ReplaceResult;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.shop.db.tables.records.PaymentRecord;
import java.time.Duration;
import java.util.List;
import org.jooq.DSLContext;

/**
 * Debits the bank account after a declined card, and records each job of an order in a row of its
 * own. See docs/guides/time.md.
 */
record PaymentChains(WorkQueue queue) {

  static final WorkContract<Charge, String> CARD = ChargeCard.CONTRACT;
  static final WorkContract<Charge, String> DEBIT =
      WorkContract.of("debit", Charge.class, String.class, ProviderSafety.MANUAL_RESOLUTION);

  void onCardCompletion(DSLContext tx, Work<Charge, String> job) {
    if (job.effect() == Effect.NO && job.code().orElse("").equals("card_declined")) {
      var debit = DEBIT.request(job.key(), job.payload()).delay(Duration.ofDays(1));
      ReplaceResult result = queue.scope(job.scope()).in(tx).replace(CARD, debit);
      if (result.status() == ReplaceResult.Status.NOT_FOUND) {
        throw new IllegalStateException("This is not a job of the contract CARD");
      }
    }
    recordPayment(tx, job);
  }

  void recordPayment(DSLContext tx, Work<Charge, String> job) {
    tx.insertInto(PAYMENT).set(payment(job)).onDuplicateKeyUpdate().setAllToExcluded().execute();
  }

  PaymentRecord payment(Work<Charge, String> job) {
    Charge charge = job.payload();
    return new PaymentRecord(
        charge.orderId(),
        charge.customerId(),
        job.key(),
        job.effect().name(),
        job.reference().orElse(null));
  }

  void onCompletionBatch(DSLContext tx, List<Work<Charge, String>> jobs) {
    List<PaymentRecord> payments = jobs.stream().map(this::payment).toList();
    tx.insertInto(PAYMENT).set(payments).onDuplicateKeyUpdate().setAllToExcluded().execute();
  }
}

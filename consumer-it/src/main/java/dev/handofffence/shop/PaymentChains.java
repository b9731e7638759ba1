package dev.handofffence.shop;

import static dev.handofffence.shop.db.Tables.PAYMENT;

import dev.handofffence.Effect;
import dev.handofffence.Work;
import dev.handofffence.WorkQueue;
import dev.handofffence.shop.db.tables.records.PaymentRecord;
import java.time.Duration;
import java.util.List;
import org.jooq.DSLContext;

/**
 * Charges a declined card once more, and records each job of an order in a row of its own. See
 * docs/guides/time.md.
 */
record PaymentChains(WorkQueue queue) {

  void onCompletion(DSLContext tx, Work<Charge, String> job) {
    if (job.effect() == Effect.NO && job.chainPosition() < 2) {
      var again = ChargeCard.CONTRACT.request(job.key(), job.payload()).delay(Duration.ofDays(1));
      queue.scope(job.scope()).in(tx).replace(ChargeCard.CONTRACT, again);
    }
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

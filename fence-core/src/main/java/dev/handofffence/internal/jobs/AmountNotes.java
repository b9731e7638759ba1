package dev.handofffence.internal.jobs;

import dev.handofffence.internal.lifecycle.Job;
import dev.handofffence.internal.lifecycle.NotedAmounts;
import dev.handofffence.internal.store.Place;
import dev.handofffence.internal.store.ReportedAmount;
import dev.handofffence.internal.store.StoreCipher;

/** Gives the rules, which know no cipher, the stored form of the amounts in a job's notes. */
public final class AmountNotes {

  private AmountNotes() {}

  public static NotedAmounts of(Job job, StoreCipher cipher) {
    Place place = Place.ofLabel(job.identity().scopeKey(), job.id());
    return new NotedAmounts(
        job,
        amount -> ReportedAmount.seal(cipher, place, amount),
        note -> ReportedAmount.open(cipher, place, note.amount()));
  }
}

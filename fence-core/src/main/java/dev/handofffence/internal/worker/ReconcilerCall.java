package dev.handofffence.internal.worker;

import dev.handofffence.CancellationSource;
import dev.handofffence.CancellationToken;
import dev.handofffence.Evidence;
import dev.handofffence.Problem;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkReconciler;
import dev.handofffence.WorkState;
import dev.handofffence.internal.log.Failures;
import dev.handofffence.internal.operator.AmbiguousWork;
import dev.handofffence.internal.operator.ReconciliationWriter;
import dev.handofffence.internal.store.StoredWork;
import dev.handofffence.internal.store.WorkReader;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks a reconciler about one Work, without a transaction, and records its answer as a decision on
 * the revision that was asked about. A failure changes nothing: it is asked again later.
 */
final class ReconcilerCall {

  private static final Logger LOG = LoggerFactory.getLogger(ReconcilerCall.class);

  private final ReconciliationWriter answers;
  private final AmbiguousWork work;
  private final Registration<?, ?> contract;
  private final RunStats tally;

  ReconcilerCall(
      ReconciliationWriter answers,
      AmbiguousWork work,
      Registration<?, ?> contract,
      RunStats tally) {
    this.answers = answers;
    this.work = work;
    this.contract = contract;
    this.tally = tally;
  }

  /** Asks and records. Throws nothing. */
  void run(CancellationToken cancellation) {
    tally.recordReconcilerCall();
    try {
      decide(contract, cancellation);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      failed(Failures.describe(e));
    } catch (Throwable e) { // also an Error, of a class that is missing for instance
      failed(Failures.describe(e));
    }
  }

  private <P, R> void decide(Registration<P, R> asked, CancellationToken cancellation)
      throws Exception {
    Evidence<R> answer = ask(asked, cancellation);
    if (answer == null || answer.isUnknown()) {

      return;
    }
    Set<Problem> refused = answers.record(work, asked.definition(), answer).refused().keySet();
    if (refused.isEmpty()) {
      tally.recordReconciled();
    } else {
      failed(refused.iterator().next().code());
    }
  }

  private <P, R> @Nullable Evidence<R> ask(Registration<P, R> asked, CancellationToken cancellation)
      throws Exception {
    WorkReconciler<P, R> reconciler = asked.reconciler();
    if (reconciler == null) {
      return null;
    }
    WorkContract<P, R> definition = asked.definition();
    StoredWork<P, R> asksAbout = work(definition);
    try (CancellationSource patience = CancellationSource.linkedTo(cancellation)) {
      CancellationToken token = patience.cancelAfter(definition.leaseDuration()).token();
      return reconciler.reconcile(asksAbout, token);
    }
  }

  private <P, R> StoredWork<P, R> work(WorkContract<P, R> definition) {
    return new StoredWork<>(
        work.workId(),
        work.scope(),
        work.key(),
        WorkReader.payload(
            definition, work.contractVersion(), work.payloadFormat(), work.payload()),
        WorkState.SUSPENDED,
        Optional.empty(),
        Optional.empty(),
        work.attempt(),
        Optional.empty(),
        work.headers());
  }

  private void failed(String why) {
    LOG.warn("Work {} stays suspended, reconciling it failed: {}", work.workId(), why);
  }
}

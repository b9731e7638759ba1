package dev.handofffence.comparison;

import dev.handofffence.CancellationToken;
import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Work;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkListener;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkReconciler;
import dev.handofffence.comparison.Scenario.Point;
import dev.handofffence.worker.Worker;
import java.util.Locale;
import java.util.Objects;
import javax.sql.DataSource;
import org.jooq.DSLContext;

/**
 * Implements the payment job on Handoff Fence. {@link Strategy#KEYED}, {@link Strategy#MANUAL} and
 * {@link Strategy#RECONCILER} each use this executor with a different contract. {@code RECONCILER}
 * uses a subclass that adds a reconciler.
 */
class FencedCharge implements WorkExecutor<Integer, String> {

  private static final String PAYMENT_HEADER = "payment";

  final ProviderClient provider;
  private final WorkContract<Integer, String> contract;

  private FencedCharge(Strategy strategy, ProviderClient provider) {
    this.contract = contractOf(strategy);
    this.provider = provider;
  }

  @Override
  public WorkContract<Integer, String> contract() {
    return contract;
  }

  @Override
  public WorkExit<String> execute(WorkContext<Integer, String> job) {
    int id = job.payload();
    try {
      provider.reportPoint(id, Point.BEFORE_CHECK);
      return job.handOff(tx -> isAuthorized(tx, id))
          .thenSend(key -> provider.charge(id, key.toString()));
    } finally {
      provider.reportAttemptFinished(id);
    }
  }

  private static boolean isAuthorized(DSLContext tx, int id) {
    return tx.fetch("SELECT 1 FROM payment WHERE id = ? AND authorized FOR SHARE", id).isNotEmpty();
  }

  static WorkContract<Integer, String> contractOf(Strategy strategy) {
    ProviderSafety safety =
        switch (strategy) {
          case KEYED -> ProviderSafety.PROVIDER_KEYED;
          case MANUAL -> ProviderSafety.MANUAL_RESOLUTION;
          case RECONCILER -> ProviderSafety.RECONCILE_BEFORE_RETRY;
          default -> throw new IllegalArgumentException(strategy + " runs on db-scheduler");
        };
    String name = "charge-" + strategy.name().toLowerCase(Locale.ROOT);
    return WorkContract.of(name, Integer.class, String.class, safety)
        .leaseDuration(WorkerMain.LEASE);
  }

  static void enqueue(WorkQueue queue, Payment payment) {
    queue
        .scope(payment.tenant())
        .enqueueAndCommit(
            contractOf(payment.strategy())
                .request(payment.key(), payment.id())
                .header(PAYMENT_HEADER, Integer.toString(payment.id())));
  }

  static Worker start(DataSource pool, ProviderClient provider, int threads) {
    return Worker.builder(WorkQueue.builder(pool).listener(new HandoffListener(provider)).build())
        .register(
            new FencedCharge(Strategy.KEYED, provider),
            new FencedCharge(Strategy.MANUAL, provider),
            new ReconcilingCharge(provider))
        .concurrency(threads)
        .start();
  }

  private static final class ReconcilingCharge extends FencedCharge
      implements WorkReconciler<Integer, String> {

    ReconcilingCharge(ProviderClient provider) {
      super(Strategy.RECONCILER, provider);
    }

    /**
     * Reports the effect as not applied if the provider has no record of the charge. As
     * docs/comparison.md shows, this is unsafe if a frozen worker later resumes and sends its
     * request.
     */
    @Override
    public Evidence<String> reconcile(Work<Integer, String> job, CancellationToken cancellation) {
      return provider.lookup(job.payload()).map(Evidence::applied).orElseGet(Evidence::notApplied);
    }
  }

  /**
   * Reports the result of each handoff to the test harness. The listener runs on the attempt's
   * thread between the handoff's commit and the send, so the harness can also inject a fault there.
   */
  private record HandoffListener(ProviderClient provider) implements WorkListener {

    @Override
    public void onHandoff(WorkListener.Event event) {
      int id = Integer.parseInt(Objects.requireNonNull(event.headers().get(PAYMENT_HEADER)));
      String decision = event.code().orElseThrow();
      provider.reportDecision(id, decision);
      if (decision.equals("prepared")) {
        provider.reportPoint(id, Point.AFTER_CHECK);
      }
    }
  }
}

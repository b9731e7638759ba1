package dev.handofffence.crash;

import dev.handofffence.CancellationToken;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Ledger;
import dev.handofffence.fixture.ProviderLine;
import dev.handofffence.internal.codec.PayloadCodecs;
import java.sql.Connection;
import java.time.Duration;
import java.util.Locale;
import javax.sql.DataSource;

/**
 * An executor that does what the protocol asks of applications, and passes every point where a
 * worker can stop.
 */
record SendNotice(
    WorkContract<String, String> contract, DataSource database, ProviderLine provider, Stops stops)
    implements WorkExecutor<String, String> {

  /** Every JVM that takes part knows these contracts by the same name. */
  static WorkContract<String, String> definition(ProviderSafety safety) {
    return WorkContract.of(
            "notices." + safety.name().toLowerCase(Locale.ROOT),
            PayloadCodecs.text(),
            PayloadCodecs.text(),
            safety)
        .retryPolicy(
            RetryPolicy.maxAttempts(5).backoff(Duration.ofMillis(1), Duration.ofMillis(1)));
  }

  @Override
  public WorkExit<String> execute(WorkContext<String, String> work) throws Exception {
    stops.reach(Stop.TAKEN);
    String begun = provider.begin(work);
    stops.reach(Stop.BEGUN);
    try (Connection transaction = database.getConnection()) {
      transaction.setAutoCommit(false);
      OperationResult<HandoffResult> decision = decide(transaction, work);
      if (decision instanceof OperationResult.Failure<HandoffResult> refused) {
        transaction.rollback();
        stops.refused(contract.providerSafety(), refused.problem());
        return WorkExit.retryBeforeEffect(refused.problem().code());
      }
      HandoffResult handoff = decision.orElseThrow();
      if (!handoff.handoffPrepared()) {
        transaction.rollback();
        return WorkExit.ambiguous("prepared_earlier");
      }
      stops.reach(Stop.DECIDED);
      transaction.commit();
      work.fence().requireCommitted(handoff);
    }
    stops.reach(Stop.HANDED_OFF);
    provider.send(work, begun, true);
    stops.reach(Stop.SENT);
    return WorkExit.succeeded("sent");
  }

  /** Without the attempt's token, which fires at a time of its own: the database decides here. */
  private OperationResult<HandoffResult> decide(
      Connection transaction, WorkContext<String, String> work) throws Exception {
    return work.fence()
        .execute(
            transaction,
            (connection, token) ->
                Ledger.prepare(connection, work, provider.worker(work), contract.providerSafety()),
            CancellationToken.none());
  }
}

package dev.handofffence.soak;

import dev.handofffence.CancellationToken;
import dev.handofffence.Evidence;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Work;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkReconciler;
import dev.handofffence.fixture.Ledger;
import dev.handofffence.fixture.ProviderLine;
import java.io.Serial;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CancellationException;
import javax.sql.DataSource;
import org.jooq.DSLContext;

/**
 * An executor that keeps to what the protocol asks of applications and has bad luck: it dawdles,
 * gives up, loses answers and throws, at every point, as the seed says. Half of its handoffs go
 * through {@code thenSend}; for the others it begins and commits the transaction itself.
 */
record ErraticExecutor(
    WorkContract<String, String> contract,
    DataSource database,
    ProviderLine provider,
    WorkerFaults mishaps,
    long seed)
    implements WorkExecutor<String, String>,
        WorkReconciler<String, String>,
        WorkCompletionHandler<String, String> {

  private static final int SHORT_MILLIS = 15;
  private static final int LONG_MILLIS = 1_200;
  private static final int ENDLESS_MILLIS = 12_000;

  /** The provider was not called. */
  private static final class NotSentException extends Exception {
    @Serial private static final long serialVersionUID = 1L;
  }

  @Override
  public WorkExit<String> execute(WorkContext<String, String> work) throws Exception {
    String begun = provider.begin(work);
    mishaps.strike(100);
    mishaps.hang(1_000);
    // Not Random: its first numbers are alike for seeds that are, and all attempts had one fate.
    var random = new SplittableRandom(seed ^ begun.hashCode() * 31L ^ work.payload().hashCode());
    double luck = random.nextDouble();
    dawdle(random, 5);
    if (luck < 0.08) {
      return WorkExit.retryBeforeEffect("not_yet");
    } else if (luck < 0.10) {
      return WorkExit.failedWithoutEffect("unwanted");
    }
    throwIf(luck < 0.13, "before the handoff");
    WorkExit<String> exit =
        random.nextBoolean()
            ? handOffAndSend(work, begun, luck, random)
            : handOffThenSend(work, begun, luck, random);
    return luck < 0.25 && exit instanceof WorkExit.Succeeded<String>
        ? WorkExit.ambiguous("no_answer")
        : exit;
  }

  /**
   * The library does it all. This ledger takes over whatever an earlier attempt has written, so
   * that nothing but the library keeps an effect from happening twice.
   */
  private WorkExit<String> handOffAndSend(
      WorkContext<String, String> work, String begun, double luck, SplittableRandom random) {
    return work.handOff(
            tx ->
                tx.connectionResult(
                    connection -> {
                      dawdle(random, 50);
                      return Ledger.prepare(
                          connection, work, provider.worker(work), ProviderSafety.IDEMPOTENT);
                    }))
        .ifThrown(NotSentException.class, e -> WorkExit.retryBeforeEffect("not_sent"))
        .thenSend(key -> send(work, begun, luck, random));
  }

  /** The application does what {@code thenSend} would do. */
  private WorkExit<String> handOffThenSend(
      WorkContext<String, String> work, String begun, double luck, SplittableRandom random)
      throws Exception {
    Optional<WorkExit<String>> refused = handOff(work, random);
    if (refused.isPresent()) {
      return refused.get();
    }
    work.cancellation().throwIfCancelled();
    return WorkExit.succeeded(send(work, begun, luck, random));
  }

  private String send(
      WorkContext<String, String> work, String begun, double luck, SplittableRandom random)
      throws Exception {
    dawdle(random, 5);
    if (luck < 0.17) {
      throw new NotSentException();
    }
    work.cancellation().throwIfCancelled();
    provider.send(work, begun, luck > 0.20);
    dawdle(random, 5);
    throwIf(luck < 0.22, "after the provider");
    return "sent";
  }

  /** Empty when the handoff is committed. */
  private Optional<WorkExit<String>> handOff(
      WorkContext<String, String> work, SplittableRandom random) throws Exception {
    HandoffResult handoff;
    try (Connection transaction = database.getConnection()) {
      transaction.setAutoCommit(false);
      try {
        OperationResult<HandoffResult> decision = decide(transaction, work);
        if (decision instanceof OperationResult.Failure<HandoffResult> refused) {
          return Optional.of(WorkExit.retryBeforeEffect(refused.problem().code()));
        }
        handoff = decision.orElseThrow();
        if (!handoff.handoffPrepared()) {
          return Optional.of(WorkExit.ambiguous("prepared_earlier"));
        }
        dawdle(random, 50); // rarely: a rotation of the epoch waits for it
        work.cancellation().throwIfCancelled();
        transaction.commit();
      } catch (CancellationException e) {
        return Optional.of(WorkExit.retryBeforeEffect("canceled"));
      } finally {
        transaction.rollback(); // does nothing after a commit
      }
    }
    work.fence().requireCommitted(handoff);
    return Optional.empty();
  }

  private OperationResult<HandoffResult> decide(
      Connection transaction, WorkContext<String, String> work) throws SQLException {
    return work.fence()
        .execute(
            transaction,
            (connection, token) ->
                Ledger.prepare(connection, work, provider.worker(work), contract.providerSafety()),
            work.cancellation());
  }

  /**
   * Asks the provider, and the ledger: without a committed handoff nothing can have been sent, nor
   * can it be any more, since the Work is suspended. Now and then it cannot be reached, or hangs.
   */
  @Override
  public Evidence<String> reconcile(Work<String, String> work, CancellationToken cancellation)
      throws Exception {
    mishaps.strike(10);
    mishaps.hang(100);
    if (provider.knows(work)) {
      return Evidence.applied("seen");
    }
    return isHandedOff(work) ? Evidence.unknown() : Evidence.notApplied();
  }

  private boolean isHandedOff(Work<String, String> work) throws SQLException {
    try (var connection = database.getConnection();
        var statement = connection.createStatement();
        var rows =
            statement.executeQuery(
                "SELECT FROM app.ledger WHERE provider_key = '" + work.providerKey() + "'")) {
      return rows.next();
    }
  }

  /** Writes down how the Work has ended, and fails now and then although it has written. */
  @Override
  public void onCompletion(DSLContext tx, Work<String, String> work) {
    tx.execute(
        "INSERT INTO app.told VALUES (?, ?, clock_timestamp())",
        work.id(),
        work.state().name().toLowerCase(Locale.ROOT));
    mishaps.strike(20);
  }

  private static void throwIf(boolean isUnlucky, String where) {
    if (isUnlucky) {
      throw new IllegalStateException("Bad luck " + where);
    }
  }

  /** Now and then longer than a lease without renewal, and rarely longer than any lease. */
  private static void dawdle(SplittableRandom random, int rarity) throws InterruptedException {
    int longest = random.nextInt(rarity) == 0 ? LONG_MILLIS : SHORT_MILLIS;
    Thread.sleep(random.nextInt(300 * rarity) == 0 ? ENDLESS_MILLIS : random.nextInt(longest));
  }
}

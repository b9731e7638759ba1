package dev.handofffence.operator;

import static dev.handofffence.fixture.OneDecision.TICKET;
import static dev.handofffence.fixture.OneDecision.about;
import static dev.handofffence.fixture.OneDecision.assertDone;

import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Store;
import dev.handofffence.internal.dispatch.AttemptOutcome;
import dev.handofffence.internal.dispatch.Claim;
import dev.handofffence.internal.dispatch.Exit;
import dev.handofffence.internal.dispatch.Leases;
import dev.handofffence.internal.dispatch.LostLease;
import dev.handofffence.internal.dispatch.LostLeases;
import dev.handofffence.internal.dispatch.NextState;
import dev.handofffence.internal.dispatch.Outcomes;
import dev.handofffence.internal.operator.AmbiguousWork;
import dev.handofffence.internal.operator.ReconciliationWriter;
import dev.handofffence.internal.operator.Reconciliations;
import dev.handofffence.internal.operator.Reconciliations.Due;
import dev.handofffence.internal.store.ScopeKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** A store with an operator, and Works brought to every state by the steps of a worker. */
public final class OperatorFixture implements AutoCloseable {

  public final Store store = new Store();
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private final UUID worker = UUID.randomUUID();

  /** Where a Work has got to. */
  public enum At {
    READY,
    /** Waits for another attempt after one whose outcome is unknown. */
    READY_IN_DOUBT,
    LEASED,
    LEASED_IN_DOUBT,
    SUSPENDED_AMBIGUOUS,
    /** No worker could run it; nothing was ever sent. */
    SUSPENDED_FOR_CONTRACT,
    SUCCEEDED,
    FAILED,
    CANCELED
  }

  /** Other policies are another version: the rows of a contract are written by name and version. */
  public static WorkContract<String, String> definition(ProviderSafety safety, RetryPolicy retry) {
    return WorkContract.of("notes.send", String.class, String.class, safety)
        .version(10 * retry.maxAttempts() + List.of(ProviderSafety.values()).indexOf(safety))
        .retryPolicy(retry);
  }

  /** Returns SQL that shows the rows of a scope until the end of the transaction. */
  public static String show(String scope) {
    return "SELECT set_config('durable.scopes', '{" + ScopeKey.of(scope) + "}', true)";
  }

  public WorkOperator operator() {
    return store.operator();
  }

  public Optional<WorkDetails> find(String scope, UUID work) {
    return operator().list(about(scope, work), 1).stream().findAny().map(operator()::details);
  }

  public long revision(String scope, UUID work) {
    return find(scope, work).orElseThrow().work().revision();
  }

  public CommandResult cancel(String scope, UUID work) {
    return operator().cancel(about(scope, work), TICKET);
  }

  public CommandResult retry(String scope, UUID work) {
    return operator().retry(about(scope, work), TICKET);
  }

  /** Releases it as Work of a store that was restored. */
  public CommandResult release(String scope, UUID work) {
    return operator().releaseAfterRestore(about(scope, work), TICKET);
  }

  public CommandResult resolve(String scope, UUID work, Evidence<?> evidence) {
    return operator().resolve(about(scope, work), evidence, TICKET);
  }

  /** Takes a Work that has not ended as one to ask a provider about, in whatever state it is. */
  public AmbiguousWork ask(String scope, UUID work) {
    String askAt = store.dispatch(work, "coalesce(quote_literal(reconcile_at), 'NULL')");
    store.change("dispatch", work, "reconcile_at = '-infinity'");
    try (Connection runtime = store.database.runtime().getConnection()) {
      return new Reconciliations(store.identity(), List.of(), List.of())
          .claim(runtime, new Due(ScopeKey.of(scope), work))
          .orElseThrow();
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    } finally {
      store.change("dispatch", work, "reconcile_at = " + askAt);
    }
  }

  /** Decides by what the provider answered, as the reconciler of a worker does. */
  public CommandResult reconcile(
      AmbiguousWork asked, WorkContract<String, String> contract, Evidence<String> answer) {
    return new ReconciliationWriter(store.identity(), store.database.runtime())
        .record(asked, contract, answer);
  }

  /** Writes a ready Work whose second attempt does not come by itself. */
  public UUID ready(String scope, ProviderSafety safety) {
    return store.write(scope, definition(safety, Store.MUCH_LATER));
  }

  /** Writes a Work and takes it there. */
  public UUID workAt(At at, String scope, ProviderSafety safety) {
    return takeTo(at, scope, ready(scope, safety));
  }

  /** Takes a ready Work there, by the steps of a worker. */
  public UUID takeTo(At at, String scope, UUID work) {
    switch (at) {
      case READY -> {}
      case LEASED -> lease(scope, work);
      case READY_IN_DOUBT, SUSPENDED_AMBIGUOUS -> end(lease(scope, work), Exit.UNKNOWN);
      case LEASED_IN_DOUBT -> {
        end(lease(scope, work), Exit.UNKNOWN);
        lease(scope, work);
      }
      case SUSPENDED_FOR_CONTRACT -> {
        store.change("dispatch", work, "decode_failure_count = 9");
        end(lease(scope, work), Exit.UNAVAILABLE);
      }
      case SUCCEEDED -> end(lease(scope, work), Exit.SUCCEEDED);
      case FAILED -> end(lease(scope, work), Exit.NO_EFFECT);
      case CANCELED -> assertDone(cancel(scope, work));
    }
    return work;
  }

  public Claim lease(String scope, UUID work) {
    return store.lease(scope, work, worker);
  }

  /** Ends a claim as its worker would. */
  public NextState end(Claim claim, Exit exit) {
    AttemptOutcome report =
        exit == Exit.SUCCEEDED
            ? Outcomes.succeeded(claim, new byte[] {'x'})
            : Outcomes.of(claim, exit, exit == Exit.NO_EFFECT ? "refused" : "lost");
    try (Connection connection = store.database.runtime().getConnection()) {
      return new Leases(store.identity(), worker).finishOne(connection, report, PATIENCE);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Settles a lease that has ended, as any worker would. */
  public void settleLost(UUID work) {
    try (Connection connection = store.database.runtime().getConnection()) {
      LostLease lease =
          new LostLease(
              Long.parseLong(store.dispatch(work, "scope_key")),
              work,
              Integer.parseInt(store.dispatch(work, "lease_generation")));
      new LostLeases(store.identity()).settle(connection, List.of(lease));
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    store.close();
  }
}

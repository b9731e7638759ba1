package dev.handofffence.test.soak;

import dev.handofffence.CancellationToken;
import dev.handofffence.Evidence;
import dev.handofffence.Work;
import dev.handofffence.WorkCompletionHandler;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkReconciler;
import dev.handofffence.test.soak.Account.Operation;
import dev.handofffence.test.soak.Account.Status;
import dev.handofffence.test.soak.Order.Response;
import dev.handofffence.test.soak.Order.Stall;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jooq.DSLContext;

/**
 * The executor, reconciler and completion callback of the soak test. It uses the library correctly,
 * and simulates the provider failures and worker crashes that each {@link Order} specifies.
 */
abstract class Charge implements WorkExecutor<String, String> {

  private static final Set<Response> LOST_RESPONSES =
      Set.of(Response.LOST_RESPONSE, Response.LOST_DECLINE, Response.LOST_PENDING);

  private final WorkContract<String, String> contract;
  private final Terms terms;
  private final Shop shop;
  private final Optional<Runnable> pause;

  private Charge(Deployment deployment, Shop shop, Optional<Runnable> pause) {
    this.contract = deployment.contract();
    this.terms = deployment.terms;
    this.shop = shop;
    this.pause = pause;
  }

  /**
   * Returns an executor of the current release.
   *
   * @param pause blocks an attempt to simulate a stalled worker; empty for a healthy worker. {@link
   *     Order#stall} determines whether it runs before the handoff or at the end of the attempt.
   */
  static Charge of(Deployment deployment, Shop shop, Optional<Runnable> pause) {
    class WithCallback extends Charge implements WorkCompletionHandler<String, String> {
      WithCallback() {
        super(deployment, shop, pause);
      }
    }
    class WithReconciler extends Charge implements WorkReconciler<String, String> {
      WithReconciler() {
        super(deployment, shop, pause);
      }
    }
    class WithBoth extends WithCallback implements WorkReconciler<String, String> {}
    if (!deployment.hasReconciler) {
      return new WithCallback();
    }
    return deployment.hasCallback ? new WithBoth() : new WithReconciler();
  }

  @Override
  public WorkContract<String, String> contract() {
    return contract;
  }

  @Override
  public WorkExit<String> execute(WorkContext<String, String> work) {
    Order order = shop.order(work.payload());
    order.attempted = true;
    int emptyLookups = order.emptyLookups;
    boolean stallsFirst = order.stall == Stall.BEFORE_HANDOFF;
    if (stallsFirst) {
      pause.ifPresent(Runnable::run);
    }
    WorkExit<String> exit =
        work.handOff(tx -> !order.denied)
            .ifThrown(ConnectException.class, e -> WorkExit.retryBeforeEffect("unreachable"))
            .thenSubmit(key -> send(order, key));
    if (!stallsFirst) {
      pause.ifPresent(Runnable::run);
    }
    if (exit instanceof WorkExit.Succeeded<?>) {
      order.successReported = true;
    } else if (exit instanceof WorkExit.Ambiguous<?> || exit instanceof WorkExit.Pending<?>) {
      if (order.emptyLookups > emptyLookups) {
        order.reportedAfterLookup = true;
        order.acceptedAfterLookup = exit instanceof WorkExit.Pending<?>;
      }
    }
    shop.log(order.key + " reports " + exit.getClass().getSimpleName());
    return exit;
  }

  private WorkExit<String> send(Order order, UUID key) throws IOException {
    order.countHandoff();
    if (order.canceled) {
      order.sentAfterCancellation = true;
    }
    if (shop.now.plus(Oracle.CLOCK_TOLERANCE).compareTo(order.startTime) < 0) {
      order.sentEarly = true;
    }
    crashAt(Stall.CRASH_BEFORE_SEND, order);
    Response response = Objects.requireNonNullElse(order.responses.poll(), Response.OK);
    shop.log(order.key + " calls the provider as " + terms + ": " + response);
    if (response == Response.UNREACHABLE) {
      throw new ConnectException();
    } else if (response == Response.LOST_REQUEST) {
      throw new SocketTimeoutException();
    }
    Operation operation =
        order
            .account
            .repeatedBy(key, terms, shop.now)
            .orElseGet(() -> create(order, key, response));
    shop.log(order.key + " has " + operation);
    WorkExit<String> answer = answer(order, operation);
    if (order.hasEarlyWebhooks && order.random.nextBoolean()) {
      shop.webhooks.settle(order, operation, order.random);
      shop.webhooks.deliver(order, operation, order.random);
    }
    crashAt(Stall.CRASH_AFTER_SEND, order);
    if (LOST_RESPONSES.contains(response) || operation.answersWithError) {
      throw new SocketTimeoutException();
    }
    return answer;
  }

  private Operation create(Order order, UUID key, Response response) {
    Status status =
        switch (response) {
          case DECLINED, LOST_DECLINE -> Status.DECLINED;
          case PENDING, LOST_PENDING -> Status.PROCESSING;
          default -> Status.PAID;
        };
    Operation operation = order.account.create(key, terms, shop.now, status);
    operation.answersWithError = response == Response.STORED_ERROR;
    operation.isUnrecorded = shop.isReplicationStopped;
    return operation;
  }

  private static WorkExit<String> answer(Order order, Operation operation) {
    String reference = operation.reference;
    return switch (operation.status) {
      case PROCESSING -> WorkExit.pending(reference, Duration.ofDays(2));
      case PAID ->
          order.namesOperations
              ? WorkExit.succeeded(reference, reference)
              : WorkExit.succeeded(reference);
      case DECLINED ->
          order.namesOperations
              ? WorkExit.rejected("declined", reference)
              : WorkExit.rejected("declined");
    };
  }

  /**
   * Simulates a crash by throwing, if {@code pause} is present and the order specifies a crash at
   * this point.
   */
  private void crashAt(Stall point, Order order) {
    if (pause.isPresent() && order.stall == point) {
      shop.log(order.key + " " + point);
      throw new IllegalStateException("crashed");
    }
  }

  public Evidence<String> reconcile(Work<String, String> work, CancellationToken cancellation) {
    Evidence<String> evidence =
        shop.order(work.payload()).lookUp(work.providerKey(), work.reference());
    boolean isAbsent =
        !evidence.isApplied() && !evidence.isUnknown() && evidence.rejectionCode().isEmpty();
    if (isAbsent && shop.order(work.payload()).hasSearchOnly) {
      shop.count("lookups that answered \"not found\"", 1);
      evidence = Evidence.notFound();
    }
    shop.log(work.key() + " is reconciled by " + work.reference().orElse("key") + ": " + evidence);
    return evidence;
  }

  public void onCompletion(DSLContext tx, Work<String, String> work) {
    Order order = shop.order(work.payload());
    shop.log(work.key() + " gets a callback: " + work.state() + " " + work.effect());
    tx.execute(
        "INSERT INTO callback (order_id, effect, was_live, was_paid) VALUES (?, ?, ?, ?)",
        order.id,
        work.effect().name(),
        order.isLive(),
        order.isPaid());
  }
}

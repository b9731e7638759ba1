package dev.handofffence.test.soak;

import dev.handofffence.CancellationToken;
import dev.handofffence.Evidence;
import dev.handofffence.ProviderSafety;
import dev.handofffence.Work;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkReconciler;
import dev.handofffence.test.soak.Order.Response;
import dev.handofffence.test.soak.Order.Stall;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * The executor and reconciler of the soak test. It uses the library correctly, and simulates the
 * provider failures and worker crashes that each {@link Order} specifies.
 *
 * @param pause a callback that blocks an attempt to simulate a stalled worker, or empty for a
 *     healthy worker. {@link Order#stall} determines whether the callback runs before the handoff
 *     or at the end of the attempt.
 */
record Charge(WorkContract<String, String> contract, Shop shop, Optional<Runnable> pause)
    implements WorkExecutor<String, String>, WorkReconciler<String, String> {

  /**
   * The lease duration. It is so long that a lease expires only when the test advances the
   * simulated time.
   */
  static final Duration LEASE = Duration.ofMinutes(30);

  static WorkContract<String, String> contract(ProviderSafety safety) {
    return WorkContract.of(
            safety.name().toLowerCase(Locale.ROOT), String.class, String.class, safety)
        .leaseDuration(LEASE);
  }

  @Override
  public WorkExit<String> execute(WorkContext<String, String> work) {
    Order order = shop.order(work.key());
    order.attempted = true;
    if (order.stall == Stall.BEFORE_HANDOFF) {
      pause.ifPresent(Runnable::run);
    }
    WorkExit<String> exit =
        work.handOff(tx -> !order.denied)
            .ifThrown(ConnectException.class, e -> WorkExit.retryBeforeEffect("unreachable"))
            .ifThrown(Declined.class, e -> WorkExit.rejected("declined"))
            .thenSubmit(key -> send(order, key, work.payload()));
    if (order.stall != Stall.BEFORE_HANDOFF) {
      pause.ifPresent(Runnable::run);
    }
    if (exit instanceof WorkExit.Succeeded<?> && shop.isCurrentJob(order, work.id())) {
      order.successReported = true;
    }
    return exit;
  }

  private WorkExit<String> send(Order order, UUID key, String parameters) {
    order.handedOff = true;
    crashAt(Stall.CRASH_BEFORE_SEND, order);
    Response response = Objects.requireNonNullElse(order.responses.poll(), Response.OK);
    switch (response) {
      case UNREACHABLE -> order.provider.failBefore(new ConnectException());
      case LOST_REQUEST -> order.provider.failBefore(new SocketTimeoutException());
      case LOST_RESPONSE -> order.provider.dropResponse();
      case STORED_ERROR -> order.provider.failAfter(new IOException("HTTP 500"));
      case DECLINED -> order.provider.reject(new Declined());
      case OK, PENDING -> {}
    }
    shop.log(
        order.key
            + " calls the provider: "
            + response
            + (pause.isPresent() ? " " + order.stall : ""));
    if (order.charges() == 0) {
      order.chargedAt = shop.now;
    }
    String receipt = order.provider.callWith(key, parameters);
    crashAt(Stall.CRASH_AFTER_SEND, order);
    return response == Response.PENDING
        ? WorkExit.pending(receipt, Duration.ofDays(2))
        : WorkExit.succeeded(receipt);
  }

  /**
   * Simulates a crash by throwing, if {@code pause} is present and the order specifies a crash at
   * this point.
   */
  private void crashAt(Stall point, Order order) {
    if (pause.isPresent() && order.stall == point) {
      throw new IllegalStateException("crashed");
    }
  }

  @Override
  public Evidence<String> reconcile(Work<String, String> work, CancellationToken cancellation) {
    return shop.order(work.key()).lookUp(work.providerKey());
  }

  WorkExecutor<String, String> withoutReconciler() {
    return new WorkExecutor<>() {
      @Override
      public WorkContract<String, String> contract() {
        return contract;
      }

      @Override
      public WorkExit<String> execute(WorkContext<String, String> work) {
        return Charge.this.execute(work);
      }
    };
  }

  private static final class Declined extends Exception {
    private static final long serialVersionUID = 1L;
  }
}

package dev.handofffence.testing;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * A request that reaches the server after its client has given up on the connection. TCP does this
 * after an outage: the client's timeout closes the socket, but the kernel still sends what was
 * written to it.
 *
 * <p>A {@link WireProxy} holds the whole request and resets the client's side of the connection,
 * which spares the test the client's timeout. The server's side stays open. Thread-safe.
 */
public final class LateRequest {

  private static final long TIMEOUT_MINUTES = 5;

  private final Predicate<String> statement;
  private final CompletableFuture<Void> held = new CompletableFuture<>();
  private final CompletableFuture<Boolean> mayArrive = new CompletableFuture<>();
  private final CompletableFuture<Boolean> succeeded = new CompletableFuture<>();

  LateRequest(Predicate<String> statement) {
    this.statement = statement;
  }

  /** {@return whether a client has sent the request, and has lost its connection} */
  public boolean isHeld() {
    return held.isDone();
  }

  /** Waits until a client has sent the request, and has lost its connection. */
  public void awaitHeld() {
    await(held);
  }

  /**
   * Lets the request reach the server, and waits until the server has executed it.
   *
   * @throws IllegalStateException if the server has answered with an error, or has disconnected
   */
  public void deliver() {
    awaitHeld();
    mayArrive.complete(true);
    if (!await(succeeded)) {
      throw new IllegalStateException("The server has not executed the late request");
    }
  }

  boolean matches(String sql) {
    return statement.test(sql);
  }

  /** Waits for the test's decision, and returns whether the request may reach the server. */
  boolean awaitDecision() {
    held.complete(null);
    return mayArrive.join();
  }

  /** Notes the server's answer. Only the first call counts. */
  void end(boolean hasSucceeded) {
    mayArrive.complete(false);
    succeeded.complete(hasSucceeded);
  }

  void awaitEnd() {
    succeeded.join();
  }

  private static <T> T await(CompletableFuture<T> future) {
    return future.copy().orTimeout(TIMEOUT_MINUTES, TimeUnit.MINUTES).join();
  }
}

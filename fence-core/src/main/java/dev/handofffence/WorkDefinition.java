package dev.handofffence;

import static dev.handofffence.internal.validation.Arguments.invalid;
import static java.util.Objects.requireNonNull;

import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.internal.validation.TimeoutMappings;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jooq.DSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Defines how the jobs of one contract run: the authorization, the provider call, the meaning of
 * its exceptions, the reconciler and the completion callback. Register it with a worker, or declare
 * it as a Spring bean. Immutable; its functions are called concurrently.
 *
 * <pre>{@code
 * WorkDefinition.of(CHARGE)
 *     .authorize((tx, work) -> orders.mayCharge(tx, work.key()))
 *     .send(work -> bank.charge(work.providerKey(), work.payload()))
 *     .withReference(chargeId -> chargeId)
 *     .ifThrown(CardDeclined.class, e -> WorkExit.rejected("card_declined"))
 *     .onCompletion((tx, work) -> orders.record(tx, work.key(), work.effect()));
 * }</pre>
 *
 * <p>Every attempt runs a {@link Handoff} before the call (protocol section 6). A definition
 * without an authorization step or a call does not compile. A worker refuses to register a {@link
 * ProviderSafety#RECONCILE_BEFORE_RETRY} definition that has no reconciler (DUR100).
 *
 * <p>Code that enqueues jobs needs only the {@link WorkContract}. To pass data from the handoff to
 * the call, or to manage the transaction yourself, implement {@link WorkExecutor} instead.
 *
 * @param <P> the payload type
 * @param <R> the result type
 */
public final class WorkDefinition<P, R> implements WorkExecutor<P, R> {

  private final WorkContract<P, R> contract;
  private final Function<WorkContext<P, R>, Handoff<Void, R>> handoff;
  private final ProviderAdapter<P, R> adapter;
  private final @Nullable WorkReconciler<P, R> reconciler;
  private final @Nullable WorkCompletionHandler<P, R> callback;
  private final @Nullable WorkBatchCompletionHandler<P, R> batchCallback;

  private WorkDefinition(
      WorkContract<P, R> contract,
      Function<WorkContext<P, R>, Handoff<Void, R>> handoff,
      ProviderAdapter<P, R> adapter,
      @Nullable WorkReconciler<P, R> reconciler,
      @Nullable WorkCompletionHandler<P, R> callback,
      @Nullable WorkBatchCompletionHandler<P, R> batchCallback) {
    this.contract = contract;
    this.handoff = handoff;
    this.adapter = adapter;
    this.reconciler = reconciler;
    this.callback = callback;
    this.batchCallback = batchCallback;
  }

  /**
   * Starts a definition.
   *
   * @param <P> the payload type
   * @param <R> the result type
   * @param contract the job type's name, classes and policies
   * @return the step that sets the authorization
   */
  public static <P, R> AuthorizationStep<P, R> of(WorkContract<P, R> contract) {
    return new AuthorizationStep<>(requireNonNull(contract, "contract"));
  }

  /**
   * Sets the exit to use if the authorization returns false. Default: {@code
   * failedWithoutEffect("denied")}.
   *
   * @param exit the exit for a denied handoff
   * @return a copy with this setting
   */
  public WorkDefinition<P, R> ifDenied(WorkExit.NoEffect<R> exit) {
    requireNonNull(exit, "exit");
    return with(next -> next.ifDenied(exit));
  }

  /**
   * Maps an exception from the provider call to an exit. By default, every exception is an
   * ambiguous outcome. The rules of {@link Handoff#ifThrown} apply. If the adapter also maps an
   * exception, this mapping is used only if its type is more specific than the adapter's.
   *
   * <p>If the type covers a timeout of the JDK, such as {@code SocketTimeoutException}, or is one
   * of the JDK's wrappers, such as {@code ExecutionException}, this method calls the function once
   * with an example of a timeout.
   *
   * @param <X> the exception type
   * @param type the exception class to match, including subclasses
   * @param exit maps the exception to an exit
   * @return a copy with this mapping
   * @throws FenceException DUR100 if the type is too general, as for {@link Handoff#ifThrown}, or
   *     if the function maps the example to an exit without effect
   */
  public <X extends Exception> WorkDefinition<P, R> ifThrown(
      Class<X> type, Function<? super X, ? extends WorkExit<R>> exit) {
    Arguments.specificException(type);
    requireNonNull(exit, "exit");
    TimeoutMappings.check(type, exit);
    return with(next -> next.ifThrown(type, exit));
  }

  /**
   * Takes the provider's ID of the operation from the result of a successful call, as {@link
   * Handoff#withReference} does.
   *
   * @param reference returns 1 to 255 characters; not called for a null result
   * @return a copy with this setting
   */
  public WorkDefinition<P, R> withReference(Function<? super R, String> reference) {
    requireNonNull(reference, "reference");
    return with(next -> next.withReference(reference));
  }

  /**
   * Sets the reconciler, which asks the provider about an ambiguous outcome. Default: the adapter's
   * reconciler, if any.
   *
   * @param reconciler replaces an earlier reconciler
   * @return a copy with this setting
   * @throws FenceException DUR100 if the contract is {@link ProviderSafety#MANUAL_RESOLUTION}
   */
  public WorkDefinition<P, R> reconcile(WorkReconciler<P, R> reconciler) {
    requireNonNull(reconciler, "reconciler");
    if (contract.providerSafety() == ProviderSafety.MANUAL_RESOLUTION) {
      throw invalid(
          "contract %s is MANUAL_RESOLUTION, so its reconciler would never run; declare RECONCILE_BEFORE_RETRY"
              .formatted(contract.name()));
    }
    return new WorkDefinition<>(contract, handoff, adapter, reconciler, callback, batchCallback);
  }

  /**
   * Sets the callback that updates your tables when a job finishes. Default: none.
   *
   * @param callback runs in a transaction, as described for {@link WorkCompletionHandler}
   * @return a copy with this setting
   * @throws FenceException DUR100 if this definition already has a completion callback
   */
  public WorkDefinition<P, R> onCompletion(WorkCompletionHandler<P, R> callback) {
    requireNonNull(callback, "callback");
    requireNoCallback();
    return new WorkDefinition<>(contract, handoff, adapter, reconciler, callback, null);
  }

  /**
   * Sets a callback that updates your tables for several finished jobs in one transaction. Use it
   * instead of {@link #onCompletion} for more throughput. Default: none.
   *
   * @param callback runs in a transaction, as described for {@link WorkBatchCompletionHandler}
   * @return a copy with this setting
   * @throws FenceException DUR100 if this definition already has a completion callback
   */
  public WorkDefinition<P, R> onCompletionBatch(WorkBatchCompletionHandler<P, R> callback) {
    requireNonNull(callback, "callback");
    requireNoCallback();
    return new WorkDefinition<>(contract, handoff, adapter, reconciler, null, callback);
  }

  private void requireNoCallback() {
    if (callback != null || batchCallback != null) {
      throw invalid(
          "contract %s has two completion callbacks; combine them into one"
              .formatted(contract.name()));
    }
  }

  @Override
  public WorkContract<P, R> contract() {
    return contract;
  }

  /** {@return the adapter that makes the provider call} */
  public ProviderAdapter<P, R> adapter() {
    return adapter;
  }

  @Override
  public WorkExit<R> execute(WorkContext<P, R> work) throws Exception {
    return adapter.execute(contract, work, new AdapterHandoff<>(handoff.apply(work)));
  }

  @Override
  public Optional<String> account(String scope) {
    return adapter.account(scope);
  }

  Optional<WorkReconciler<P, R>> reconciler() {
    return Optional.ofNullable(reconciler);
  }

  Optional<WorkCompletionHandler<P, R>> completionHandler() {
    return Optional.ofNullable(callback);
  }

  Optional<WorkBatchCompletionHandler<P, R>> batchCompletionHandler() {
    return Optional.ofNullable(batchCallback);
  }

  private WorkDefinition<P, R> with(UnaryOperator<Handoff<Void, R>> setting) {
    return new WorkDefinition<>(
        contract, handoff.andThen(setting), adapter, reconciler, callback, batchCallback);
  }

  /**
   * A definition that still needs its authorization.
   *
   * @param <P> the payload type
   * @param <R> the result type
   */
  public static final class AuthorizationStep<P, R> {

    private final WorkContract<P, R> contract;

    private AuthorizationStep(WorkContract<P, R> contract) {
      this.contract = contract;
    }

    /**
     * Sets the check that runs in the handoff transaction of every attempt.
     *
     * @param authorization decides whether the provider may still be called
     * @return the step that sets the provider call
     */
    public CallStep<P, R> authorize(Authorization<P, R> authorization) {
      return new CallStep<>(contract, requireNonNull(authorization, "authorization"));
    }

    /**
     * Declares that nothing in your tables can revoke a job. The handoff still checks that the
     * worker owns the job and that the job was not canceled.
     *
     * @return the step that sets the provider call
     */
    public CallStep<P, R> alwaysAuthorized() {
      return authorize((tx, work) -> true);
    }
  }

  /**
   * A definition that still needs its provider call. The call runs after the handoff has committed,
   * with no transaction open.
   *
   * @param <P> the payload type
   * @param <R> the result type
   */
  public static final class CallStep<P, R> {

    private final WorkContract<P, R> contract;
    private final Authorization<P, R> authorization;

    private CallStep(WorkContract<P, R> contract, Authorization<P, R> authorization) {
      this.contract = contract;
      this.authorization = authorization;
    }

    /**
     * Sets a call that has had its effect if it returns. If the client returns a decline instead of
     * throwing an exception, use {@link #submit}.
     *
     * @param call returns the job's result, or null if there is none
     * @return the definition
     */
    public WorkDefinition<P, R> send(Call<P, R, R> call) {
      requireNonNull(call, "call");
      return sendWith(new PlainCall<>((work, handoff) -> handoff.thenSend(key -> call.call(work))));
    }

    /**
     * Sets a call that maps the provider's response to an exit, such as {@link WorkExit#pending}.
     *
     * @param call returns the exit; null is an ambiguous outcome
     * @return the definition
     */
    public WorkDefinition<P, R> submit(Call<P, R, WorkExit<R>> call) {
      requireNonNull(call, "call");
      return sendWith(
          new PlainCall<>((work, handoff) -> handoff.thenSubmit(key -> call.call(work))));
    }

    /**
     * Takes the call, the mapping of its responses and the reconciler from an adapter.
     *
     * @param adapter for example from {@code fence-stripe} or {@code fence-mail}
     * @return the definition
     * @throws FenceException DUR100 if the contract does not suit the provider
     */
    public WorkDefinition<P, R> sendWith(ProviderAdapter<P, R> adapter) {
      requireNonNull(adapter, "adapter").checkContract(contract);
      return new WorkDefinition<>(
          contract,
          work -> work.handOff(tx -> authorization.allows(tx, work)),
          adapter,
          adapter.reconciler().orElse(null),
          null,
          null);
    }
  }

  /**
   * The application's part of a handoff.
   *
   * @param <P> the payload type
   * @param <R> the result type
   */
  @FunctionalInterface
  public interface Authorization<P, R> {

    /**
     * Checks that the effect is still authorized. Lock the rows that the decision depends on. Any
     * writes commit with the handoff. If this method throws, nothing is sent and the retry policy
     * applies.
     *
     * @param tx the handoff transaction; do not commit or roll it back
     * @param work the job
     * @return true to call the provider; false to deny the handoff and roll back the writes
     */
    boolean allows(DSLContext tx, Work<P, R> work);
  }

  /**
   * The provider call that causes the irreversible effect.
   *
   * @param <P> the payload type
   * @param <R> the result type
   * @param <T> the type that the call returns
   */
  @FunctionalInterface
  public interface Call<P, R, T> {

    /**
     * Calls the provider once. Send {@link Work#providerKey} as the idempotency key.
     *
     * @param work the job and its attempt context
     * @return the result or the exit
     * @throws Exception if the call fails; the outcome is ambiguous unless mapped by {@link
     *     WorkDefinition#ifThrown}
     */
    @Nullable T call(WorkContext<P, R> work) throws Exception;
  }
}

package dev.handofffence;

import static dev.handofffence.internal.validation.Arguments.invalid;
import static java.util.Objects.requireNonNull;

import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.internal.validation.TimeoutMappings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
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
 *     .send(work -> WorkExit.succeeded(bank.charge(work.providerKey(), work.payload())))
 *     .reference(chargeId -> chargeId)
 *     .ifThrown(CardDeclined.class, e -> WorkExit.rejected("card_declined"))
 *     .onCompletion((tx, work) -> orders.record(tx, work.key(), work.effect()));
 * }</pre>
 *
 * <p>Every attempt runs a {@link Handoff} before the call (protocol section 6). A definition
 * without an authorization step or a call does not compile. A worker refuses to register a {@link
 * ProviderSafety#RECONCILE_BEFORE_RETRY} definition that has a call but no reconciler (DUR100).
 *
 * <p>Code that enqueues jobs needs only the {@link WorkContract}. To pass data from the handoff to
 * the call, or to manage the transaction yourself, pass a {@link WorkExecutor} to {@link
 * AuthorizationStep#execute}.
 *
 * @param <P> the payload type
 * @param <R> the result type
 */
public final class WorkDefinition<P, R> {

  private final WorkContract<P, R> contract;
  private final Body<P, R> body;
  private final Options<P, R> options;

  /** What an attempt runs. */
  private sealed interface Body<P, R> {
    WorkExecutor<P, R> executor();
  }

  /** An executor that runs its own handoff. */
  private record Custom<P, R>(WorkExecutor<P, R> executor) implements Body<P, R> {}

  /** A handoff that the definition configures, and the call that follows it. */
  private record Managed<P, R>(
      Function<WorkContext<P, R>, Handoff<Void, R>> handoff,
      Function<Handoff<Void, R>, WorkExecutor<P, R>> call)
      implements Body<P, R> {
    @Override
    public WorkExecutor<P, R> executor() {
      return work -> call.apply(handoff.apply(work)).execute(work);
    }
  }

  /** The optional settings and their defaults. Only {@link #with} modifies them, on a new copy. */
  private static final class Options<P, R> {
    @Nullable ProviderAdapter<P, R> adapter;
    Function<String, Optional<String>> account = scope -> Optional.empty();
    @Nullable WorkReconciler<P, R> reconciler;
    LookupDelay lookupDelay = LookupDelay.unbounded();
    @Nullable WorkCompletionHandler<P, R> callback;
    @Nullable WorkBatchCompletionHandler<P, R> batchCallback;
    final List<UnaryOperator<WorkExecutor<P, R>>> decorators = new ArrayList<>();

    Options<P, R> copy() {
      Options<P, R> copy = new Options<>();
      copy.adapter = adapter;
      copy.account = account;
      copy.reconciler = reconciler;
      copy.lookupDelay = lookupDelay;
      copy.callback = callback;
      copy.batchCallback = batchCallback;
      copy.decorators.addAll(decorators);
      return copy;
    }
  }

  private WorkDefinition(WorkContract<P, R> contract, Body<P, R> body, Options<P, R> options) {
    this.contract = contract;
    this.body = body;
    this.options = options;
  }

  /**
   * Starts a definition.
   *
   * @param <P> the payload type
   * @param <R> the result type
   * @param contract the job type's name, classes and policies
   * @return the step that sets the authorization
   * @throws FenceException DUR100 if a {@link ProviderSafety#PROVIDER_KEYED} contract has no
   *     idempotency window
   */
  public static <P, R> AuthorizationStep<P, R> of(WorkContract<P, R> contract) {
    requireNonNull(contract, "contract").requireComplete();
    return new AuthorizationStep<>(contract);
  }

  /**
   * Sets the exit to use if the authorization returns false. Default: {@code
   * failedWithoutEffect("denied")}.
   *
   * @param exit the exit for a denied handoff
   * @return a copy with this setting
   * @throws FenceException DUR100 if the definition has a custom executor
   */
  public WorkDefinition<P, R> ifDenied(WorkExit.NoEffect<R> exit) {
    requireNonNull(exit, "exit");
    return withHandoff("ifDenied", next -> next.ifDenied(exit));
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
   * @throws FenceException DUR100 if the type is too general, as for {@link Handoff#ifThrown}, if
   *     the function maps the example to an exit without effect, or if the definition has a custom
   *     executor
   */
  public <X extends Exception> WorkDefinition<P, R> ifThrown(
      Class<X> type, Function<? super X, ? extends WorkExit<R>> exit) {
    Arguments.specificException(type);
    requireNonNull(exit, "exit");
    TimeoutMappings.check(type, exit);
    return withHandoff("ifThrown", next -> next.ifThrown(type, exit));
  }

  /**
   * Takes the provider's ID of the operation from the result of a successful call, as {@link
   * Handoff#reference} does.
   *
   * @param reference returns 1 to 255 characters; not called for a null result
   * @return a copy with this setting
   * @throws FenceException DUR100 if the definition has a custom executor
   */
  public WorkDefinition<P, R> reference(Function<? super R, String> reference) {
    requireNonNull(reference, "reference");
    return withHandoff("reference", next -> next.reference(reference));
  }

  /**
   * Sets the reconciler, which asks the provider about an ambiguous outcome. Default: the adapter's
   * reconciler, if any.
   *
   * @param delay how long the provider can take to show an operation to this reconciler
   * @param reconciler replaces an earlier reconciler
   * @return a copy with this setting
   * @throws FenceException DUR100 if the contract is {@link ProviderSafety#MANUAL_RESOLUTION}, or
   *     if the delay is shorter than the adapter's bound
   */
  public WorkDefinition<P, R> reconcile(LookupDelay delay, WorkReconciler<P, R> reconciler) {
    requireNonNull(delay, "delay");
    requireNonNull(reconciler, "reconciler");
    if (contract.providerSafety() == ProviderSafety.MANUAL_RESOLUTION) {
      throw invalid(
          "contract %s is MANUAL_RESOLUTION, so its reconciler would never run; declare RECONCILE_BEFORE_RETRY"
              .formatted(contract.name()));
    }
    Duration minimum = adapter().flatMap(each -> each.lookupDelay().bound()).orElse(Duration.ZERO);
    if (delay.bound().orElse(minimum).compareTo(minimum) < 0) {
      throw invalid(
          "the lookup delay of contract %s must be at least %s, which its adapter declares"
              .formatted(contract.name(), Arguments.format(minimum)));
    }
    return with(
        copy -> {
          copy.reconciler = reconciler;
          copy.lookupDelay = delay;
        });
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
    return with(copy -> copy.callback = callback);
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
    return with(copy -> copy.batchCallback = callback);
  }

  private void requireNoCallback() {
    if (hasCallback()) {
      throw invalid(
          "contract %s has two completion callbacks; combine them into one"
              .formatted(contract.name()));
    }
  }

  private boolean hasCallback() {
    return options.callback != null || options.batchCallback != null;
  }

  /**
   * Sets the account at the provider that the jobs of a scope use. It is part of each request's
   * {@linkplain WorkContract#destination(String) destination}, so it must change exactly when the
   * provider would no longer know the earlier requests. Never derive it from an API key, which can
   * be rotated. Default: none.
   *
   * <p>The worker calls the function before it claims jobs, so it must not block. If it throws, the
   * scope's jobs do not run, and get the code {@code account_unknown}.
   *
   * @param account maps a scope to the account's ID, 1 to 200 characters from {@code A-Z a-z 0-9 .
   *     _ : -}, or to empty if the scope has none
   * @return a copy with this setting
   * @throws FenceException DUR100 if the definition has an adapter, which names the account itself
   */
  public WorkDefinition<P, R> account(Function<String, Optional<String>> account) {
    requireNonNull(account, "account");
    if (options.adapter != null) {
      throw invalid(
          "contract %s takes its account from its adapter; remove account(..)"
              .formatted(contract.name()));
    }
    return with(copy -> copy.account = account);
  }

  /**
   * Runs code around every attempt, for example to time it. All other settings still apply, whether
   * they come before or after this one. A later decorator runs outside an earlier one.
   *
   * <pre>{@code
   * definition.wrap(next -> work -> timer.recordCallable(() -> next.execute(work)));
   * }</pre>
   *
   * @param decorator called when the definition is registered; its executor must return the exit of
   *     the given one
   * @return a copy with this decorator
   */
  public WorkDefinition<P, R> wrap(UnaryOperator<WorkExecutor<P, R>> decorator) {
    requireNonNull(decorator, "decorator");
    return with(copy -> copy.decorators.add(decorator));
  }

  /** {@return the contract whose jobs this definition runs} */
  public WorkContract<P, R> contract() {
    return contract;
  }

  /** {@return the adapter that makes the provider call, if any} */
  public Optional<ProviderAdapter<P, R>> adapter() {
    return Optional.ofNullable(options.adapter);
  }

  /**
   * Checks that the definition is complete, and builds the code that a worker runs for each
   * attempt. That code includes no reconciler, callback or account, so use {@link #wrap} to
   * decorate a definition.
   *
   * @return the executor inside its decorators
   * @throws FenceException DUR100 if a required reconciler is missing, or if an executor implements
   *     a reconciler or completion callback and the definition declares none
   */
  public WorkExecutor<P, R> executor() {
    if (body instanceof Managed<P, R>
        && options.reconciler == null
        && contract.providerSafety() == ProviderSafety.RECONCILE_BEFORE_RETRY) {
      throw invalid(
          "contract %s is RECONCILE_BEFORE_RETRY, but its definition has no reconciler; add reconcile(..) or declare MANUAL_RESOLUTION"
              .formatted(contract.name()));
    }
    WorkExecutor<P, R> executor = requireDeclared(body.executor());
    for (UnaryOperator<WorkExecutor<P, R>> decorator : options.decorators) {
      executor = requireDeclared(requireNonNull(decorator.apply(executor), "decorated executor"));
    }
    return executor;
  }

  /** An executor's other interfaces declare nothing, although its author may expect them to. */
  private WorkExecutor<P, R> requireDeclared(WorkExecutor<P, R> executor) {
    String missing;
    if (executor instanceof WorkCompletionHandler<?, ?> && !hasCallback()) {
      missing = "onCompletion";
    } else if (executor instanceof WorkBatchCompletionHandler<?, ?> && !hasCallback()) {
      missing = "onCompletionBatch";
    } else if (executor instanceof WorkReconciler<?, ?>
        && options.reconciler == null
        && contract.providerSafety() != ProviderSafety.MANUAL_RESOLUTION) {
      missing = "reconcile";
    } else {
      return executor;
    }
    throw invalid(
        "%s.%s would never run; add %s(..) to the definition of contract %s"
            .formatted(executor.getClass().getName(), missing, missing, contract.name()));
  }

  /**
   * {@return the {@linkplain #account account} that the jobs of a scope use, if any}
   *
   * @param scope the scope of the job
   */
  public Optional<String> accountOf(String scope) {
    return options.account.apply(scope);
  }

  /** {@return the reconciler, if any} */
  public Optional<WorkReconciler<P, R>> reconciler() {
    return Optional.ofNullable(options.reconciler);
  }

  /** {@return the delay that was declared with the reconciler; unbounded if none was declared} */
  public LookupDelay lookupDelay() {
    return options.lookupDelay;
  }

  /** {@return the callback that was passed to {@link #onCompletion}, if any} */
  public Optional<WorkCompletionHandler<P, R>> completionHandler() {
    return Optional.ofNullable(options.callback);
  }

  /** {@return the callback that was passed to {@link #onCompletionBatch}, if any} */
  public Optional<WorkBatchCompletionHandler<P, R>> batchCompletionHandler() {
    return Optional.ofNullable(options.batchCallback);
  }

  private WorkDefinition<P, R> with(Consumer<Options<P, R>> change) {
    Options<P, R> changed = options.copy();
    change.accept(changed);
    return new WorkDefinition<>(contract, body, changed);
  }

  private WorkDefinition<P, R> withHandoff(String name, UnaryOperator<Handoff<Void, R>> setting) {
    if (!(body instanceof Managed<P, R> managed)) {
      throw invalid(
          "the executor of contract %s runs its own handoff; call %s(..) on work.handOff(..) instead of on the definition"
              .formatted(contract.name(), name));
    }
    return new WorkDefinition<>(
        contract, new Managed<>(managed.handoff().andThen(setting), managed.call()), options);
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

    /**
     * Sets a custom executor, which runs the handoff and calls the provider itself. Declare the
     * reconciler, the completion callback and the account on the returned definition.
     *
     * @param executor runs each attempt
     * @return the definition
     */
    public WorkDefinition<P, R> execute(WorkExecutor<P, R> executor) {
      return new WorkDefinition<>(
          contract, new Custom<>(requireNonNull(executor, "executor")), new Options<>());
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
     * Sets a call that maps the provider's response to an exit, such as {@link WorkExit#succeeded}
     * or {@link WorkExit#rejected}.
     *
     * @param call returns the exit; null is an ambiguous outcome
     * @return the definition
     */
    public WorkDefinition<P, R> send(Call<P, R> call) {
      requireNonNull(call, "call");
      return define(handoff -> work -> handoff.thenSend(key -> call.call(work)));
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
      return define(
              handoff -> work -> adapter.execute(contract, work, new AdapterHandoff<>(handoff)))
          .with(
              copy -> {
                copy.adapter = adapter;
                copy.account = adapter::account;
                copy.reconciler = adapter.reconciler().orElse(null);
                copy.lookupDelay = requireNonNull(adapter.lookupDelay(), "lookupDelay");
              });
    }

    private WorkDefinition<P, R> define(Function<Handoff<Void, R>, WorkExecutor<P, R>> call) {
      Body<P, R> body =
          new Managed<>(work -> work.handOff(tx -> authorization.allows(tx, work)), call);
      return new WorkDefinition<>(contract, body, new Options<>());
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
   */
  @FunctionalInterface
  public interface Call<P, R> {

    /**
     * Calls the provider once. Send {@link Work#providerKey} as the idempotency key.
     *
     * @param work the job and its attempt context
     * @return the exit that the provider's response proves; null is an ambiguous outcome
     * @throws Exception if the call fails; the outcome is ambiguous unless mapped by {@link
     *     WorkDefinition#ifThrown}
     */
    @Nullable WorkExit<R> call(WorkContext<P, R> work) throws Exception;
  }
}

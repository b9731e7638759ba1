package dev.handofffence.operator;

import dev.handofffence.FenceException;
import dev.handofffence.WorkState;
import dev.handofffence.internal.store.Identifiers;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Selects jobs for a query or command. All conditions must match. Immutable.
 *
 * <pre>{@code
 * WorkFilter outage = WorkFilter.byState(WorkState.FAILED).withCode("provider_503");
 * }</pre>
 */
public final class WorkFilter {

  private final @Nullable String key;
  private final @Nullable WorkState state;
  private final @Nullable UUID workId;
  private final @Nullable Long revision;
  private final @Nullable String scope;
  private final @Nullable String contract;
  private final @Nullable String code;
  private final @Nullable Instant since;

  private WorkFilter(
      @Nullable String key,
      @Nullable WorkState state,
      @Nullable UUID workId,
      @Nullable Long revision,
      @Nullable String scope,
      @Nullable String contract,
      @Nullable String code,
      @Nullable Instant since) {
    this.key = key;
    this.state = state;
    this.workId = workId;
    this.revision = revision;
    this.scope = scope;
    this.contract = contract;
    this.code = code;
    this.since = since;
  }

  /** {@return a filter that matches every job in every scope} */
  public static WorkFilter all() {
    return new WorkFilter(null, null, null, null, null, null, null, null);
  }

  /**
   * Matches an idempotency key. Jobs of different scopes or contracts may share a key.
   *
   * @param key the idempotency key
   * @return a filter with only this condition
   * @throws FenceException DUR100 if the key is not a valid identifier
   */
  public static WorkFilter byKey(String key) {
    return all().withKey(key);
  }

  /**
   * Matches jobs in a state.
   *
   * @param state the state
   * @return a filter with only this condition
   */
  public static WorkFilter byState(WorkState state) {
    return all().withState(state);
  }

  /**
   * Matches a single job.
   *
   * @param workId the job ID or the provider key
   * @return a filter with only this condition
   */
  public static WorkFilter byId(UUID workId) {
    return all().withId(workId);
  }

  /**
   * Matches an idempotency key. Jobs of different scopes or contracts may share a key.
   *
   * @param key the idempotency key
   * @return a copy with this condition
   * @throws FenceException DUR100 if the key is not a valid identifier
   */
  public WorkFilter withKey(String key) {
    Identifiers.check("key", key);
    return new WorkFilter(key, state, workId, revision, scope, contract, code, since);
  }

  /**
   * Matches jobs in a state.
   *
   * @param state the state
   * @return a copy with this condition
   */
  public WorkFilter withState(WorkState state) {
    Objects.requireNonNull(state, "state");
    return new WorkFilter(key, state, workId, revision, scope, contract, code, since);
  }

  /**
   * Matches a single job.
   *
   * @param workId the job ID or the provider key
   * @return a copy with this condition
   */
  public WorkFilter withId(UUID workId) {
    Objects.requireNonNull(workId, "workId");
    return new WorkFilter(key, state, workId, revision, scope, contract, code, since);
  }

  /**
   * Enables optimistic locking: commands refuse jobs with another revision (DUR112). Queries ignore
   * this condition.
   *
   * @param revision the expected revision
   * @return a copy with this condition
   */
  public WorkFilter withRevision(long revision) {
    return new WorkFilter(key, state, workId, revision, scope, contract, code, since);
  }

  /**
   * Matches the jobs of one scope.
   *
   * @param scope the scope
   * @return a copy with this condition
   * @throws FenceException DUR100 if the scope is not a valid identifier
   */
  public WorkFilter withScope(String scope) {
    Identifiers.check("scope", scope);
    return new WorkFilter(key, state, workId, revision, scope, contract, code, since);
  }

  /**
   * Matches all versions of a contract.
   *
   * @param contract the contract name
   * @return a copy with this condition
   */
  public WorkFilter withContract(String contract) {
    Objects.requireNonNull(contract, "contract");
    return new WorkFilter(key, state, workId, revision, scope, contract, code, since);
  }

  /**
   * Matches an outcome code, such as {@code provider_503}, or a suspend reason, such as {@code
   * ambiguous_outcome}.
   *
   * @param code the code or suspend reason
   * @return a copy with this condition
   */
  public WorkFilter withCode(String code) {
    Objects.requireNonNull(code, "code");
    return new WorkFilter(key, state, workId, revision, scope, contract, code, since);
  }

  /**
   * Matches jobs that last changed at or after an instant, by the database clock.
   *
   * @param since the lower bound of the last change
   * @return a copy with this condition
   */
  public WorkFilter changedSince(Instant since) {
    Objects.requireNonNull(since, "since");
    return new WorkFilter(key, state, workId, revision, scope, contract, code, since);
  }

  /** {@return the idempotency key, if set} */
  public Optional<String> key() {
    return Optional.ofNullable(key);
  }

  /** {@return the state, if set} */
  public Optional<WorkState> state() {
    return Optional.ofNullable(state);
  }

  /** {@return the job ID, if set} */
  public Optional<UUID> workId() {
    return Optional.ofNullable(workId);
  }

  /** {@return the expected revision, if set} */
  public Optional<Long> revision() {
    return Optional.ofNullable(revision);
  }

  /** {@return the scope, if set} */
  public Optional<String> scope() {
    return Optional.ofNullable(scope);
  }

  /** {@return the contract name, if set} */
  public Optional<String> contract() {
    return Optional.ofNullable(contract);
  }

  /** {@return the code or suspend reason, if set} */
  public Optional<String> code() {
    return Optional.ofNullable(code);
  }

  /** {@return the lower bound of the last change, if set} */
  public Optional<Instant> since() {
    return Optional.ofNullable(since);
  }

  /** Omits conditions that may identify a customer. */
  @Override
  public String toString() {
    return "WorkFilter[" + (state == null ? "any state" : state) + "]";
  }
}

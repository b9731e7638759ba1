package dev.handofffence.operator;

import dev.handofffence.FenceException;
import dev.handofffence.WorkState;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.validation.Arguments;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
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
  private final boolean includesScheduled;
  private final @Nullable List<WorkRevision> jobs;

  private WorkFilter(
      @Nullable String key,
      @Nullable WorkState state,
      @Nullable UUID workId,
      @Nullable Long revision,
      @Nullable String scope,
      @Nullable String contract,
      @Nullable String code,
      @Nullable Instant since,
      boolean includesScheduled,
      @Nullable List<WorkRevision> jobs) {
    if (jobs != null
        && Stream.of(key, state, workId, revision, scope, contract, code, since)
            .anyMatch(Objects::nonNull)) {
      throw Arguments.invalid("WorkFilter.exactly() cannot be combined with other conditions");
    }
    this.key = key;
    this.state = state;
    this.workId = workId;
    this.revision = revision;
    this.scope = scope;
    this.contract = contract;
    this.code = code;
    this.since = since;
    this.includesScheduled = includesScheduled;
    this.jobs = jobs;
  }

  /** {@return a filter that matches every job in every scope} */
  public static WorkFilter all() {
    return new WorkFilter(null, null, null, null, null, null, null, null, false, null);
  }

  /**
   * Selects exactly the given jobs for a command. A job whose revision has changed is refused
   * (DUR112). Adding a condition to this filter, or using it in a query, throws DUR100.
   *
   * @param jobs the approved jobs, usually from {@link Preview#jobs()}
   * @return the filter
   */
  public static WorkFilter exactly(List<WorkRevision> jobs) {
    return new WorkFilter(null, null, null, null, null, null, null, null, false, List.copyOf(jobs));
  }

  /**
   * Matches an idempotency key. Jobs of different scopes or contracts may share a key.
   *
   * @param key the idempotency key
   * @return a filter with only this condition
   * @throws FenceException DUR100 unless the key has 1 to 200 printable characters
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
   * @throws FenceException DUR100 unless the key has 1 to 200 printable characters
   */
  public WorkFilter withKey(String key) {
    Identifiers.key(key);
    return new WorkFilter(
        key, state, workId, revision, scope, contract, code, since, includesScheduled, jobs);
  }

  /**
   * Matches jobs in a state.
   *
   * @param state the state
   * @return a copy with this condition
   */
  public WorkFilter withState(WorkState state) {
    Objects.requireNonNull(state, "state");
    return new WorkFilter(
        key, state, workId, revision, scope, contract, code, since, includesScheduled, jobs);
  }

  /**
   * Matches a single job.
   *
   * @param workId the job ID or the provider key
   * @return a copy with this condition
   */
  public WorkFilter withId(UUID workId) {
    Objects.requireNonNull(workId, "workId");
    return new WorkFilter(
        key, state, workId, revision, scope, contract, code, since, includesScheduled, jobs);
  }

  /**
   * Enables optimistic locking: commands refuse jobs with another revision (DUR112). Queries ignore
   * this condition.
   *
   * @param revision the expected revision
   * @return a copy with this condition
   */
  public WorkFilter withRevision(long revision) {
    return new WorkFilter(
        key, state, workId, revision, scope, contract, code, since, includesScheduled, jobs);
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
    return new WorkFilter(
        key, state, workId, revision, scope, contract, code, since, includesScheduled, jobs);
  }

  /**
   * Matches all versions of a contract.
   *
   * @param contract the contract name
   * @return a copy with this condition
   * @throws FenceException DUR100 unless the contract has 1 to 200 characters
   */
  public WorkFilter withContract(String contract) {
    Arguments.length("contract", contract, 1, 200);
    return new WorkFilter(
        key, state, workId, revision, scope, contract, code, since, includesScheduled, jobs);
  }

  /**
   * Matches an outcome code, such as {@code provider_503}, or a suspend reason, such as {@code
   * ambiguous_outcome}.
   *
   * @param code the code or suspend reason
   * @return a copy with this condition
   * @throws FenceException DUR100 unless the code has 1 to 200 characters
   */
  public WorkFilter withCode(String code) {
    Arguments.length("code", code, 1, 200);
    return new WorkFilter(
        key, state, workId, revision, scope, contract, code, since, includesScheduled, jobs);
  }

  /**
   * Matches jobs that last changed at or after an instant, by the database clock.
   *
   * @param time the lower bound of the last change
   * @return a copy with this condition
   * @throws FenceException DUR100 if the time is after the year 9999
   */
  public WorkFilter changedSince(Instant time) {
    Instant since = Arguments.startTime("time", time);
    return new WorkFilter(
        key, state, workId, revision, scope, contract, code, since, includesScheduled, jobs);
  }

  /**
   * Lets a bulk retry or reschedule move ready jobs whose {@linkplain WorkView#notBefore() start
   * time} is in the future. By default they are skipped (DUR131).
   *
   * @return a copy with this setting
   */
  public WorkFilter includingScheduled() {
    return new WorkFilter(key, state, workId, revision, scope, contract, code, since, true, jobs);
  }

  /** {@return whether a bulk retry or reschedule may move scheduled jobs} */
  public boolean includesScheduled() {
    return includesScheduled;
  }

  /** {@return the jobs passed to {@link #exactly}, if any} */
  public Optional<List<WorkRevision>> jobs() {
    return Optional.ofNullable(jobs);
  }

  /** {@return whether the filter identifies its jobs by key, ID or {@link #exactly}} */
  public boolean namesJobs() {
    return key != null || workId != null || jobs != null;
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

package dev.handofffence.operator;

import dev.handofffence.Effect;
import dev.handofffence.FenceException;
import dev.handofffence.WorkState;
import dev.handofffence.internal.store.Identifiers;
import dev.handofffence.internal.validation.Arguments;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects jobs for a query or command. All conditions must match. Immutable.
 *
 * <pre>{@code
 * WorkFilter outage = WorkFilter.byState(WorkState.FAILED).code("provider_503");
 * }</pre>
 */
public final class WorkFilter {

  private final Criteria criteria;

  private WorkFilter(Criteria criteria) {
    this.criteria = criteria;
  }

  /** {@return a filter that matches every job in every scope} */
  public static WorkFilter all() {
    return new WorkFilter(new Criteria());
  }

  /**
   * Selects exactly the given jobs for a command. A job whose revision has changed is refused
   * (DUR112). Adding a condition to this filter, or using it in a query, throws DUR100. Options
   * such as {@link #includingCanceled} are allowed, and are not taken over from the preview.
   *
   * @param jobs the jobs and their expected revisions, usually from {@link Preview#jobs()}
   * @return the filter
   */
  public static WorkFilter exactly(List<WorkRevision> jobs) {
    return all().with(copy -> copy.jobs = List.copyOf(jobs));
  }

  /**
   * Matches the application's key for a job, such as {@code order-17}. Jobs of different scopes or
   * contracts may share a key.
   *
   * @param key the job's key
   * @return a filter with only this condition
   * @throws FenceException DUR100 unless the key has 1 to 200 printable characters
   */
  public static WorkFilter byKey(String key) {
    return all().key(key);
  }

  /**
   * Matches jobs in a state.
   *
   * @param state the state
   * @return a filter with only this condition
   */
  public static WorkFilter byState(WorkState state) {
    return all().state(state);
  }

  /**
   * Matches a single job.
   *
   * @param workId the job ID or the provider key
   * @return a filter with only this condition
   */
  public static WorkFilter byId(UUID workId) {
    return all().workId(workId);
  }

  /**
   * Matches the application's key for a job, such as {@code order-17}. Jobs of different scopes or
   * contracts may share a key.
   *
   * @param key the job's key
   * @return a copy with this condition
   * @throws FenceException DUR100 unless the key has 1 to 200 printable characters
   */
  public WorkFilter key(String key) {
    Identifiers.key(key);
    return with(copy -> copy.key = key);
  }

  /**
   * Matches jobs in a state.
   *
   * @param state the state
   * @return a copy with this condition
   */
  public WorkFilter state(WorkState state) {
    Objects.requireNonNull(state, "state");
    return with(
        copy -> {
          copy.state = state;
          copy.status = null;
        });
  }

  /**
   * Matches a single job.
   *
   * @param workId the job ID or the provider key
   * @return a copy with this condition
   */
  public WorkFilter workId(UUID workId) {
    Objects.requireNonNull(workId, "workId");
    return with(copy -> copy.workId = workId);
  }

  /**
   * Matches jobs with a status. Each status implies a state, so this replaces any condition set by
   * {@link #state}.
   *
   * @param status the status
   * @return a copy with this condition
   */
  public WorkFilter status(WorkStatus status) {
    return state(Objects.requireNonNull(status, "status").state())
        .with(copy -> copy.status = status);
  }

  /**
   * Matches jobs whose key starts with a prefix, which is case-sensitive and has no wildcards. If
   * more than 500 keys have the prefix, a search cannot use the key index, and is slower.
   *
   * @param prefix 1 to 200 printable characters
   * @return a copy with this condition
   * @throws FenceException DUR100 if the prefix is invalid
   */
  public WorkFilter keyPrefix(String prefix) {
    Identifiers.key(prefix);
    return with(copy -> copy.keyPrefix = prefix);
  }

  /**
   * Matches jobs with a {@linkplain dev.handofffence.WorkRequest#label label}. Call this method
   * again to require another label. Labels are application data, so offer this search only to users
   * who may read payloads.
   *
   * @param name the name of the label, such as {@code customer}
   * @param value the exact value
   * @return a copy with this condition
   * @throws FenceException DUR100 if no label can have this name or value
   */
  public WorkFilter label(String name, String value) {
    Map<String, String> labels = new LinkedHashMap<>(labels());
    labels.put(Identifiers.check("label name", name), Arguments.labelValue(value));
    return with(copy -> copy.labels = Collections.unmodifiableMap(labels));
  }

  /**
   * Like {@link #label}, for a label with any name.
   *
   * @param value the exact value
   * @return a copy with this condition
   * @throws FenceException DUR100 unless the value has 1 to 200 printable characters
   */
  public WorkFilter labelValue(String value) {
    Arguments.labelValue(value);
    return with(copy -> copy.labelValue = value);
  }

  /**
   * Matches jobs for which an attempt or a report has named an operation at the provider, whatever
   * its outcome was.
   *
   * @param reference the provider's ID of the operation, such as {@code pi_3}
   * @return a copy with this condition
   * @throws FenceException DUR100 unless the reference has 1 to 255 printable characters
   */
  public WorkFilter reference(String reference) {
    Arguments.reference(reference);
    return with(copy -> copy.reference = reference);
  }

  /**
   * Enables optimistic locking: commands refuse jobs with another revision (DUR112). Queries ignore
   * this condition.
   *
   * @param revision the expected revision
   * @return a copy with this condition
   */
  public WorkFilter revision(long revision) {
    return with(copy -> copy.revision = revision);
  }

  /**
   * Matches the jobs of one scope.
   *
   * @param scope the scope
   * @return a copy with this condition
   * @throws FenceException DUR100 if the scope is not a valid identifier
   */
  public WorkFilter scope(String scope) {
    Identifiers.check("scope", scope);
    return with(copy -> copy.scope = scope);
  }

  /**
   * Matches all versions of a contract.
   *
   * @param contract the contract name
   * @return a copy with this condition
   * @throws FenceException DUR100 unless the name has 1 to 200 characters
   */
  public WorkFilter contract(String contract) {
    Arguments.length("contract", contract, 1, 200);
    return with(copy -> copy.contract = contract);
  }

  /**
   * Matches an outcome code, such as {@code provider_503}, or a suspend reason, such as {@code
   * ambiguous_outcome}.
   *
   * @param code the code or suspend reason
   * @return a copy with this condition
   * @throws FenceException DUR100 unless the code has 1 to 200 characters
   */
  public WorkFilter code(String code) {
    Arguments.length("code", code, 1, 200);
    return with(copy -> copy.code = code);
  }

  /**
   * Matches jobs by whether their effect has happened.
   *
   * @param effect the effect
   * @return a copy with this condition
   */
  public WorkFilter effect(Effect effect) {
    Objects.requireNonNull(effect, "effect");
    return with(copy -> copy.effect = effect);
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
    return with(copy -> copy.since = since);
  }

  /**
   * Makes bulk retry and reschedule commands also apply to ready jobs whose {@linkplain
   * WorkView#notBefore() start time} is in the future. By default, such jobs are refused (DUR131).
   *
   * @return a copy with this setting
   */
  public WorkFilter includingScheduled() {
    return with(copy -> copy.includesScheduled = true);
  }

  /**
   * {@return whether bulk retry and reschedule commands also apply to jobs with a future start
   * time}
   */
  public boolean includesScheduled() {
    return criteria.includesScheduled;
  }

  /**
   * Allows a retry to withdraw the cancellation of a job, which may then have its effect. By
   * default, a canceled job is refused (DUR131, or DUR122 if it is unfinished), even if the filter
   * names it.
   *
   * @return a copy with this setting
   */
  public WorkFilter includingCanceled() {
    return with(copy -> copy.includesCanceled = true);
  }

  /** {@return whether a retry also applies to canceled jobs} */
  public boolean includesCanceled() {
    return criteria.includesCanceled;
  }

  /**
   * Allows a retry of jobs that the provider has definitively rejected. By default, such a job is
   * refused (DUR131), even if the filter names it.
   *
   * @return a copy with this setting
   */
  public WorkFilter includingRejected() {
    return with(copy -> copy.includesRejected = true);
  }

  /** {@return whether a retry also applies to rejected jobs} */
  public boolean includesRejected() {
    return criteria.includesRejected;
  }

  /** {@return the effect, if set} */
  public Optional<Effect> effect() {
    return Optional.ofNullable(criteria.effect);
  }

  /** {@return the jobs passed to {@link #exactly}, if any} */
  public Optional<List<WorkRevision>> jobs() {
    return Optional.ofNullable(criteria.jobs);
  }

  /** {@return whether the filter identifies its jobs by key, ID or {@link #exactly}} */
  public boolean namesJobs() {
    return criteria.key != null || criteria.workId != null || criteria.jobs != null;
  }

  /** {@return the job's key, if set} */
  public Optional<String> key() {
    return Optional.ofNullable(criteria.key);
  }

  /** {@return the key prefix, if set} */
  public Optional<String> keyPrefix() {
    return Optional.ofNullable(criteria.keyPrefix);
  }

  /** {@return the required labels by name, in the order in which they were added} */
  public Map<String, String> labels() {
    return criteria.labels == null ? Map.of() : criteria.labels;
  }

  /** {@return the value that a label of any name must have, if set} */
  public Optional<String> labelValue() {
    return Optional.ofNullable(criteria.labelValue);
  }

  /** {@return the provider's ID of an operation, if set} */
  public Optional<String> reference() {
    return Optional.ofNullable(criteria.reference);
  }

  /** {@return the status, if set} */
  public Optional<WorkStatus> status() {
    return Optional.ofNullable(criteria.status);
  }

  /** {@return the state, if set} */
  public Optional<WorkState> state() {
    return Optional.ofNullable(criteria.state);
  }

  /** {@return the job ID, if set} */
  public Optional<UUID> workId() {
    return Optional.ofNullable(criteria.workId);
  }

  /** {@return the expected revision, if set} */
  public Optional<Long> revision() {
    return Optional.ofNullable(criteria.revision);
  }

  /** {@return the scope, if set} */
  public Optional<String> scope() {
    return Optional.ofNullable(criteria.scope);
  }

  /** {@return the contract name, if set} */
  public Optional<String> contract() {
    return Optional.ofNullable(criteria.contract);
  }

  /** {@return the code or suspend reason, if set} */
  public Optional<String> code() {
    return Optional.ofNullable(criteria.code);
  }

  /** {@return the lower bound of the last change, if set} */
  public Optional<Instant> changedSince() {
    return Optional.ofNullable(criteria.since);
  }

  /** Omits conditions that may identify a customer. */
  @Override
  public String toString() {
    return "WorkFilter[" + state().map(WorkState::name).orElse("any state") + "]";
  }

  private WorkFilter with(Consumer<Criteria> change) {
    Criteria copy = criteria.copy();
    change.accept(copy);
    if (copy.jobs != null && copy.hasCondition()) {
      throw Arguments.invalid("WorkFilter.exactly() cannot be combined with other conditions");
    }
    return new WorkFilter(copy);
  }

  /**
   * The conditions of a filter. They never change after the filter is created, because {@link
   * #with} modifies a copy.
   */
  private static final class Criteria {
    @Nullable String key;
    @Nullable String keyPrefix;
    @Nullable WorkState state;
    @Nullable WorkStatus status;
    @Nullable UUID workId;
    @Nullable Long revision;
    @Nullable String scope;
    @Nullable String contract;
    @Nullable String code;
    @Nullable Instant since;
    @Nullable List<WorkRevision> jobs;
    @Nullable Effect effect;
    @Nullable Map<String, String> labels;
    @Nullable String labelValue;
    @Nullable String reference;
    boolean includesScheduled;
    boolean includesCanceled;
    boolean includesRejected;

    Criteria copy() {
      Criteria copy = new Criteria();
      copy.key = key;
      copy.keyPrefix = keyPrefix;
      copy.state = state;
      copy.status = status;
      copy.workId = workId;
      copy.revision = revision;
      copy.scope = scope;
      copy.contract = contract;
      copy.code = code;
      copy.since = since;
      copy.jobs = jobs;
      copy.effect = effect;
      copy.labels = labels;
      copy.labelValue = labelValue;
      copy.reference = reference;
      copy.includesScheduled = includesScheduled;
      copy.includesCanceled = includesCanceled;
      copy.includesRejected = includesRejected;
      return copy;
    }

    boolean hasCondition() {
      return Stream.of(
              key,
              keyPrefix,
              state,
              status,
              workId,
              revision,
              scope,
              contract,
              code,
              since,
              effect,
              labels,
              labelValue,
              reference)
          .anyMatch(Objects::nonNull);
    }
  }
}

package dev.handofffence;

import dev.handofffence.internal.validation.Arguments;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link Evidence}. */
final class DefaultEvidence<R> implements Evidence<R> {

  private enum Kind {
    APPLIED,
    RULED_OUT,
    NOT_FOUND,
    REJECTED,
    REVERSED,
    PENDING,
    UNKNOWN
  }

  private final Kind kind;
  private final @Nullable R result;
  private final @Nullable String code;
  private final @Nullable String reference;
  private final @Nullable Duration timeout;

  /** Empty unless a lookup has found several operations. */
  private final List<Evidence<R>> several;

  private DefaultEvidence(Kind kind, @Nullable R result, @Nullable String code) {
    this(kind, result, code, null, null, List.of());
  }

  private DefaultEvidence(
      Kind kind,
      @Nullable R result,
      @Nullable String code,
      @Nullable String reference,
      @Nullable Duration timeout,
      List<Evidence<R>> several) {
    this.several = several;
    this.reference = reference;
    this.timeout = timeout;
    this.kind = kind;
    this.result = result;
    this.code = code;
  }

  static <R> Evidence<R> applied(@Nullable R result) {
    return new DefaultEvidence<>(Kind.APPLIED, result, null);
  }

  static <R> Evidence<R> notFound() {
    return new DefaultEvidence<>(Kind.NOT_FOUND, null, null);
  }

  static <R> Evidence<R> ruledOut() {
    return new DefaultEvidence<>(Kind.RULED_OUT, null, null);
  }

  static <R> Evidence<R> rejected(String code) {
    return new DefaultEvidence<>(Kind.REJECTED, null, ExitCodes.sanitize(code));
  }

  static <R> Evidence<R> reversed(String code) {
    return new DefaultEvidence<>(Kind.REVERSED, null, ExitCodes.sanitize(code));
  }

  static <R> Evidence<R> pending(String reference, Duration timeout) {
    WorkExits.checkPending(reference, timeout);
    return new DefaultEvidence<>(Kind.PENDING, null, null, reference, timeout, List.of());
  }

  static <R> Evidence<R> unknown() {
    return new DefaultEvidence<>(Kind.UNKNOWN, null, null);
  }

  static <R> Evidence<R> allOf(List<Evidence<R>> operations) {
    for (Evidence<R> each : Objects.requireNonNull(operations, "operations")) {
      if (!Objects.requireNonNull(each, "operation").isUnknown() && each.reference().isEmpty()) {
        throw Arguments.invalid(
            "each operation must be unknown(), pending(), or applied(), rejected() or reversed() with a reference(..), but one was "
                + each
                + " without a reference");
      }
    }
    List<Evidence<R>> reports =
        operations.stream().flatMap(each -> each.operations().stream()).toList();
    var reversed =
        reports.stream().filter(Evidence::isReversed).map(each -> each.reference()).toList();
    List<Evidence<R>> all =
        reports.stream()
            .filter(each -> each.isReversed() || !reversed.contains(each.reference()))
            .toList();
    if (all.size() < 2) {
      return all.isEmpty() ? notFound() : all.get(0);
    }
    var decisive =
        (DefaultEvidence<R>)
            all.stream()
                .filter(Evidence::isApplied)
                .findFirst()
                .or(() -> all.stream().filter(Evidence::isPending).findFirst())
                .or(() -> all.stream().filter(Evidence::isUnknown).findFirst())
                .orElse(all.get(0));
    return new DefaultEvidence<>(
        decisive.kind, decisive.result, decisive.code, decisive.reference, decisive.timeout, all);
  }

  @Override
  public List<Evidence<R>> operations() {
    if (kind == Kind.NOT_FOUND || kind == Kind.RULED_OUT) {
      return List.of();
    }
    return several.isEmpty() ? List.of(this) : several;
  }

  @Override
  public Evidence<R> reference(String operation) {
    Arguments.reference(operation);
    if (kind != Kind.APPLIED && kind != Kind.REJECTED && kind != Kind.REVERSED) {
      throw Arguments.invalid(
          "only applied(), rejected() and reversed() evidence can be given a reference");
    } else if (!several.isEmpty()) {
      throw Arguments.invalid("each operation of allOf() already has its own reference");
    }
    return new DefaultEvidence<>(kind, result, code, operation, null, List.of());
  }

  @Override
  public Optional<String> reference() {
    return Optional.ofNullable(reference);
  }

  @Override
  public boolean isApplied() {
    return kind == Kind.APPLIED;
  }

  @Override
  public boolean isReversed() {
    return kind == Kind.REVERSED;
  }

  @Override
  public boolean isNotFound() {
    return kind == Kind.NOT_FOUND;
  }

  @Override
  public boolean isPending() {
    return kind == Kind.PENDING;
  }

  @Override
  public Optional<Duration> timeout() {
    return Optional.ofNullable(timeout);
  }

  @Override
  public boolean isUnknown() {
    return kind == Kind.UNKNOWN;
  }

  @Override
  public Optional<R> result() {
    return Optional.ofNullable(result);
  }

  @Override
  public Optional<String> rejectionCode() {
    return Optional.ofNullable(code);
  }

  @Override
  public String toString() {
    return "Evidence[" + (several.isEmpty() ? kind : several) + "]";
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof DefaultEvidence<?> evidence
        && kind == evidence.kind
        && Objects.deepEquals(result, evidence.result)
        && Objects.equals(code, evidence.code)
        && Objects.equals(reference, evidence.reference)
        && Objects.equals(timeout, evidence.timeout)
        && several.equals(evidence.several);
  }

  @Override
  public int hashCode() {
    return Objects.hash(kind, code, reference, several);
  }
}

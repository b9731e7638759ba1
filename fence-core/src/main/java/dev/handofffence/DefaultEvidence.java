package dev.handofffence;

import dev.handofffence.internal.validation.Arguments;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link Evidence}. */
final class DefaultEvidence<R> implements Evidence<R> {

  private enum Kind {
    APPLIED,
    NOT_APPLIED,
    NOT_FOUND,
    REJECTED,
    UNKNOWN
  }

  private final Kind kind;
  private final @Nullable R result;
  private final @Nullable String code;
  private final @Nullable String reference;

  private DefaultEvidence(Kind kind, @Nullable R result, @Nullable String code) {
    this(kind, result, code, null);
  }

  private DefaultEvidence(
      Kind kind, @Nullable R result, @Nullable String code, @Nullable String reference) {
    this.reference = reference;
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

  static <R> Evidence<R> notApplied() {
    return new DefaultEvidence<>(Kind.NOT_APPLIED, null, null);
  }

  static <R> Evidence<R> rejected(String code) {
    return new DefaultEvidence<>(Kind.REJECTED, null, ExitCodes.sanitize(code));
  }

  static <R> Evidence<R> unknown() {
    return new DefaultEvidence<>(Kind.UNKNOWN, null, null);
  }

  @Override
  public Evidence<R> reference(String operation) {
    Arguments.reference(operation);
    if (kind != Kind.APPLIED && kind != Kind.REJECTED) {
      throw Arguments.invalid("only applied() and rejected() evidence can have a reference");
    }
    return new DefaultEvidence<>(kind, result, code, operation);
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
  public boolean isNotFound() {
    return kind == Kind.NOT_FOUND;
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
    return "Evidence[" + kind + "]";
  }
}

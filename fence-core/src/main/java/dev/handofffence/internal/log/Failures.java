package dev.handofffence.internal.log;

import dev.handofffence.FenceException;
import java.sql.SQLException;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Describes exceptions for the log. Omits their messages, which may contain application data. */
public final class Failures {

  /** Guards against cyclic cause chains. */
  private static final int MAX_CAUSE_DEPTH = 20;

  /** An application can put arbitrary text in the SQLSTATE of its own exceptions. */
  private static final Pattern SQL_STATE = Pattern.compile("[0-9A-Z]{5}");

  /** "Transaction is aborted". The driver attaches the original error as the cause. */
  private static final String ABORTED = ", SQLSTATE 25P02";

  private Failures() {}

  /**
   * Returns the class name, plus the first problem code and SQLSTATE in the cause chain. Never
   * throws.
   */
  public static String describe(Throwable failure) {
    String type = unwrap(failure).getClass().getName();
    try {
      return type + codes(failure);
    } catch (Throwable e) { // an application exception can override getCause()
      return type;
    }
  }

  /** Unwraps a plain FenceException, whose class name adds nothing to its code. */
  private static Throwable unwrap(Throwable failure) {
    Throwable cause = failure.getClass() == FenceException.class ? failure.getCause() : null;
    return cause == null ? failure : cause;
  }

  private static String codes(Throwable failure) {
    return first(causes(failure).filter(FenceException.class::isInstance).map(Failures::code))
        + first(Stream.concat(states(failure).filter(s -> !s.equals(ABORTED)), states(failure)));
  }

  private static Stream<Throwable> causes(Throwable failure) {
    return Stream.iterate(failure, cause -> cause != null, Throwable::getCause)
        .limit(MAX_CAUSE_DEPTH);
  }

  private static Stream<String> states(Throwable failure) {
    return causes(failure).filter(SQLException.class::isInstance).map(Failures::state);
  }

  private static String code(Throwable failure) {
    return ", " + ((FenceException) failure).problem().code();
  }

  private static String state(Throwable failure) {
    String state = String.valueOf(((SQLException) failure).getSQLState());
    return SQL_STATE.matcher(state).matches() ? ", SQLSTATE " + state : "";
  }

  private static String first(Stream<String> texts) {
    return texts.findFirst().orElse("");
  }
}

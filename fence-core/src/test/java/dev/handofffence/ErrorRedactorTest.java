package dev.handofffence;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the ways in which an exception can show what a redactor has not seen, or has hidden. */
@SuppressWarnings({"serial", "OverrideThrowableToString"})
class ErrorRedactorTest {

  private static final String CARD = "4242424242424242";
  private static final String HOLDER = "Lovelace";

  private static final ErrorRedactor BY_PATTERN =
      error -> String.valueOf(error.getMessage()).replaceAll("[0-9]{13,19}", "[card]");
  private static final ErrorRedactor BY_TYPE =
      error -> error instanceof Declined ? "declined" : error.getMessage();

  private static final class Declined extends RuntimeException {
    Declined() {
      super("declined: card " + CARD + " of " + HOLDER);
    }
  }

  static Stream<Exception> showingMoreThanTheirMessage() {
    return Stream.of(
        new Exception("HTTP 422") {
          @Override
          public String toString() {
            return "BankError(card=" + CARD + ")";
          }
        },
        new Exception("HTTP 422") {
          @Override
          public String getLocalizedMessage() {
            return "Karte " + CARD;
          }
        },
        new Exception("HTTP 422") {
          @Override
          public void printStackTrace(PrintWriter out) {
            out.println(CARD);
          }
        });
  }

  @ParameterizedTest
  @MethodSource("showingMoreThanTheirMessage")
  void textOutsideTheMessage_isOmitted(Exception error) {
    for (Exception thrown :
        List.of(error, new Exception("failed", error), new CompletionException(error))) {
      assertThat(print(BY_PATTERN, thrown)).contains("HTTP 422").doesNotContain(CARD);
      assertThat(print(BY_TYPE, thrown)).contains("HTTP 422").doesNotContain(CARD);
    }
  }

  static Stream<Exception> quotingADecline() {
    Declined declined = new Declined();
    Exception summary = new Exception("all calls failed: " + declined);
    summary.addSuppressed(declined);
    Declined cyclic = new Declined();
    cyclic.initCause(new CompletionException(cyclic));
    return Stream.of(
        new CompletionException(declined),
        new ExecutionException(new CompletionException(declined)),
        new Exception(declined.getMessage(), declined),
        new Exception("failed; nested exception is " + declined, declined),
        new Exception("root: " + declined.getMessage(), new Exception("failed", declined)),
        summary,
        cyclic);
  }

  @ParameterizedTest
  @MethodSource("quotingADecline")
  void hiddenMessage_isAlsoHiddenWhereItIsQuoted(Exception wrapper) {
    for (ErrorRedactor redactor :
        List.<ErrorRedactor>of(
            BY_TYPE,
            error -> error instanceof Declined ? null : error.getMessage(),
            error -> error instanceof Declined ? "declined" : BY_PATTERN.redact(error))) {
      assertThat(print(redactor, wrapper))
          .contains(Declined.class.getName(), "\tat ")
          .doesNotContain(CARD, HOLDER);
    }
  }

  @Test
  void wrapper_keepsItsOwnWords() {
    Declined declined = new Declined();
    Exception wrapper = new Exception("payout 7: " + declined.getMessage(), declined);

    assertThat(BY_TYPE.redactAll(wrapper)).hasMessageEndingWith("payout 7: declined");
    assertThat(BY_PATTERN.redactAll(wrapper))
        .hasMessageContaining("payout 7: declined: card [card]");
  }

  /** An error tracker then shows its real class. */
  @Test
  void exceptionWithNothingToHide_isNotCopied() {
    Exception bug = new CompletionException(new NullPointerException("a bug"));

    assertThat(BY_PATTERN.redactAll(bug)).isSameAs(bug);
  }

  private static String print(ErrorRedactor redactor, Exception error) {
    StringWriter text = new StringWriter();
    redactor.redactAll(error).printStackTrace(new PrintWriter(text));
    return text.toString();
  }
}

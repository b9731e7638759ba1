package dev.handofffence.stripe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Effect;
import dev.handofffence.operator.ErrorSource;
import dev.handofffence.operator.WorkError;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The SDK and its parser quote what they cannot read. No exception may pass that on. */
class UnreadableResponseTest extends StripeFixture {

  private static final String UNREADABLE =
      "{'client_secret': 'hush', 'amount': {}, 'created': {}, 'has_more': {}}";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "pm_card_visa | " + UNREADABLE,
        "pm_card_visa | {'payment_method': ['hush']}",
        "pm_card_chargeDeclined | {'error': 'hush', 'error_description': 'hush'}",
        "pm_card_chargeDeclined | {'error': {'payment_intent': " + UNREADABLE + "}}"
      })
  void responseToAPayment_isNotQuoted(String method, String response, DataSource database) {
    rewrite = body -> body.contains("pi_1") ? response.replace('\'', '"') : body;
    pay(method);

    assertNotQuoted(database);
    assertThat(job(CHARGE).effect()).isEqualTo(Effect.UNKNOWN);
  }

  @Test
  void account_isNotQuoted(DataSource database) {
    rewrite = body -> UNREADABLE.replace('\'', '"');
    pay("pm_card_visa");

    assertNotQuoted(database);
    assertLedger(0, 0);
  }

  @Tag("slow")
  @Test
  void responseToALookup_isNotQuoted(DataSource database) {
    pay("pm_usBankAccount_success");
    rewrite = body -> UNREADABLE.replace('\'', '"');
    waitHours(25);

    assertThat(assertNotQuoted(database))
        .extracting(WorkError::source)
        .contains(ErrorSource.RECONCILER);
  }

  private static List<WorkError> assertNotQuoted(DataSource database) {
    WorkOperator operator = WorkOperator.of(database);
    List<WorkError> errors = operator.errors(operator.list(WorkFilter.byKey(KEY), 1).get(0));
    assertThat(errors)
        .isNotEmpty()
        .allSatisfy(error ->
            assertThat(error.message() + error.stackTrace())
                .doesNotContain("hush")
                .contains("Cannot read a response with the status HTTP"));
    return errors;
  }
}

package dev.handofffence.operator;

import static dev.handofffence.fixture.OperatorCommands.TICKET;
import static dev.handofffence.fixture.OperatorCommands.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.operator.OperatorFixture.Stage;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how disabling a scope affects its existing jobs and later commands. */
class DisableScopeTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("bankrupt").actor("olga");

  private static OperatorFixture fixture;

  private final String scope = Store.newScope();

  @BeforeAll
  static void open() {
    fixture = new OperatorFixture();
  }

  @AfterAll
  static void close() {
    fixture.close();
  }

  @ParameterizedTest
  @CsvSource({
    "READY, 1, canceled, null",
    "READY_AMBIGUOUS, 1, suspended/scope_disabled, unknown",
    "LEASED, 1, suspended/scope_disabled, unknown",
    "UNDECODABLE, 1, canceled, no_effect",
    "SUCCEEDED, 0, succeeded, applied",
    "FAILED, 0, failed, no_effect",
    "CANCELED, 0, canceled, null",
  })
  void disable_cancelsJobsWithoutAnEffectAndSuspendsTheOthers(
      Stage stage, long suspended, String state, String permits) {
    UUID work = fixture.jobAt(stage, scope, ProviderSafety.PROVIDER_KEYED);
    long revision = fixture.revision(scope, work);

    assertThat(fixture.operator().disableScope(scope, AUDIT)).isEqualTo(suspended);

    assertThat(fixture.store.state(work)).isEqualTo(state);
    assertThat(fixture.store.permits(work)).isEqualTo(permits);
    assertThat(fixture.revision(scope, work)).isEqualTo(revision + suspended);
    if (suspended == 1) {
      assertThat(fixture.store.history(work))
          .endsWith(
              state.equals("canceled")
                  ? "disable_scope:canceled canceled:scope_disabled"
                  : "disable_scope:scope_disabled");
    }
    assertThat(
            fixture.store.database.queryValue(
                "SELECT disabled_by || ' ' || disable_reason FROM durable.scope WHERE scope_id = '"
                    + scope
                    + "'"))
        .isEqualTo("olga bankrupt");
  }

  @Test
  void disabledScope_rejectsEnqueueReleaseAndRetry() {
    UUID work = fixture.jobAt(Stage.READY_AMBIGUOUS, scope, ProviderSafety.PROVIDER_KEYED);

    fixture.operator().disableScope(scope, AUDIT);

    assertThatThrownBy(() ->
            fixture.store.enqueue(
                scope,
                OperatorFixture.testContract(ProviderSafety.IDEMPOTENT, Store.LONG_BACKOFF),
                UnaryOperator.identity()))
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("DUR107");
    assertRefused(fixture.retry(scope, work), Problem.SCOPE_DISABLED);
  }

  @Test
  void disable_isIdempotentByItsCommandId() {
    fixture.ready(scope, ProviderSafety.PROVIDER_KEYED);
    AuditInfo audit = AUDIT.commandId("INC-1");

    assertThat(fixture.operator().disableScope(scope, audit)).isEqualTo(1);
    assertThat(fixture.operator().disableScope(scope, audit)).isEqualTo(1);
    assertThat(
            catchThrowableOfType(
                    FenceException.class,
                    () -> fixture.operator().disableScope(scope, TICKET.commandId("INC-1")))
                .problem())
        .isEqualTo(Problem.IDEMPOTENCY_CONFLICT);
    assertThat(fixture.operator().disableScope(scope, AUDIT)).isZero();
  }

  @Test
  void unknownScope_isRejected() {
    assertThat(
            catchThrowableOfType(
                    FenceException.class, () -> fixture.operator().disableScope(scope, AUDIT))
                .problem())
        .isEqualTo(Problem.SCOPE_NOT_FOUND);
  }

  @Test
  @Tag("slow")
  void tenThousandJobs_areCanceledInOneTransaction() {
    WorkRows.of(
            fixture.store.database,
            OperatorFixture.testContract(ProviderSafety.IDEMPOTENT, Store.LONG_BACKOFF))
        .in(scope)
        .write(10_000);

    assertThat(fixture.operator().disableScope(scope, AUDIT)).isEqualTo(10_000);

    assertThat(count("work WHERE code = 'scope_disabled'")).isEqualTo("10000");
    assertThat(count("work_event WHERE event = 'disable_scope'")).isEqualTo("10000");
  }

  /** Counts rows in this test's scope. The argument has the form {@code table WHERE condition}. */
  private String count(String tableAndCondition) {
    return fixture.store.database.queryValue(
        "SELECT count(*) FROM durable."
            + tableAndCondition
            + " AND scope_key = "
            + fixture.scopeKey(scope));
  }
}

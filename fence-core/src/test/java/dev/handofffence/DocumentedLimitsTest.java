package dev.handofffence;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import dev.handofffence.store.DatabaseRoles;
import dev.handofffence.store.RetentionPolicy;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Tests that settings accept their documented minimum and maximum, and reject values outside that
 * range with DUR100.
 */
class DocumentedLimitsTest {

  private static final Duration MILLI = Duration.ofMillis(1);
  private static final Duration NANO = Duration.ofNanos(1);
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration DAY = Duration.ofDays(1);
  private static final Duration YEAR = Duration.ofDays(366);
  private static final WorkContract<String, String> CONTRACT =
      WorkContract.of("n", String.class, String.class, ProviderSafety.IDEMPOTENT);

  static Stream<Named<ThrowingCallable>> boundaryValues() {
    return Stream.of(
        Named.of("one attempt", () -> RetryPolicy.maxAttempts(1)),
        Named.of("a million attempts", () -> RetryPolicy.maxAttempts(1_000_000)),
        Named.of("equal delays", () -> RetryPolicy.maxAttempts(2).backoff(MILLI, MILLI)),
        Named.of("a year's delay", () -> RetryPolicy.maxAttempts(2).backoff(MILLI, YEAR)),
        Named.of("minimum maxAge", () -> RetryPolicy.maxAttempts(2).maxAge(MILLI)),
        Named.of("maximum maxAge", () -> RetryPolicy.maxAttempts(2).maxAge(YEAR.multipliedBy(10))),
        Named.of(
            "minimum lease",
            () -> CONTRACT.timeout(Duration.ofMillis(100)).leaseDuration(Duration.ofMillis(100))),
        Named.of("maximum lease", () -> CONTRACT.timeout(Duration.ofDays(30)).leaseDuration(DAY)),
        Named.of(
            "maximum audit info lengths",
            () -> auditInfo("a".repeat(200), "b".repeat(2000), "c".repeat(150))),
        Named.of("minimum TTLs", () -> RetentionPolicy.of(HOUR, Duration.ofDays(7))),
        Named.of("long role", () -> DatabaseRoles.of("a".repeat(63), "b", "c")),
        Named.of("minimum poll interval", () -> polling(MILLI, MILLI)),
        Named.of("polling hourly", () -> polling(HOUR, HOUR)),
        Named.of("fast heartbeat", () -> worker().heartbeatInterval(Duration.ofMillis(100))),
        Named.of("no draining", () -> worker().drainTimeout(Duration.ZERO)),
        Named.of("a retry budget of ten years", () -> RetryPolicy.during(Duration.ofDays(3_660))));
  }

  static Stream<Named<ThrowingCallable>> outOfRangeValues() {
    return Stream.of(
        Named.of("no attempt", () -> RetryPolicy.maxAttempts(0)),
        Named.of("too many attempts", () -> RetryPolicy.maxAttempts(1_000_001)),
        Named.of("no delay", () -> RetryPolicy.maxAttempts(2).backoff(MILLI.minus(NANO), MILLI)),
        Named.of("a long delay", () -> RetryPolicy.maxAttempts(2).backoff(MILLI, YEAR.plus(NANO))),
        Named.of(
            "initial delay above the maximum delay",
            () -> RetryPolicy.maxAttempts(2).backoff(HOUR, MILLI)),
        Named.of("no maxAge", () -> RetryPolicy.maxAttempts(2).maxAge(Duration.ZERO)),
        Named.of("a long maxAge", () -> RetryPolicy.maxAttempts(2).maxAge(YEAR.multipliedBy(11))),
        Named.of("a short lease", () -> CONTRACT.leaseDuration(Duration.ofMillis(99))),
        Named.of(
            "a long lease",
            () -> CONTRACT.timeout(DAY.multipliedBy(2)).leaseDuration(DAY.plus(NANO))),
        Named.of(
            "a lease above the timeout",
            () -> CONTRACT.timeout(HOUR).leaseDuration(HOUR.plus(NANO))),
        Named.of("a long timeout", () -> CONTRACT.timeout(Duration.ofDays(31))),
        Named.of("a long actor", () -> auditInfo("a".repeat(201), "b", "c")),
        Named.of("a long reason", () -> auditInfo("a", "b".repeat(2001), "c")),
        Named.of("a long id", () -> auditInfo("a", "b", "c".repeat(151))),
        Named.of("no actor", () -> auditInfo("", "b", "c")),
        Named.of("list limit of zero", () -> list(0)),
        Named.of("list limit above the maximum", () -> list(1_001)),
        Named.of("short work TTL", () -> RetentionPolicy.of(HOUR.minus(NANO), Duration.ofDays(7))),
        Named.of("short key TTL", () -> RetentionPolicy.of(HOUR, Duration.ofDays(7).minus(NANO))),
        Named.of(
            "key TTL not above work TTL",
            () -> RetentionPolicy.of(Duration.ofDays(30), Duration.ofDays(30))),
        Named.of("empty role name", () -> DatabaseRoles.of("a", "", "c")),
        Named.of("a long role", () -> DatabaseRoles.of("a", "b".repeat(64), "c")),
        Named.of("no poll interval", () -> polling(Duration.ZERO, MILLI)),
        Named.of("minimum poll interval above the maximum", () -> polling(HOUR, MILLI)),
        Named.of("a long poll interval", () -> polling(MILLI, HOUR.plus(NANO))),
        Named.of("empty worker name", () -> worker().name("")),
        Named.of("a long name", () -> worker().name("x".repeat(201))),
        Named.of("long heartbeat interval", () -> worker().heartbeatInterval(HOUR)),
        Named.of("a long drain", () -> worker().drainTimeout(DAY.plus(NANO))),
        Named.of("a long retry budget", () -> RetryPolicy.during(Duration.ofDays(3_661))));
  }

  @ParameterizedTest
  @MethodSource("boundaryValues")
  void boundaryValue_isValid(ThrowingCallable call) {
    assertThatCode(call).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @MethodSource("outOfRangeValues")
  void valueOutOfRange_isRejected(ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOf(FenceException.class)
        .hasMessageStartingWith("DUR100")
        .hasMessageNotContaining(Problem.INVALID_REQUEST.fix());
  }

  private static Worker.Builder worker() {
    return Worker.builder(
        WorkQueue.builder(DSL.using(new PGSimpleDataSource(), SQLDialect.POSTGRES))
            .storeId(UUID.randomUUID())
            .epoch(UUID.randomUUID())
            .build());
  }

  private static Worker.Builder polling(Duration min, Duration max) {
    return worker().pollInterval(min, max);
  }

  /**
   * Lists jobs with the given limit. No database is needed, because an invalid limit is rejected
   * before connecting.
   */
  private static List<WorkView> list(int limit) {
    return WorkOperator.of(new PGSimpleDataSource()).list(WorkFilter.all(), limit);
  }

  private static AuditInfo auditInfo(String actor, String reason, String id) {
    return AuditInfo.reason(reason).actor(actor).commandId(id);
  }
}

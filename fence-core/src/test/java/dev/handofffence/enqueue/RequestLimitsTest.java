package dev.handofffence.enqueue;

import static dev.handofffence.fixture.EnqueueFixture.SEND;
import static dev.handofffence.fixture.EnqueueFixture.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.PayloadCodec;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.CountingConnections;
import dev.handofffence.operator.WorkFilter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Tests that invalid requests are rejected with DUR100 before a connection is opened. */
class RequestLimitsTest {

  /** A data source without a database. A valid request tries to connect and fails with DUR103. */
  private final CountingConnections unreachable = new CountingConnections(new PGSimpleDataSource());

  @Test
  void payloadLimit_isInclusive() {
    assertInvalid(
        () -> queue(10).enqueueAndCommit(request("k1", "elevenbytes")),
        "maxPayloadBytes (10), but was 11 bytes");
    assertThatThrownBy(() -> queue(11).enqueueAndCommit(request("k1", "elevenbytes")))
        .hasMessageContaining("DUR103");
  }

  @Test
  void payloadLimit_defaultsToOneMebibyte() {
    assertInvalid(
        () -> builder().build().enqueueAndCommit(request("k1", "x".repeat(1_048_577))),
        "maxPayloadBytes (1048576)");
    assertInvalid(() -> queue(0), "maxPayloadBytes must be between 1 and 67,108,864, but was 0");
    assertInvalid(() -> queue((64 << 20) + 1), "but was 67,108,865");
  }

  @Test
  void codecFailure_isReportedAsCause() {
    PayloadCodec<String> broken =
        new PayloadCodec<>() {
          @Override
          public String format() {
            return "broken";
          }

          @Override
          public byte[] encode(String value) {
            throw new IllegalStateException("secret " + value);
          }

          @Override
          public String decode(byte[] bytes) {
            return "";
          }
        };

    assertThatThrownBy(() ->
            queue(10)
                .enqueueAndCommit(
                    WorkContract.of("c", broken, SEND.payloadCodec(), ProviderSafety.IDEMPOTENT)
                        .request("k1", "payload")))
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("DUR100")
        .hasMessageContaining("the payload codec of c/1 failed")
        .hasMessageNotContaining("secret")
        .hasRootCauseMessage("secret payload");
  }

  @ParameterizedTest
  @MethodSource("malformedIdentifiers")
  void malformedIdentifiers_areRejected(String value, String violation) {
    for (ThrowingCallable call :
        List.<ThrowingCallable>of(
            () -> WorkFilter.all().scope(value),
            () -> SEND.request("k1", "x").header(value, "x"),
            () -> contract(value))) {
      assertInvalid(call, violation);
    }
  }

  static List<Arguments> malformedIdentifiers() {
    return List.of(
        Arguments.of("", "has 0 characters"),
        Arguments.of("with space", "invalid character at index 4"),
        Arguments.of("ümlaut", "invalid character at index 0"),
        Arguments.of("semi;colon", "invalid character at index 4"),
        Arguments.of("new\nline", "invalid character at index 3"),
        Arguments.of("nul\0", "invalid character at index 3"));
  }

  @Test
  void identifiersThatAreTooLong_areRejected() {
    String longest = "x".repeat(200);
    assertThat(SEND.request(longest, "x").key()).isEqualTo(longest);
    assertInvalid(() -> WorkFilter.all().scope(longest + "x"), "201 characters");
    assertInvalid(() -> contract(longest + "x"), "201 characters");
    assertInvalid(() -> SEND.request(longest + "x", "x"), "was 201");
  }

  @ParameterizedTest
  @ValueSource(strings = {"new\nline", "nul\0", "esc\033", "cut\ud83d"})
  void unprintableKey_isRejectedWithThePosition(String key) {
    assertInvalid(() -> SEND.request(key, "x"), "index 3");
  }

  @Test
  void invalidCodecFormat_isRejected() {
    PayloadCodec<String> invalidFormat =
        new PayloadCodec<>() {
          @Override
          public String format() {
            return "Not A Format";
          }

          @Override
          public byte[] encode(String value) {
            return new byte[0];
          }

          @Override
          public String decode(byte[] bytes) {
            return "";
          }
        };

    assertInvalid(
        () -> WorkContract.of("n", invalidFormat, SEND.payloadCodec(), ProviderSafety.IDEMPOTENT),
        "payload codec format");
  }

  @Test
  void numbersAndTimesOutOfRange_areRejected() {
    var request = SEND.request("k1", "x");

    assertInvalid(() -> request.priority(10), "priority must be between 0 and 9, but was 10");
    assertInvalid(() -> request.priority(-1), "priority must be between 0 and 9, but was -1");
    assertInvalid(
        () -> request.delay(Duration.ofDays(366_001)),
        "DUR100 delay must be between 0 and 366,000 days, but was 366,001 days");
    assertInvalid(() -> request.runAt(Instant.MAX), "runAt must be before the year 10000");
    assertInvalid(
        () -> request.runAt(Instant.EPOCH).deadline(Instant.EPOCH),
        "runAt must be before the deadline");
    assertInvalid(() -> request.deadline(Instant.MAX), "deadline must be");
    assertInvalid(() -> request.deadline(Instant.MIN), "deadline must be");
    assertInvalid(() -> request.header("h", "x".repeat(1_001)), "header value length");
    assertInvalid(() -> request.header("h", "a\0"), "NUL");
    assertInvalid(() -> request.header("h", "Thanks \ud83d"), "unpaired surrogate");
    assertInvalid(
        () -> RetryPolicy.maxAttempts(0), "maxAttempts must be between 1 and 1,000,000, but was 0");
  }

  private WorkQueue queue(int maxPayloadBytes) {
    return builder().maxPayloadBytes(maxPayloadBytes).build();
  }

  private WorkQueue.Builder builder() {
    return WorkQueue.builder(DSL.using(unreachable, SQLDialect.POSTGRES))
        .storeId(UUID.randomUUID())
        .epoch(UUID.randomUUID());
  }

  private static WorkContract<String, String> contract(String name) {
    return WorkContract.of(name, String.class, String.class, ProviderSafety.IDEMPOTENT);
  }

  private void assertInvalid(ThrowingCallable call, String message) {
    assertThatThrownBy(call)
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("DUR100")
        .hasMessageContaining(message);
    assertThat(unreachable.opened()).as("connections").isZero();
  }
}

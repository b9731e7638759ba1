package dev.handofffence.queue;

import static dev.handofffence.queue.Requests.SCOPE;
import static dev.handofffence.queue.Requests.SEND;
import static dev.handofffence.queue.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.PayloadCodec;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.CountingConnections;
import dev.handofffence.internal.codec.PayloadCodecs;
import dev.handofffence.internal.queue.EnqueueLimits;
import dev.handofffence.internal.queue.Enqueuer;
import dev.handofffence.internal.queue.Request;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.WorkFilter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/** What is wrong with a request is said before anything is sent (DUR100), without the value. */
class RequestLimitsTest {

  /** There is no database: whatever opened a connection would fail with DUR103. */
  private final CountingConnections nowhere = new CountingConnections(new PGSimpleDataSource());

  @Test
  void payloadOverTheLimit_isRefusedAndOneAtTheLimitIsNot() {
    assertInvalid(
        () -> acceptance(10).enqueue(request("c1", "k1", "elevenbytes")),
        "payload of 11 bytes; allowed are 10");
    assertThatThrownBy(() -> acceptance(11).enqueue(request("c1", "k1", "elevenbytes")))
        .hasMessageContaining("DUR103");
  }

  @Test
  void standardLimit_isOneMebibyte() {
    assertThat(EnqueueLimits.standard().maxPayloadBytes()).isEqualTo(1_048_576);
    assertInvalid(() -> new EnqueueLimits(0), "maxPayloadBytes is 0");
    assertInvalid(() -> new EnqueueLimits(Integer.MAX_VALUE), "maxPayloadBytes is 2147483647");
  }

  @Test
  void codecThatFails_isTheCause() {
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

    assertThatThrownBy(
            () ->
                acceptance(10)
                    .enqueue(
                        new Request(
                            SCOPE,
                            WorkContract.of(
                                    "c", broken, PayloadCodecs.text(), ProviderSafety.IDEMPOTENT)
                                .request("k1", "payload"))))
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("DUR100")
        .hasMessageContaining("the payload codec of c/1 failed")
        .hasMessageNotContaining("secret")
        .hasRootCauseMessage("secret payload");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "with space", "ümlaut", "semi;colon", "new\nline", "nul\0"})
  void identifiersOfAnotherForm_areRefusedWithoutBeingRepeated(String value) {
    for (ThrowingCallable made :
        List.<ThrowingCallable>of(
            () -> WorkFilter.all().withScope(value),
            () -> SEND.request(value, "x"),
            () -> SEND.request("k1", "x").header(value, "x"),
            () -> contract(value))) {
      assertInvalid(made, "of " + value.length() + " characters");
    }
  }

  @Test
  void identifiersThatAreTooLong_areRefused() {
    String longest = "x".repeat(200);
    assertThat(SEND.request(longest, "x").key()).isEqualTo(longest);
    assertInvalid(() -> WorkFilter.all().withScope(longest + "x"), "201 characters");
    assertInvalid(() -> contract(longest + "x"), "201 characters");
    assertInvalid(() -> SEND.request(longest + "x", "x"), "201 characters");
  }

  @Test
  void formatOfACodec_isCheckedWhenTheDefinitionIsBuilt() {
    PayloadCodec<String> named =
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
        () -> WorkContract.of("n", named, PayloadCodecs.text(), ProviderSafety.IDEMPOTENT),
        "payload codec format");
  }

  @Test
  void numbersAndTimesOutOfRange_areRefused() {
    var request = SEND.request("k1", "x");

    assertInvalid(() -> request.priority(10), "priority must be between 0 and 9, but was 10");
    assertInvalid(() -> request.priority(-1), "priority must be between 0 and 9, but was -1");
    assertInvalid(() -> request.delay(Duration.ofNanos(-1)), "delay must be");
    assertInvalid(
        () -> request.delay(Duration.ofDays(367)),
        "DUR100 delay must be between 0 and 366 days, but was 367 days");
    assertInvalid(() -> request.deadline(Instant.MAX), "deadline must be");
    assertInvalid(() -> request.deadline(Instant.MIN), "deadline must be");
    assertInvalid(
        () -> request.delay(Duration.ofSeconds(1)).retryPolicy(plan(Duration.ZERO)),
        "delay cannot be combined");
    assertInvalid(() -> request.header("h", "x".repeat(1_001)), "header value length");
    assertInvalid(() -> request.header("h", "a\0"), "NUL");
    assertInvalid(
        () -> RetryPolicy.maxAttempts(0), "maxAttempts must be between 1 and 1,000,000, but was 0");
  }

  @Test
  void attemptPlansOfAnotherForm_areRefused() {
    assertInvalid(() -> plan(), "offsets size");
    assertInvalid(() -> plan(Duration.ofMillis(1)), "must be zero");
    assertInvalid(() -> plan(Duration.ZERO, Duration.ZERO), "greater than the previous offset");
    assertInvalid(() -> plan(Duration.ZERO, Duration.ofNanos(1)), "microseconds");
    assertInvalid(
        () -> plan(Duration.ZERO, Duration.ofDays(4000)), "3,660 days, but was 4,000 days");
    assertInvalid(
        () -> plan(Duration.ZERO, Duration.ofDays(1)).maxAge(Duration.ofDays(1)),
        "greater than the last offset");
  }

  private Enqueuer acceptance(int maxPayloadBytes) {
    return new Enqueuer(
        StoreIdentity.of(UUID.randomUUID(), UUID.randomUUID()),
        nowhere,
        new EnqueueLimits(maxPayloadBytes),
        true);
  }

  private static RetryPolicy plan(Duration... offsets) {
    return RetryPolicy.schedule(List.of(offsets));
  }

  private static WorkContract<String, String> contract(String name) {
    return WorkContract.of(name, String.class, String.class, ProviderSafety.IDEMPOTENT);
  }

  private void assertInvalid(ThrowingCallable call, String observed) {
    assertThatThrownBy(call)
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("DUR100")
        .hasMessageContaining(observed);
    assertThat(nowhere.opened()).as("connections").isZero();
  }
}

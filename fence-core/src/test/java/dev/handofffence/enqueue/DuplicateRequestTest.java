package dev.handofffence.enqueue;

import static dev.handofffence.fixture.EnqueueFixture.SEND;
import static dev.handofffence.fixture.EnqueueFixture.assertRejected;
import static dev.handofffence.fixture.EnqueueFixture.duplicateOf;
import static dev.handofffence.fixture.EnqueueFixture.request;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.EnqueueResult;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkRequest;
import dev.handofffence.fixture.EnqueueFixture;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a request with the same key and payload as an existing job is a duplicate. Other
 * options, such as the priority or retry policy, may differ.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DuplicateRequestTest {

  record Parcels(Set<String> codes) {}

  @AutoClose private final EnqueueFixture fixture = new EnqueueFixture();
  private final EnqueueResult first = enqueue(request("k1", "one"));

  static Stream<WorkRequest<?, ?>> repetitions() {
    Duration hour = Duration.ofHours(1);
    WorkRequest<String, String> request = duplicateRequest(SEND);
    return Stream.of(
        request,
        request.priority(9),
        request.delay(Duration.ofMinutes(1)),
        request.deadline(Instant.parse("2999-01-01T00:00:00Z")),
        request.deadline(Instant.parse("2001-01-01T00:00:00Z")),
        request.retryPolicy(RetryPolicy.maxAttempts(1).maxAge(hour)),
        request.header("trace", "another"),
        duplicateRequest(SEND.retryPolicy(RetryPolicy.maxAttempts(30))),
        duplicateRequest(SEND.timeout(hour.multipliedBy(2)).leaseDuration(Duration.ofMinutes(2))),
        duplicateRequest(SEND.version(2)),
        duplicateRequest(
            WorkContract.of(
                SEND.name(),
                SEND.payloadCodec(),
                SEND.resultCodec(),
                ProviderSafety.MANUAL_RESOLUTION)));
  }

  private static WorkRequest<String, String> duplicateRequest(
      WorkContract<String, String> contract) {
    return contract.request("k1", "one");
  }

  @ParameterizedTest
  @MethodSource("repetitions")
  void differentOptions_areStillADuplicate(WorkRequest<?, ?> duplicate) {
    String before = fixture.contents();

    assertThat(enqueue(duplicate)).matches(duplicateOf(first));
    assertThat(fixture.contents()).as("nothing is written").isEqualTo(before);
  }

  @Test
  void payloadWithReorderedSetElements_isADuplicate() {
    Set<String> reversed = new TreeSet<>(java.util.Comparator.reverseOrder());
    reversed.addAll(Set.of("a", "b", "c", "d", "e"));

    EnqueueResult work = enqueue(parcels(Set.of("a", "b", "c", "d", "e")));
    assertThat(enqueue(parcels(reversed)).workId()).isEqualTo(work.workId());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "UPDATE durable.dispatch SET state = 'suspended', reason = 'manual_resolution'",
        "DELETE FROM durable.dispatch; UPDATE durable.work SET final_state = 'succeeded', payload = NULL",
        "DELETE FROM durable.dispatch; UPDATE durable.work SET final_state = 'failed', finished_at = now()"
      })
  void duplicate_returnsCurrentState(String change) {
    String key = UUID.randomUUID().toString();
    String work = enqueue(request(key, "x")).workId().toString();
    fixture
        .database()
        .executeWithoutTriggers(change.replaceAll("(;|$)", " WHERE work_id = '" + work + "'$1"));

    assertThat(enqueue(request(key, "x")).state().name().toLowerCase(Locale.ROOT))
        .isEqualTo(
            fixture
                .database()
                .queryValue("SELECT state FROM durable.work_state WHERE work_id = '" + work + "'"));
  }

  @Test
  void differentPayload_failsAndWarnsThatANewKeyCausesAnotherEffect() {
    assertRejected(
        Problem.IDEMPOTENCY_CONFLICT,
        () -> fixture.queue().enqueueAndCommit(request("k1", "other")));
    assertThat(Problem.IDEMPOTENCY_CONFLICT.fix()).contains("new key", "additional effect");
  }

  private EnqueueResult enqueue(WorkRequest<?, ?> request) {
    return fixture.queue().enqueueAndCommit(request);
  }

  private static WorkRequest<?, ?> parcels(Set<String> codes) {
    return WorkContract.of(
            "parcels.announce", Parcels.class, String.class, ProviderSafety.IDEMPOTENT)
        .request("p1", new Parcels(codes));
  }
}

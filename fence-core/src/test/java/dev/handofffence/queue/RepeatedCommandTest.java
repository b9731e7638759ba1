package dev.handofffence.queue;

import static dev.handofffence.queue.Requests.SCOPE;
import static dev.handofffence.queue.Requests.SEND;
import static dev.handofffence.queue.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkRequest;
import dev.handofffence.internal.queue.Enqueued;
import dev.handofffence.internal.queue.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A broker delivers a command again, after a deployment that changed everything but the command.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RepeatedCommandTest {

  record Parcels(Set<String> codes) {}

  private final EnqueueFixture fixture = new EnqueueFixture();
  private final Enqueued first = accept(request("c1", "k1", "one"));

  @AfterAll
  void close() {
    fixture.close();
  }

  static Stream<Request> repetitions() {
    Duration hour = Duration.ofHours(1);
    WorkRequest<String, String> same = same(SEND);
    return Stream.of(
            same,
            same.priority(9),
            same.delay(Duration.ofMinutes(1)),
            same.deadline(Instant.parse("2999-01-01T00:00:00Z")),
            same.deadline(Instant.parse("2001-01-01T00:00:00Z")),
            same.retryPolicy(RetryPolicy.schedule(List.of(Duration.ZERO)).maxAge(hour)),
            same.header("trace", "another"),
            same(SEND.retryPolicy(RetryPolicy.maxAttempts(30))),
            same(SEND.timeout(hour.multipliedBy(2)).leaseDuration(Duration.ofMinutes(2))),
            same(SEND.notifyOnCompletion()),
            same(SEND.version(2)),
            same(
                WorkContract.of(
                    SEND.name(),
                    SEND.payloadCodec(),
                    SEND.resultCodec(),
                    ProviderSafety.MANUAL_RESOLUTION)))
        .map(again -> new Request(SCOPE, again));
  }

  private static WorkRequest<String, String> same(WorkContract<String, String> contract) {
    return contract.request("k1", "one");
  }

  @ParameterizedTest
  @MethodSource("repetitions")
  void repeatedCommand_isADuplicateWhateverItsPolicies(Request again) {
    String before = fixture.contents();

    assertThat(accept(again)).isEqualTo(new Enqueued(first.workId(), true, first.state()));
    assertThat(fixture.contents()).as("nothing is written").isEqualTo(before);
  }

  @Test
  void equalPayloadInAnotherOrder_isADuplicate() {
    Set<String> backwards = new TreeSet<>(java.util.Comparator.reverseOrder());
    backwards.addAll(Set.of("a", "b", "c", "d", "e"));

    Enqueued work = accept(parcels(Set.of("a", "b", "c", "d", "e")));
    assertThat(accept(parcels(backwards)).workId()).isEqualTo(work.workId());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "UPDATE durable.dispatch SET epoch_no = epoch_no - 1",
        "UPDATE durable.dispatch SET state = 'suspended', reason = 'manual_resolution'",
        "DELETE FROM durable.dispatch",
        "DELETE FROM durable.dispatch; UPDATE durable.work SET final_state = 'failed', finished_at = now()"
      })
  void repeatedCommand_isToldTheStateOfItsWork(String change) {
    String key = UUID.randomUUID().toString();
    String work = accept(request(key, key, "x")).workId().toString();
    fixture.database().unchecked(change.replaceAll("(;|$)", " WHERE work_id = '" + work + "'$1"));

    assertThat(accept(request(key, key, "x")).state().name().toLowerCase(Locale.ROOT))
        .isEqualTo(
            fixture
                .database()
                .queryValue("SELECT state FROM durable.work_state WHERE work_id = '" + work + "'"));
  }

  @Test
  void conflict_warnsThatNewKeysMeanANewEffect() {
    assertThat(fixture.acceptance().enqueue(request("c1", "k1", "other")))
        .isEqualTo(OperationResult.failure(Problem.IDEMPOTENCY_CONFLICT));
    assertThat(Problem.IDEMPOTENCY_CONFLICT.fix()).contains("new key", "additional effect");
  }

  private Enqueued accept(Request request) {
    return fixture.acceptance().enqueue(request).orElseThrow();
  }

  private static Request parcels(Set<String> codes) {
    return new Request(
        SCOPE,
        WorkContract.of("parcels.announce", Parcels.class, String.class, ProviderSafety.IDEMPOTENT)
            .request("p1", new Parcels(codes)));
  }
}

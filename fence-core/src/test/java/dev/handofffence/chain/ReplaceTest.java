package dev.handofffence.chain;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.ReplaceResult.Status.ALREADY_REPLACED;
import static dev.handofffence.ReplaceResult.Status.MAY_HAVE_EFFECT;
import static dev.handofffence.ReplaceResult.Status.NOT_FOUND;
import static dev.handofffence.ReplaceResult.Status.REPLACED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Outcome;
import dev.handofffence.Problem;
import dev.handofffence.ReplaceResult;
import dev.handofffence.RetryPolicy;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkListener;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkRequest;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkFilter;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Tests what {@code replace} accepts, and the job that it makes. A payload is the bank's answer.
 */
class ReplaceTest {
  private static final WorkContract<String, String> CARD =
      WorkContract.of("card", String.class, String.class, MANUAL_RESOLUTION);
  private static final WorkContract<String, String> DEBIT =
      WorkContract.of("debit", String.class, String.class, MANUAL_RESOLUTION);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @AutoClose private final Store store = new Store();
  private final WorkQueue queue = store.queue();

  @Test
  void onlyAFinishedJobWithoutAnEffect_isReplaced() {
    Stream.of("decline", "pay", "timeout").forEach(key -> enqueue(CARD, key, key));
    run();
    enqueue(CARD, "waiting", "pay");
    var requests =
        Stream.of("waiting", "pay", "decline", "timeout", "missing")
            .map(key -> DEBIT.request(key, "pay"))
            .toList();

    assertThat(queue.scope("other").replaceAll(CARD, requests))
        .allMatch(result -> result.status() == NOT_FOUND);
    List<ReplaceResult> results = queue.replaceAll(CARD, requests);

    assertThat(results)
        .map(ReplaceResult::status)
        .containsExactly(MAY_HAVE_EFFECT, MAY_HAVE_EFFECT, REPLACED, MAY_HAVE_EFFECT, NOT_FOUND);
    assertThat(queue.replace(CARD, CARD.request("decline", "other")))
        .returns(ALREADY_REPLACED, ReplaceResult::status)
        .returns(results.get(2).key(), ReplaceResult::key);
    assertThat(queue.find(DEBIT, results.get(2).key().orElseThrow()).orElseThrow().chainPosition())
        .isEqualTo(2);
  }

  @Test
  void keys_areStableAndDifferEvenIfTheOldOnesAreEqual() {
    Stream.of("order", "x".repeat(181), "x".repeat(182))
        .forEach(key -> enqueue(CARD, key, "decline"));
    enqueue(DEBIT, "order", "decline");
    run();

    String second = replace(CARD, "order");
    assertThat(replace(DEBIT, "order")).isNotEqualTo(second);
    assertThat(replace(CARD, "x".repeat(181))).hasSize(200);
    assertThatThrownBy(() -> replace(CARD, "x".repeat(182))).hasMessageContaining("181");
    run();

    assertThat(second).isEqualTo("order~try02.9cb803007b3e");
    assertThat(queue.find(CARD, replace(CARD, second)).orElseThrow())
        .returns("order", Work::chainKey)
        .returns(3, Work::chainPosition);
    assertThatThrownBy(() -> enqueue(CARD, second, "pay"))
        .hasMessageContaining("replace the job before it");
    assertThat(queue.enqueueAndCommit(DEBIT.request(second, "a receipt")).isDuplicate()).isFalse();
  }

  @Test
  void replacement_hasEveryOptionOfItsRequest() {
    enqueue(CARD, "a", "decline");
    enqueue(CARD, "b", "decline");
    run();
    List<WorkRequest<?, ?>> seen = new ArrayList<>();
    WorkQueue observed =
        WorkQueue.builder(DSL.using(store.runtime(), SQLDialect.POSTGRES))
            .listener(
                new WorkListener() {
                  @Override
                  public <P, R> WorkRequest<P, R> beforeEnqueue(WorkRequest<P, R> request) {
                    seen.add(request);
                    return request;
                  }
                })
            .build();
    Instant soon = Instant.now().plusSeconds(3_600);
    UnaryOperator<WorkRequest<String, String>> options =
        request ->
            request
                .delay(Duration.ofMinutes(1))
                .deadline(soon)
                .priority(9)
                .retryPolicy(RetryPolicy.maxAttempts(2))
                .header("trace", "1")
                .label("customer", "7")
                .description("Order a");

    List<String> keys =
        observed
            .replaceAll(
                CARD,
                List.of(options.apply(CARD.request("a", "x")), CARD.request("b", "x").runAt(soon)))
            .stream()
            .map(result -> result.key().orElseThrow())
            .toList();

    assertThat(seen)
        .containsExactly(
            options.apply(CARD.request(keys.get(0), "x")),
            CARD.request(keys.get(1), "x").runAt(soon));
  }

  @Test
  void invalidRequest_replacesNothingAndLeavesTheTransactionUsable() throws SQLException {
    enqueue(CARD, "a", "decline");
    queue.enqueueAndCommit(CARD.request("b", "decline").orderingKey("account"));
    run();
    WorkRequest<String, String> a = CARD.request("a", "pay");
    WorkRequest<String, String> b = CARD.request("b", "pay");

    try (Connection tx = store.runtime().getConnection()) {
      tx.setAutoCommit(false);
      WorkQueue inTx = queue.in(tx);
      assertThatThrownBy(() -> inTx.replaceAll(CARD, List.of(a, a)))
          .hasMessageContaining("same key");
      assertThatThrownBy(() -> inTx.replaceAll(CARD, List.of(a, b.orderingKey("account"))))
          .hasMessageContaining("ordering key");
      assertThatThrownBy(() -> inTx.replaceAll(CARD, List.of(a, b.deadline(Instant.EPOCH))))
          .hasMessageContaining(Problem.DEADLINE_PASSED.code());
      assertThat(inTx.replaceAll(CARD, List.of(a, b))).allMatch(it -> it.status() == REPLACED);
      tx.rollback();
    }

    assertThat(store.operator().list(WorkFilter.all(), 10)).hasSize(2);
  }

  @Test
  void chain_endsWithIts99thJob() {
    enqueue(CARD, "a", "decline");
    run();
    store.database.executeWithoutTriggers(
        "UPDATE durable.work SET idempotency_key = 'a~try99.000000000000'");

    assertThatThrownBy(() -> replace(CARD, "a~try99.000000000000"))
        .hasMessageContaining("more than 99 jobs");
  }

  /** The first member has been authorized when the bank disputes its predecessor's decline. */
  @Test
  void memberOfABatch_isLeftOutAfterItsHandoff() {
    enqueue(CARD, "a", "decline");
    enqueue(CARD, "b", "decline");
    run();
    RetryPolicy once = RetryPolicy.maxAttempts(1);
    queue.replaceAll(
        CARD, Stream.of("a", "b").map(key -> DEBIT.request(key, key).retryPolicy(once)).toList());
    List<String> authorized = new CopyOnWriteArrayList<>();
    List<String> books = new CopyOnWriteArrayList<>();
    WorkDefinition<String, String> file =
        WorkDefinition.of(DEBIT)
            .authorize((_, job) -> {
              boolean isSecond;
              synchronized (authorized) {
                isSecond = authorized.add(job.payload()) && authorized.size() == 2;
              }
              if (isSecond) {
                String first = authorized.getFirst();
                CompletableFuture.runAsync(
                        () -> queue.reportOutcome(CARD, "card-" + first, Outcome.applied("paid")))
                    .join();
              }
              return true;
            })
            .sendBatch(
                2,
                Duration.ZERO,
                (_, jobs) -> {
                  jobs.forEach(job -> books.add(job.payload()));
                  return job -> Outcome.applied("paid", job.key());
                });

    store.builder().register(file).runOnce(10, TIMEOUT);
    assertThat(books).containsExactly(authorized.get(1));
    store
        .operator()
        .resolve(
            WorkFilter.byKey(authorized.getFirst()),
            Outcome.rejected("declined"),
            AuditInfo.reason("checked with the bank").actor("ann"));
    store.builder().register(file).runOnce(10, TIMEOUT);

    assertThat(books).containsExactlyInAnyOrder("a", "b");
  }

  private void enqueue(WorkContract<String, String> contract, String key, String answer) {
    queue.enqueueAndCommit(contract.request(key, answer));
  }

  private String replace(WorkContract<String, String> contract, String key) {
    return queue.replace(contract, CARD.request(key, "decline")).key().orElseThrow();
  }

  private void run() {
    store.builder().register(definition(CARD), definition(DEBIT)).runOnce(100, TIMEOUT);
  }

  private static WorkDefinition<String, String> definition(WorkContract<String, String> contract) {
    return WorkDefinition.of(contract)
        .alwaysAuthorized()
        .send(job -> {
          String reference = contract.name() + "-" + job.key();
          return switch (job.payload()) {
            case "pay" -> Outcome.applied("paid", reference);
            case "decline" -> Outcome.rejected("declined", reference);
            default -> WorkExit.ambiguous("timeout");
          };
        });
  }
}

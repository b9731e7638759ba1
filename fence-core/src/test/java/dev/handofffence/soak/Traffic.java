package dev.handofffence.soak;

import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkRequest;
import dev.handofffence.internal.queue.Enqueued;
import dev.handofffence.internal.queue.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/** Accepts Work all the time, and repeats a command until it has an answer. */
final class Traffic {

  private static final List<ProviderSafety> SAFETIES = List.of(ProviderSafety.values());

  private static final int MOST_PENDING = 150;
  private static final int MOST_AT_ONCE = 30;
  private static final RetryPolicy PLAN =
      RetryPolicy.schedule(
              List.of(
                  Duration.ZERO,
                  Duration.ofMillis(700),
                  Duration.ofSeconds(2),
                  Duration.ofSeconds(6)))
          .maxAge(Duration.ofSeconds(20));
  private static final Set<Problem> EXPLAINED =
      Set.of(Problem.SCOPE_DISABLED, Problem.DEADLINE_PASSED);

  private final Stage stage;
  private final Random random;
  private volatile boolean stopped;
  private int made;

  Traffic(Stage stage, long seed) {
    this.stage = stage;
    this.random = new Random(seed);
  }

  void stop() {
    stopped = true;
  }

  /** Runs until it is stopped; returns how many commands were made. */
  int run() {
    while (!stopped) {
      if (pending() < MOST_PENDING) {
        accept(Stream.generate(this::request).limit(1 + random.nextInt(MOST_AT_ONCE)).toList());
      }
      Retries.pause(100);
    }
    return made;
  }

  private int pending() {
    return Retries.ask(
        () -> Integer.parseInt(stage.database.queryValue("SELECT count(*) FROM durable.dispatch")));
  }

  private Request request() {
    String name = "notice-" + ++made;
    ProviderSafety safety = SAFETIES.get(random.nextInt(SAFETIES.size()));
    WorkRequest<String, String> request =
        SoakWork.definition(safety, stage.deployment())
            .request(name, name)
            .priority(random.nextInt(10));
    return new Request(
        stage.anyScope(random),
        switch (random.nextInt(10)) {
          case 0 -> request.delay(Duration.ofMillis(random.nextInt(2_000)));
          case 1 -> request.deadline(Instant.now().plusMillis(random.nextInt(5_000)));
          case 2 -> request.retryPolicy(PLAN);
          default -> request;
        });
  }

  /** Some commands are repeated; the checker compares the answers. */
  private void accept(List<Request> requests) {
    for (int times = random.nextInt(10) == 0 ? 2 : 1; times > 0; times--) {
      List<OperationResult<Enqueued>> answers = answers(requests);
      for (int i = 0; i < requests.size(); i++) {
        if (answers.get(i).isSuccess()) {
          write(requests.get(i), answers.get(i).orElseThrow().workId());
        }
      }
    }
  }

  private void write(Request request, UUID work) {
    stage.book.enqueued(
        request.scope() + "/" + request.work().contract().name() + "/" + request.work().key(),
        work,
        request.work().delay(),
        request.work().deadline().orElse(null));
    stage.accepted.add(new Stage.Accepted(request.scope(), work));
  }

  /** The answers of the active epoch; refusals are those that the turmoil explains. */
  private List<OperationResult<Enqueued>> answers(List<Request> requests) {
    List<OperationResult<Enqueued>> answers = ask(requests);
    while (answers.contains(OperationResult.<Enqueued>failure(Problem.EPOCH_MISMATCH))) {
      Retries.pause(50);
      answers = ask(requests);
    }
    for (OperationResult<Enqueued> answer : answers) {
      if (answer instanceof OperationResult.Failure<Enqueued> refused
          && !EXPLAINED.contains(refused.problem())) {
        throw new AssertionError("Acceptance was refused: " + refused.problem());
      }
    }
    return answers;
  }

  private List<OperationResult<Enqueued>> ask(List<Request> requests) {
    return Retries.ask(() -> stage.acceptance().enqueueAll(requests));
  }
}

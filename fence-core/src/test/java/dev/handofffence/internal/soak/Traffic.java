package dev.handofffence.internal.soak;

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

/** Continuously enqueues jobs, retrying each request until it gets a response. */
final class Traffic {

  private static final List<ProviderSafety> SAFETIES = List.of(ProviderSafety.values());

  private static final int MAX_PENDING = 150;
  private static final int MAX_BATCH_SIZE = 30;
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

  private final SoakContext context;
  private final Random random;
  private volatile boolean stopped;
  private int made;

  Traffic(SoakContext context, long seed) {
    this.context = context;
    this.random = new Random(seed);
  }

  void stop() {
    stopped = true;
  }

  /** Runs until stopped and returns the number of requests. */
  int run() {
    while (!stopped) {
      if (pending() < MAX_PENDING) {
        accept(Stream.generate(this::request).limit(1 + random.nextInt(MAX_BATCH_SIZE)).toList());
      }
      Retries.pause(100);
    }
    return made;
  }

  private int pending() {
    return Retries.retry(
        () ->
            Integer.parseInt(context.database.queryValue("SELECT count(*) FROM durable.dispatch")));
  }

  private Request request() {
    String name = "notice-" + ++made;
    ProviderSafety safety = SAFETIES.get(random.nextInt(SAFETIES.size()));
    WorkRequest<String, String> request =
        SoakWork.definition(safety, context.deployment())
            .request(name, name)
            .priority(random.nextInt(10));
    return new Request(
        context.anyScope(random),
        switch (random.nextInt(10)) {
          case 0 -> request.delay(Duration.ofMillis(random.nextInt(2_000)));
          case 1 -> request.deadline(Instant.now().plusMillis(random.nextInt(5_000)));
          case 2 -> request.retryPolicy(PLAN);
          default -> request;
        });
  }

  /** Repeats some requests so that the checker can compare the results. */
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
    context.observations.enqueued(
        request.scope() + "/" + request.work().contract().name() + "/" + request.work().key(),
        work,
        request.work().delay(),
        request.work().deadline().orElse(null));
    context.enqueuedJobs.add(new SoakContext.EnqueuedJob(request.scope(), work));
  }

  /** Enqueues in the active epoch, tolerating refusals that injected faults explain. */
  private List<OperationResult<Enqueued>> answers(List<Request> requests) {
    List<OperationResult<Enqueued>> answers = retry(requests);
    while (answers.contains(OperationResult.<Enqueued>failure(Problem.EPOCH_MISMATCH))) {
      Retries.pause(50);
      answers = retry(requests);
    }
    for (OperationResult<Enqueued> answer : answers) {
      if (answer instanceof OperationResult.Failure<Enqueued> refused
          && !EXPLAINED.contains(refused.problem())) {
        throw new AssertionError("Acceptance was refused: " + refused.problem());
      }
    }
    return answers;
  }

  private List<OperationResult<Enqueued>> retry(List<Request> requests) {
    return Retries.retry(() -> context.enqueuer().enqueueAll(requests));
  }
}

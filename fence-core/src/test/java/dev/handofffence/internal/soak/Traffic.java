package dev.handofffence.internal.soak;

import dev.handofffence.EnqueueResult;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.RetryPolicy;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkRequest;
import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkFilter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/** Continuously enqueues jobs for the soak test, retrying each request until it gets a response. */
final class Traffic {

  private static final List<ProviderSafety> SAFETIES = List.of(ProviderSafety.values());

  private static final int MAX_UNFINISHED_JOBS = 150;
  private static final int MAX_BATCH_SIZE = 30;
  private static final RetryPolicy OWN_RETRY_POLICY =
      RetryPolicy.maxAttempts(4)
          .backoff(Duration.ofMillis(700), Duration.ofSeconds(4))
          .maxAge(Duration.ofSeconds(20));
  private static final Set<Problem> EXPECTED_PROBLEMS =
      Set.of(Problem.SCOPE_DISABLED, Problem.DEADLINE_PASSED);

  private final SoakContext context;
  private final Random random;
  private volatile boolean stopped;
  private int requestCount;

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
      if (unfinishedJobs() < MAX_UNFINISHED_JOBS) {
        enqueue(context.randomScope(random), requests());
      }
      replaceFailed(context.randomScope(random), contract());
      endCooldownOfBatches(context);
      Retries.pause(100);
    }
    return requestCount;
  }

  /** A contract with batches has the default circuit, whose cooldown would take up the run. */
  static void endCooldownOfBatches(SoakContext context) {
    Retries.retry(() -> {
      context.database.execute(
          "UPDATE durable.provider_state SET open_until = now() WHERE open_until > now() AND provider = ANY ('{%s}')"
              .formatted(String.join(",", SoakContracts.BATCHES)));
      return true;
    });
  }

  private int unfinishedJobs() {
    return Retries.retry(() ->
        Integer.parseInt(context.database.queryValue("SELECT count(*) FROM durable.dispatch")));
  }

  /** Replaces a contract's failed jobs with those of any contract, while operators retry them. */
  private void replaceFailed(String scope, WorkContract<String, String> contract) {
    WorkFilter failed = WorkFilter.byState(WorkState.FAILED).scope(scope).contract(contract.name());
    List<WorkRequest<String, String>> requests =
        Retries.retry(() -> context.operator().list(failed, MAX_BATCH_SIZE)).stream()
            .map(job -> contract().request(job.key(), job.key()))
            .toList();
    try {
      Retries.retry(() -> context.queue().scope(scope).replaceAll(contract, requests));
    } catch (FenceException e) {
      if (e.problem() != Problem.SCOPE_DISABLED && e.problem() != Problem.EPOCH_MISMATCH) {
        throw e;
      }
    }
  }

  private WorkContract<String, String> contract() {
    int kind = random.nextInt(SAFETIES.size() + SoakContracts.BATCHES.size());
    return kind < SAFETIES.size()
        ? SoakContracts.testContract(SAFETIES.get(kind), context.deployment())
        : SoakContracts.batchContract(
            SoakContracts.BATCHES.get(kind - SAFETIES.size()), context.deployment());
  }

  /** Half of the batches have one contract, because only such jobs can share a handoff. */
  private List<WorkRequest<String, String>> requests() {
    Stream<WorkContract<String, String>> contracts =
        random.nextBoolean()
            ? Stream.generate(this::contract)
            : Stream.iterate(contract(), same -> same);
    return contracts.limit(1 + random.nextInt(MAX_BATCH_SIZE)).map(this::request).toList();
  }

  private WorkRequest<String, String> request(WorkContract<String, String> contract) {
    String name = "job-" + ++requestCount;
    WorkRequest<String, String> request = contract.request(name, name).priority(random.nextInt(10));
    return switch (random.nextInt(10)) {
      case 0 -> request.delay(Duration.ofMillis(random.nextInt(20_000)));
      case 1 -> request.deadline(Instant.now().plusMillis(random.nextInt(5_000)));
      case 2 -> request.retryPolicy(OWN_RETRY_POLICY);
      default -> request;
    };
  }

  /**
   * Enqueues a batch. One batch in ten is enqueued twice, so that the test can check that a
   * repeated request returns the same job.
   */
  private void enqueue(String scope, List<WorkRequest<String, String>> requests) {
    for (int times = random.nextInt(10) == 0 ? 2 : 1; times > 0; times--) {
      List<EnqueueResult> results = send(scope, requests);
      for (int i = 0; i < results.size(); i++) {
        record(scope, requests.get(i), results.get(i).workId());
      }
    }
  }

  private void record(String scope, WorkRequest<?, ?> request, UUID work) {
    context.observations.enqueued(
        scope + "/" + request.contract().name() + "/" + request.key(),
        work,
        request.delay(),
        request.deadline().orElse(null));
    context.enqueuedJobs.add(new SoakContext.EnqueuedJob(scope, work));
  }

  /**
   * Enqueues in the active epoch. Returns no results if the scope is disabled or a deadline has
   * already passed.
   */
  private List<EnqueueResult> send(String scope, List<WorkRequest<String, String>> requests) {
    while (true) {
      try {
        return Retries.retry(() -> context.queue().scope(scope).enqueueAllAndCommit(requests));
      } catch (FenceException e) {
        if (EXPECTED_PROBLEMS.contains(e.problem())) {
          return List.of();
        }
        if (e.problem() != Problem.EPOCH_MISMATCH) {
          throw e;
        }
        Retries.pause(50);
      }
    }
  }
}

package dev.handofffence.internal.chain;

import static dev.handofffence.generated.Tables.WORK;
import static dev.handofffence.generated.Tables.WORK_STATE;
import static java.util.Objects.requireNonNull;

import dev.handofffence.Effect;
import dev.handofffence.EnqueueResult;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.ReplaceResult;
import dev.handofffence.ReplaceResult.Status;
import dev.handofffence.WorkRequest;
import dev.handofffence.internal.chain.ChainSql.Candidate;
import dev.handofffence.internal.chain.ChainSql.Link;
import dev.handofffence.internal.enqueue.NewWork;
import dev.handofffence.internal.enqueue.QueueContext;
import dev.handofffence.internal.jobs.AnswerSql;
import dev.handofffence.internal.jobs.JobKey;
import dev.handofffence.internal.jobs.Jobs;
import dev.handofffence.internal.lifecycle.Answer;
import dev.handofffence.internal.lifecycle.Cause;
import dev.handofffence.internal.lifecycle.ChainRule;
import dev.handofffence.internal.sql.Enums;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.store.CanonicalDigest;
import dev.handofffence.internal.store.ProviderKey;
import dev.handofffence.internal.store.ScopeKey;
import dev.handofffence.internal.store.WorkReader;
import dev.handofffence.internal.validation.Arguments;
import dev.handofffence.internal.validation.ReplacementKeys;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * One call that replaces jobs of one contract and scope.
 *
 * <p>It locks only finished jobs that have no replacement. It therefore waits for no handoff, and
 * for no earlier job of a chain. That matters in a completion callback, which already holds its
 * job's lock, while a webhook for an earlier job may hold that one's and wait.
 */
public final class Replacer {
  private static final int MAX_REQUESTS = 10_000;
  private static final int INSERT_SIZE = 1_000;

  private record Result(Status status, @Nullable String newKey) implements ReplaceResult {

    @Override
    public Optional<String> key() {
      return Optional.ofNullable(newKey);
    }

    /** Omits application data. */
    @Override
    public String toString() {
      return status.name();
    }
  }

  private final QueueContext context;
  private final String scope;
  private final String contract;

  /** The requests, by the key of the old job. */
  private final Map<String, WorkRequest<?, ?>> requests = new LinkedHashMap<>();

  public Replacer(
      QueueContext context,
      String scope,
      String contract,
      List<? extends WorkRequest<?, ?>> replacements) {
    this.context = context;
    this.scope = scope;
    this.contract = contract;
    Arguments.between("replacements size", replacements.size(), 0, MAX_REQUESTS);
    for (WorkRequest<?, ?> request : replacements) {
      if (requests.put(unordered(request).key(), request) != null) {
        throw Arguments.invalid("two replacements must not have the same key");
      }
    }
  }

  /** Replaces the jobs in a transaction that holds the epoch and scope locks. */
  public List<ReplaceResult> replace(Connection transaction) throws SQLException {
    Map<String, ReplaceResult> results = new HashMap<>();
    List<Candidate> candidates = new ArrayList<>();
    for (Row job : ChainSql.find(transaction, scope, contract, List.copyOf(requests.keySet()))) {
      String key = job.get(WORK.IDEMPOTENCY_KEY);
      if (job.get(ChainSql.REPLACEMENT_KEY) != null) {
        results.put(key, new Result(Status.ALREADY_REPLACED, job.get(ChainSql.REPLACEMENT_KEY)));
      } else if (job.get(WORK.EFFECT) == null) { // it is unfinished, or has simply succeeded
        results.put(key, new Result(Status.MAY_HAVE_EFFECT, null));
      } else {
        UUID providerKey = ProviderKey.after(job.get(WORK.PROVIDER_KEY));
        candidates.add(
            new Candidate(job.get(WORK.WORK_ID), providerKey, requireNonNull(requests.get(key))));
      }
    }
    if (!candidates.isEmpty()) {
      enqueue(transaction, admit(transaction, candidates, results));
    }
    return requests.keySet().stream()
        .map(key -> results.getOrDefault(key, new Result(Status.NOT_FOUND, null)))
        .toList();
  }

  /** Locks the jobs, adds their results, and returns the links of those that may be replaced. */
  private List<Link> admit(
      Connection transaction, List<Candidate> candidates, Map<String, ReplaceResult> results)
      throws SQLException {
    Rows jobs = ChainSql.lock(transaction, scope, candidates);
    Map<UUID, Answer> answers = AnswerSql.read(transaction, jobs);
    List<Link> links = new ArrayList<>();
    for (Row job : jobs) {
      Candidate candidate = candidates.get(ChainSql.indexOf(job));
      Status status = status(job, Optional.ofNullable(answers.get(candidate.id())));
      String newKey = job.get(ChainSql.REPLACEMENT_KEY);
      if (status == Status.REPLACED) {
        NewWork replacement = encode(candidate);
        links.add(new Link(candidate.id(), replacement, earlierEffect(job)));
        newKey = replacement.request().key();
      }
      results.put(candidate.request().key(), new Result(status, newKey));
    }
    return links;
  }

  private static Status status(Row job, Optional<Answer> answer) {
    if (job.get(ChainSql.REPLACEMENT_KEY) != null) {
      return Status.ALREADY_REPLACED;
    } else if (job.get(ChainSql.HAS_EFFECT_ELSEWHERE)) {
      return Status.MAY_HAVE_EFFECT;
    }
    return ChainRule.admit(
        WorkReader.state(job.get(WORK_STATE.STATE)),
        answer.map(Answer::effect).orElse(Enums.of(Effect.class, job.get(WORK_STATE.EFFECT))),
        earlierEffect(job),
        job.get(WORK_STATE.CANCEL_REQUESTED_AT) != null);
  }

  private static Effect earlierEffect(Row job) {
    return job.get(WORK.EARLIER_EFFECT) == null
        ? Effect.NO
        : Enums.of(Effect.class, job.get(WORK.EARLIER_EFFECT));
  }

  private NewWork encode(Candidate candidate) {
    WorkRequest<?, ?> request = withKey(candidate.request(), keyOf(candidate.request()));
    return context
        .enqueuer()
        .encode(scope, unordered(context.listener().beforeEnqueue(request)))
        .withProviderKey(candidate.providerKey());
  }

  private void enqueue(Connection transaction, List<Link> links) throws SQLException {
    for (List<Link> batch : links.stream().gather(Gatherers.windowFixed(INSERT_SIZE)).toList()) {
      List<NewWork> jobs = batch.stream().map(Link::later).toList();
      if (context.enqueuer().enqueue(transaction, jobs).stream()
          .anyMatch(EnqueueResult::isDuplicate)) {
        throw new FenceException(
            Problem.IDEMPOTENCY_CONFLICT,
            "the job's key was used before, and retention still keeps that job's replacement");
      }
      ChainSql.link(transaction, batch);
    }
    Jobs.changeReplacements(
        transaction,
        links.stream()
            .filter(link -> link.earlierEffect() == Effect.UNKNOWN)
            .map(link -> JobKey.of(ScopeKey.of(scope), link.later().id()))
            .toList(),
        (_, _) -> Optional.of(new Cause.EarlierJob(Effect.UNKNOWN, /* isCanceled= */ false)));
  }

  private String keyOf(WorkRequest<?, ?> request) {
    byte[] digest =
        new CanonicalDigest("handoff-fence-replacement-key-1")
            .text(contract)
            .text(request.key())
            .sum();
    return ReplacementKeys.after(
        request.key(), ByteBuffer.wrap(digest).getInt(), request.contract().name());
  }

  private static WorkRequest<?, ?> unordered(WorkRequest<?, ?> request) {
    if (request.orderingKey().isPresent()) {
      throw Arguments.invalid(
          "a replacement must not have an ordering key, because it cannot take the old job's place"
              + " in that order");
    }
    return request;
  }

  private static <P, R> WorkRequest<P, R> withKey(WorkRequest<P, R> request, String key) {
    WorkRequest<P, R> copy =
        request
            .contract()
            .request(key, request.payload())
            .delay(request.delay())
            .priority(request.priority());
    copy = request.runAt().map(copy::runAt).orElse(copy);
    copy = request.deadline().map(copy::deadline).orElse(copy);
    copy = request.retryPolicy().map(copy::retryPolicy).orElse(copy);
    copy = request.description().map(copy::description).orElse(copy);
    for (Map.Entry<String, String> header : request.headers().entrySet()) {
      copy = copy.header(header.getKey(), header.getValue());
    }
    for (Map.Entry<String, String> label : request.labels().entrySet()) {
      copy = copy.label(label.getKey(), label.getValue());
    }
    return copy;
  }
}

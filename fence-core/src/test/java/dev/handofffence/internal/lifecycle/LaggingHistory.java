package dev.handofffence.internal.lifecycle;

import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;
import static dev.handofffence.internal.ledger.Fact.Source.APPLICATION;
import static dev.handofffence.internal.ledger.Fact.Source.RECONCILER;

import dev.handofffence.LookupDelay;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkState;
import dev.handofffence.internal.jobs.FactRows;
import dev.handofffence.internal.ledger.Declaration;
import dev.handofffence.internal.ledger.Fact;
import dev.handofffence.internal.lifecycle.LaggingProvider.Payment;
import dev.handofffence.operator.WorkConflict;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * One job's random life with a {@link LaggingProvider}. It stands in for the worker, so its lookups
 * must apply the same causes as {@code ReconciliationWriter}.
 */
final class LaggingHistory {
  private static final Duration LOOKUP_DELAY = Duration.ofMinutes(5);
  private static final Duration ROUND = Duration.ofMinutes(10);

  /** A state to which a failover can return, and the payment that a claim went on to create. */
  private record Commit(MemoryJob job, List<Change.Conflict> conflicts, List<Payment> created) {}

  final LaggingProvider provider = new LaggingProvider();
  final List<String> log = new ArrayList<>();
  private final List<Commit> commits = new ArrayList<>();
  private final List<Cause.Ended> unreported = new ArrayList<>();
  final boolean attemptsNamePayments;
  private final boolean lookupsNameDeclines;
  private SplittableRandom random;
  private ProviderSafety safety;
  private @Nullable Instant deployedAt;
  private MemoryJob job;
  private boolean hasRecovered;

  /** Runs a history. Each step has a seed of its own, so that steps can be left out. */
  LaggingHistory(long seed, List<Long> steps) {
    random = new SplittableRandom(seed);
    safety = random.nextBoolean() ? PROVIDER_KEYED : RECONCILE_BEFORE_RETRY;
    attemptsNamePayments = random.nextBoolean();
    lookupsNameDeclines = random.nextBoolean();
    job = MemoryJob.enqueue(safety, random.nextInt(1, 8), null);
    commits.add(new Commit(job, List.of(), List.of()));
    log.add(
        safety
            + ", attempts name payments: "
            + attemptsNamePayments
            + ", lookups name declines: "
            + lookupsNameDeclines);
    for (long step : steps) {
      random = new SplittableRandom(step);
      step();
    }
    random = new SplittableRandom(seed);
    recover();
  }

  JobRow row() {
    return job.row();
  }

  boolean has(WorkConflict.Kind kind) {
    return commits.stream()
        .flatMap(each -> each.conflicts.stream())
        .anyMatch(each -> each.kind() == kind);
  }

  private void step() {
    switch (random.nextInt(24)) {
      case 0 -> command("cancel", new Cause.Cancel());
      case 1 -> command("retry", new Cause.Retry());
      case 2, 3, 4, 5 -> retryIfStopped();
      case 6 -> failOver();
      case 7 -> deploy();
      case 8 -> pick(provider.payments).ifPresent(each -> each.isVisible = true);
      case 9 -> pick(provider.payments).ifPresent(this::webhook);
      case 10, 11 -> pick(unreported).ifPresent(this::report);
      case 12, 13, 14 -> {
        int hours = random.nextInt(10, 40);
        log.add("wait " + hours + " h");
        job = job.after(Duration.ofHours(hours));
      }
      default -> work();
    }
  }

  /** The provider catches up, but sends no more webhooks. Silent workers stay silent. */
  private void recover() {
    log.add("the provider recovers");
    hasRecovered = true;
    provider.payments.forEach(each -> each.isVisible = true);
    for (int i = 0; i < 5; i++) {
      work();
      job = job.after(Duration.ofDays(i));
    }
  }

  private void retryIfStopped() {
    if (row().is(WorkState.FAILED) || row().is(WorkState.CANCELED)) {
      command("retry", new Cause.Retry());
    }
  }

  private void failOver() {
    int lost = random.nextInt(random.nextBoolean() ? commits.size() : Math.min(6, commits.size()));
    for (int i = 0; i < lost; i++) {
      Commit last = commits.remove(commits.size() - 1);
      last.created.forEach(each -> each.wasRequestLost = true);
    }
    job = job.after(Duration.ofSeconds(1)).failOverTo(commits.get(commits.size() - 1).job);
    note("failover");
  }

  private void deploy() {
    safety = safety == PROVIDER_KEYED ? RECONCILE_BEFORE_RETRY : PROVIDER_KEYED;
    deployedAt = now();
    log.add("deploy " + safety);
  }

  private void webhook(Payment payment) {
    command("webhook " + payment, new Cause.Reported(fact(payment, APPLICATION, payment.id)));
  }

  private void report(Cause.Ended attempt) {
    unreported.remove(attempt);
    command("attempt " + attempt.generation() + " reports " + attempt.exit(), attempt);
  }

  // The worker

  private void work() {
    job = job.after(ROUND);
    if (job.job().needsReview()
        || row().is(WorkState.LEASED)
        || (row().is(WorkState.READY) && !job.isClaimable())) {
      apply(new Cause.Review());
    }
    if (job.isClaimable()) {
      attempt();
    } else if (row().is(WorkState.SUSPENDED) && Instants.reaches(now(), row().reconcileAt)) {
      reconcile();
      note("reconciled");
    }
  }

  private void attempt() {
    List<Payment> created = new ArrayList<>();
    job = job.claim(safety);
    commits.add(new Commit(job, List.of(), created));
    if (!now()
        .isBefore(
            job.job().ledger().runningAttemptSendsUntil(MemoryJob.TIMEOUT, row().generation))) {
      end(Exit.REQUEUED);
    } else {
      job = job.handOff();
      commits.add(new Commit(job, List.of(), List.of()));
      int known = provider.payments.size();
      Cause.Ended attempt = send();
      created.addAll(provider.payments.subList(known, provider.payments.size()));
      unreported.add(attempt);
      if (hasRecovered || random.nextInt(3) > 0) {
        report(attempt);
      }
    }
  }

  private Cause.Ended send() {
    int generation = row().generation;
    Exit timeout = random.nextBoolean() ? Exit.AMBIGUOUS : Exit.RECONCILE;
    if (random.nextInt(8) == 0) {
      note("attempt " + generation + " never arrives");
      return job.report(generation, timeout, null);
    }
    Payment payment = provider.receive(now(), safety == PROVIDER_KEYED, random.nextInt(5) < 3);
    payment.isVisible |= hasRecovered || random.nextInt(8) < (payment.isPaid ? 1 : 5);
    note("attempt " + generation + " gets " + payment);
    Exit answer = payment.isPaid ? Exit.SUCCEEDED : Exit.REJECTED;
    return random.nextInt(6) < (payment.isPaid && provider.charges().size() == 1 ? 1 : 3)
        ? job.report(generation, answer, attemptsNamePayments ? payment.id : null)
        : job.report(generation, timeout, null);
  }

  private void reconcile() {
    List<Fact> found = search();
    if (found.stream().anyMatch(Fact::isSuccess)) {
      apply(found.size() > 1 ? new Cause.Found(found, Map.of()) : new Cause.Resolved(found.get(0)));
      return;
    }
    Fact nothing = FactRows.reported(FactRows.Kind.NOT_FOUND, RECONCILER, null, null, null);
    List<Fact> answers =
        (found.isEmpty() ? List.of(nothing) : found)
            .stream().map(each -> each.foundBy(declaration())).toList();
    Job before = job.job();
    var start = new LookupStart(now(), before.revision(), row().reference);
    var lookup =
        Lookup.of(
            before, answers, start, MemoryJob.LEASE, LookupDelay.atMost(LOOKUP_DELAY), List.of());
    lookup.rejectionsFor(before).ifPresent(this::apply);
    lookup.conclusionFor(before, job.job()).ifPresent(this::apply);
  }

  private List<Fact> search() {
    List<Payment> found = provider.search();
    log.add("lookup " + found);
    return found.stream()
        .map(each -> fact(each, RECONCILER, each.isPaid || lookupsNameDeclines ? each.id : null))
        .toList();
  }

  private void end(Exit exit) {
    report(job.report(row().generation, exit, null));
  }

  // The store

  private void command(String name, Cause cause) {
    apply(cause);
    note(name);
  }

  private void apply(Cause cause) {
    job = job.readWith(new Job.Route(declaration(), deployedAt, LookupDelay.atMost(LOOKUP_DELAY)));
    if (job.refusal(cause) == null) {
      Change change = job.change(cause);
      if (!change.isEmpty()) {
        job = job.write(change);
        commits.add(new Commit(job, change.conflicts(), List.of()));
      }
    }
  }

  private void note(String event) {
    log.add(event + " -> #" + commits.size() + " " + row().label() + " " + row().effect);
  }

  private Declaration declaration() {
    return MemoryJob.declaration(safety, now());
  }

  private Instant now() {
    return job.job().now();
  }

  private <T> Optional<T> pick(List<T> values) {
    return values.isEmpty()
        ? Optional.empty()
        : Optional.of(values.get(random.nextInt(values.size())));
  }

  private static Fact fact(Payment payment, Fact.Source source, @Nullable String reference) {
    return payment.isPaid
        ? FactRows.reported(FactRows.Kind.APPLIED, source, reference, null, null)
        : FactRows.reported(FactRows.Kind.REJECTED, source, reference, "declined", null);
  }
}

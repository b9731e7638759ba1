package dev.handofffence.batch;

import static dev.handofffence.fixture.WorkerFixture.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Amount;
import dev.handofffence.Evidence;
import dev.handofffence.LookupDelay;
import dev.handofffence.Outcome;
import dev.handofffence.TransferStatus;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.operator.WorkFilter;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

/** Sends files of EUR 10 payouts, and lets a test speak for the bank. All have the runtime role. */
abstract class FileFixture extends BatchFixture {

  static final Duration FIVE_DAYS = Duration.ofDays(5);
  static final Callable<WorkExit<Void>> ACCEPTS = () -> Outcome.accepted(FIVE_DAYS);
  static final Callable<WorkExit<Void>> REFUSES_THE_CONNECTION =
      () -> WorkExit.retryBeforeEffect("refused");
  static final Callable<WorkExit<Void>> TIMES_OUT =
      () -> {
        throw new SocketTimeoutException();
      };

  final WorkContract<Integer, Void> contract = payouts.contract.amount(_ -> euros(10));
  final List<String> files = new CopyOnWriteArrayList<>();
  final List<Integer> fileSizes = new CopyOnWriteArrayList<>();

  LookupDelay delay = LookupDelay.unbounded();
  volatile Evidence<Void> found = Evidence.notFound();

  static Amount euros(int euros) {
    return Amount.ofMinorUnits(euros * 100L, "EUR");
  }

  /** Enqueues the payouts from 1 on, and uploads them. */
  String send(int count, Callable<WorkExit<Void>> bank) {
    queue.enqueueAllAndCommit(
        IntStream.rangeClosed(1, count).mapToObj(i -> contract.request("" + i, i)).toList());
    return upload(bank);
  }

  /** Uploads the ready payouts, and returns the file's ID. */
  String upload(Callable<WorkExit<Void>> bank) {
    int before = files.size();
    runDue(bank);
    assertThat(files).hasSize(before + 1);
    return files.getLast();
  }

  void runDue(Callable<WorkExit<Void>> bank) {
    store.database.execute(
        "UPDATE durable.dispatch SET due_at = now() WHERE state = 'ready'; DELETE FROM durable.provider_state");
    worker(
            WorkDefinition.of(contract)
                .authorize((_, _) -> true)
                .sendBatch(
                    100,
                    Duration.ZERO,
                    (fileId, jobs) -> {
                      files.add(fileId);
                      fileSizes.add(jobs.size());
                      WorkExit<Void> exit = bank.call();
                      return _ -> exit;
                    })
                .reconcile(delay, (_, _) -> found))
        .runOnce(100, TIMEOUT);
  }

  /** Lets days pass, and looks up the jobs that wait. */
  void passDays(int days) {
    store.database.execute(
        """
        UPDATE durable.dispatch
        SET reconcile_at = now(), due_at = due_at - wait, quiet_since = quiet_since - wait
        FROM (SELECT interval '%d days' AS wait) w WHERE state = 'suspended'
        """
            .formatted(days));
    runDue(ACCEPTS);
  }

  void retry() {
    assertThat(store.operator().retry(WorkFilter.all().includingRejected(), AUDIT).changed())
        .isPositive();
  }

  TransferStatus status(int job, Outcome<?> outcome) {
    return TransferStatus.of(job(job).providerKey().toString().replace("-", ""), outcome)
        .amount(euros(10));
  }

  TransferStatus paid(int job, String id) {
    return status(job, Outcome.applied(null, id));
  }

  TransferStatus declined(int job, String reason, String id) {
    return status(job, Outcome.rejected(reason, id));
  }

  TransferStatus returned(int job, String reason, String id) {
    return status(job, Outcome.reversed(reason, id));
  }

  /** Reports statuses, of which only {@code AC04} is final. A repetition must change nothing. */
  List<TransferStatus> report(TransferStatus... statuses) {
    List<TransferStatus> unapplied =
        queue.reportStatuses(contract, Set.of("AC04"), List.of(statuses));
    String facts = facts();
    assertThat(queue.reportStatuses(contract, Set.of("AC04"), List.of(statuses)))
        .isEqualTo(unapplied);
    assertThat(facts()).as("facts after a repetition").isEqualTo(facts);
    return unapplied;
  }

  String facts() {
    return store.database.queryValue("SELECT count(*) FROM durable.outcome");
  }

  Work<Integer, Void> job(int key) {
    return queue.find(contract, "" + key).orElseThrow();
  }

  /** Checks the jobs from 1 on, and that nothing is in conflict. */
  void assertJobs(String... expected) {
    assertThat(
            IntStream.rangeClosed(1, expected.length)
                .mapToObj(this::job)
                .map(it -> it.state() + "/" + it.effect()))
        .containsExactly(expected);
    assertThat(store.operator().conflicts()).isEmpty();
  }
}

package dev.handofffence.test;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.LookupDelay;
import dev.handofffence.Outcome;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkDefinition.BatchCall;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkReconciler;
import dev.handofffence.WorkState;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs correct and wrong jobs that use {@code sendBatch} or {@code Outcome.accepted}. */
@FenceTest(migrations = {})
class BatchJobsTest {

  private static final WorkContract<Long, String> PAYOUT =
      WorkContract.of("payout", Long.class, String.class, RECONCILE_BEFORE_RETRY);
  private static final Duration DAYS = Duration.ofDays(4);

  record Line(String id, boolean isPaid) {
    Outcome<String> outcome() {
      return isPaid ? Outcome.applied(id, id) : Outcome.rejected("closed_account", id);
    }
  }

  private final FakeProvider<Line> bank =
      FakeProvider.unkeyed(() -> new Line("tr_" + UUID.randomUUID(), true));
  private final List<Integer> fileSizes = new CopyOnWriteArrayList<>();
  private final TestWorker worker;
  private final WorkQueue queue;

  BatchJobsTest(TestWorker worker, WorkQueue queue) {
    this.worker = worker;
    this.queue = queue;
  }

  @Test
  void runDue_sendsFullBatches() {
    worker.register(payout(this::byKey));
    enqueue(250, Duration.ZERO);

    worker.runDue();

    assertThat(fileSizes).containsExactlyInAnyOrder(100, 100, 50);
    assertThat(bank.effects()).hasSize(250).doesNotHaveDuplicates();
    assertThat(worker.enqueued(PAYOUT))
        .allSatisfy(job ->
            assertThat(job.reference()).contains(bank.effectsOf(job.providerKey()).get(0).id()));
  }

  @Test
  void run_takesTheOtherDueJobsAlong() {
    enqueue(2, Duration.ZERO);

    worker.register(payout(this::byKey)).run(PAYOUT.request("last", 1L));

    assertThat(fileSizes).containsExactly(3);
  }

  @Test
  void advance_sendsTheJobsOfACutOffTogether_andAlsoTheirRetries() {
    worker.register(
        payout(jobs -> {
          if (fileSizes.isEmpty()) {
            fileSizes.add(jobs.size());
            return job -> WorkExit.retryBeforeEffect("bank_closed");
          }
          return byKey(jobs);
        }));
    enqueue(20, Duration.ofHours(5));

    worker.advance(Duration.ofHours(6));

    assertThat(fileSizes).containsExactly(20, 20);
  }

  @Test
  void lostResponse_isLookedUpForEachJob() {
    worker.register(payout(this::byKey));
    enqueue(3, Duration.ZERO);
    bank.dropResponse();

    worker.advance(Duration.ofMinutes(5));

    assertThat(fileSizes).containsExactly(3);
    assertThat(worker.enqueued(PAYOUT)).extracting(Work::effect).containsOnly(Effect.YES);
  }

  @Test
  void acceptedJob_isPendingUntilAdvanceReachesItsLookup() {
    worker.register(payout(this::accepting));
    enqueue(3, Duration.ZERO);

    worker.advance(Duration.ofHours(1));
    assertThat(worker.enqueued(PAYOUT)).extracting(Work::state).containsOnly(WorkState.PENDING);

    worker.advance(Duration.ofDays(2));
    assertThat(worker.enqueued(PAYOUT)).extracting(Work::effect).containsOnly(Effect.YES);
    assertThat(fileSizes).containsExactly(3);
  }

  @Nested
  @Tag("slow")
  class WithAFake {

    @Test
    void answersFoundByKey_pass() {
      bank.mayDecline(() -> new Line("tr_declined", false));

      verify(payout(BatchJobsTest.this::byKey));

      assertThat(fileSizes).contains(1, 3);
    }

    @Test
    void acceptedFile_passes() {
      verify(payout(BatchJobsTest.this::accepting));

      assertThat(fileSizes).contains(3);
    }

    @Test
    void oneIdForTheWholeFile_passes() {
      var manual = WorkContract.of("payout", Long.class, String.class, MANUAL_RESOLUTION);
      worker.register(
          WorkDefinition.of(manual)
              .alwaysAuthorized()
              .sendBatch(
                  2,
                  Duration.ZERO,
                  jobs -> {
                    fileSizes.add(jobs.size());
                    Line file = bank.call(UUID.randomUUID());
                    return job -> file.outcome();
                  }));

      worker.verifyFailureModes(manual.request("payout", 1L), bank);

      assertThat(fileSizes).contains(2);
    }

    @Test
    void answersFoundByPosition_areMixedUp() {
      assertFinds(
          Mistake.MIXED_UP,
          payout(jobs -> {
            List<Line> lines = List.copyOf(upload(jobs).values());
            return job -> lines.get(List.copyOf(jobs).indexOf(job)).outcome();
          }));
    }

    @Test
    void declineForAnotherJob_isMixedUpEvenWithoutReferences() {
      bank.mayDecline(() -> new Line("tr_declined", false));

      assertFinds(
          Mistake.MIXED_UP,
          payout(jobs -> {
            var lines = upload(jobs).values().iterator();
            return job -> lines.next().isPaid() ? Outcome.applied(null) : Outcome.rejected("no");
          }));
    }

    @Test
    void reconcilerThatTakesTheFilesLastLine_isMixedUp() {
      assertFinds(
          Mistake.MIXED_UP,
          payout(
              BatchJobsTest.this::byKey,
              (job, cancellation) ->
                  bank.effects().contains(job.providerKey())
                      ? find(bank.effects().get(bank.effects().size() - 1))
                      : Evidence.notFound()));
    }

    @Test
    void missingAnswerTakenForADecline_isFound() {
      assertFinds(
          Mistake.UNREPORTED_EFFECT,
          payout(jobs -> {
            Map<UUID, Line> lines = upload(jobs);
            return job ->
                lines.containsKey(job.providerKey())
                    ? lines.get(job.providerKey()).outcome()
                    : Outcome.rejected("not_listed");
          }));
    }

    @Test
    void retryThatOnlyALargeFileGets_isFound() {
      assertFinds(
          Mistake.SENT_TWICE,
          payout(jobs -> {
            try {
              return accepting(jobs);
            } catch (IllegalStateException e) {
              if (jobs.size() == 1) {
                throw e;
              }
              jobs.forEach(job -> upload(Set.of(job))); // to isolate a bad line
              return job -> Outcome.accepted(DAYS);
            }
          }));
    }

    @Test
    void linesLeftOverFromAFailedUpload_areFound() {
      List<UUID> lines = new ArrayList<>();

      assertFinds(
          Mistake.FOREIGN_KEY,
          payout(jobs -> {
            jobs.forEach(job -> lines.add(job.providerKey()));
            bank.callAll(lines);
            lines.clear();
            return job -> Outcome.accepted(DAYS);
          }));
    }

    @Test
    void acceptedJobThatTheFileLacks_isFound() {
      assertFinds(
          Mistake.FALSELY_ACCEPTED, payout(jobs -> accepting(Set.of(jobs.iterator().next()))));
    }

    @Test
    @Tag("nightly")
    void singleJobThatIsAcceptedAfterATimeout_isFound() {
      assertFinds(
          Mistake.FALSELY_ACCEPTED,
          WorkDefinition.of(PAYOUT)
              .alwaysAuthorized()
              .send(job -> {
                try {
                  bank.call(job.providerKey());
                } catch (IllegalStateException e) {
                  // hopes that tomorrow's report will tell
                }
                return Outcome.accepted(DAYS);
              })
              .reconcile(LookupDelay.unbounded(), (job, cancellation) -> find(job.providerKey())));
    }

    @Test
    @Tag("nightly")
    void requestsThatCannotShareABatch_areRefused() {
      worker.allowUnlockedAuthorization(PAYOUT);
      var onlyOneKey =
          WorkDefinition.of(PAYOUT)
              .authorize((tx, job) -> job.key().equals("payout"))
              .sendBatch(100, Duration.ZERO, BatchJobsTest.this::byKey)
              .reconcile(LookupDelay.unbounded(), (job, cancellation) -> find(job.providerKey()));

      assertThatThrownBy(() -> verify(onlyOneKey))
          .isInstanceOf(AssertionError.class)
          .hasMessageContainingAll("sent together", "FAILED (denied)", "supplier");
    }

    private void assertFinds(Mistake mistake, WorkDefinition<Long, String> definition) {
      assertReports(mistake, () -> verify(definition));
    }

    private void verify(WorkDefinition<Long, String> definition) {
      worker.register(definition).verifyFailureModes(PAYOUT.request("payout", 1L), bank);
    }
  }

  /** The stub books one transfer for each line of a file, and answers in reverse order. */
  @Nested
  @Tag("slow")
  class WithAProxy {

    private final HttpClient http = HttpClient.newHttpClient();
    private final List<String> books = new CopyOnWriteArrayList<>();
    private String url = "";

    @Test
    void answersFoundByKey_pass() throws IOException {
      verify(this::byKey);

      assertThat(fileSizes).contains(1, 3);
      assertThat(books).extracting(line -> line.split(" ", -1)[0]).doesNotHaveDuplicates();
    }

    @Test
    @Tag("nightly")
    void answersFoundByPosition_areMixedUp() {
      assertReports(
          Mistake.MIXED_UP,
          () ->
              verify(jobs -> {
                List<String> lines = post(jobs);
                return job -> outcome(lines.get(List.copyOf(jobs).indexOf(job)));
              }));
    }

    @Test
    void retryOfALargeFile_isFound() {
      assertReports(
          Mistake.CLIENT_REPEATED,
          () ->
              verify(jobs -> {
                try {
                  return byKey(jobs);
                } catch (IOException e) {
                  return jobs.size() > 1 ? byKey(jobs) : job -> null;
                }
              }));
    }

    private Function<Work<Long, String>, WorkExit<String>> byKey(Set<Work<Long, String>> jobs)
        throws IOException, InterruptedException {
      List<String> lines = post(jobs);
      return job -> outcomes(lines, job).get(0);
    }

    private List<String> post(Set<Work<Long, String>> jobs)
        throws IOException, InterruptedException {
      fileSizes.add(jobs.size());
      String file = String.join("\n", keys(jobs).stream().map(UUID::toString).toList());
      var request = HttpRequest.newBuilder(URI.create(url)).POST(BodyPublishers.ofString(file));
      var response = http.send(request.build(), BodyHandlers.ofString());
      if (response.statusCode() != 200) {
        throw new IOException("HTTP " + response.statusCode());
      }
      return response.body().lines().toList();
    }

    private List<Outcome<String>> outcomes(List<String> lines, Work<?, ?> job) {
      return lines.stream()
          .filter(line -> line.startsWith(job.providerKey().toString()))
          .map(this::outcome)
          .toList();
    }

    private Outcome<String> outcome(String line) {
      return Outcome.applied(null, line.split(" ", -1)[1]);
    }

    private void book(HttpExchange exchange) throws IOException {
      try (exchange) {
        List<String> lines = new ArrayList<>();
        new String(exchange.getRequestBody().readAllBytes(), UTF_8)
            .lines()
            .forEach(key -> lines.add(key + " tr_" + UUID.randomUUID()));
        books.addAll(lines);
        Collections.reverse(lines);
        byte[] body = String.join("\n", lines).getBytes(UTF_8);
        exchange.sendResponseHeaders(200, body.length);
        exchange.getResponseBody().write(body);
      }
    }

    private void verify(BatchCall<Set<Work<Long, String>>, Long, String> call) throws IOException {
      var stub = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
      stub.createContext("/", this::book);
      stub.start();
      try (var proxy = ProviderProxy.to("http://localhost:" + stub.getAddress().getPort())) {
        url = proxy.maxDelay(Duration.ZERO).url() + "/files";
        worker.register(payout(call, (job, cancellation) -> Evidence.allOf(outcomes(books, job))));
        worker.verifyFailureModes(PAYOUT.request("payout", 1L), proxy);
      } finally {
        stub.stop(0);
      }
    }
  }

  /** Expects a report that begins with the mistake. */
  private static void assertReports(Mistake mistake, ThrowingCallable verification) {
    assertThatThrownBy(verification)
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("RECONCILE_BEFORE_RETRY.\n\n" + mistake.symptom());
  }

  private Function<Work<Long, String>, WorkExit<String>> byKey(Set<Work<Long, String>> jobs) {
    Map<UUID, Line> lines = upload(jobs);
    return job ->
        lines.containsKey(job.providerKey()) ? lines.get(job.providerKey()).outcome() : null;
  }

  private Function<Work<Long, String>, WorkExit<String>> accepting(Set<Work<Long, String>> jobs) {
    upload(jobs);
    return job -> Outcome.accepted(DAYS);
  }

  private Map<UUID, Line> upload(Set<Work<Long, String>> jobs) {
    fileSizes.add(jobs.size());
    return bank.callAll(keys(jobs));
  }

  private static List<UUID> keys(Set<Work<Long, String>> jobs) {
    return jobs.stream().map(Work::providerKey).toList();
  }

  private Evidence<String> find(UUID providerKey) {
    return Evidence.allOf(bank.effectsOf(providerKey).stream().map(Line::outcome).toList());
  }

  private WorkDefinition<Long, String> payout(
      BatchCall<Set<Work<Long, String>>, Long, String> call) {
    return payout(call, (job, cancellation) -> find(job.providerKey()));
  }

  private static WorkDefinition<Long, String> payout(
      BatchCall<Set<Work<Long, String>>, Long, String> call,
      WorkReconciler<Long, String> reconciler) {
    return WorkDefinition.of(PAYOUT.sendTimeLimit(Duration.ofMinutes(5)))
        .alwaysAuthorized()
        .sendBatch(100, Duration.ofMinutes(1), call)
        .reconcile(LookupDelay.atMost(Duration.ofMinutes(1)), reconciler);
  }

  private void enqueue(int count, Duration delay) {
    queue.enqueueAllAndCommit(
        IntStream.range(0, count)
            .mapToObj(i -> PAYOUT.request("payout-" + i, 1L).delay(delay))
            .toList());
  }
}

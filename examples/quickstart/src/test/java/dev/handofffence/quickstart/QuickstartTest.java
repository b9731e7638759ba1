package dev.handofffence.quickstart;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Effect;
import dev.handofffence.postgres.LocalPostgres;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the demo, and checks what its reader sees against the provider's records. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class QuickstartTest {

  private static final String COMPARISON = "mvn -q compile -Pstrategies -pl :comparison -am";

  private final List<String> lines = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Void> enter = new CompletableFuture<>();
  private LocalPostgres server;
  private Simulation simulation;
  private Stories stories;

  @BeforeEach
  void start() throws IOException {
    server = LocalPostgres.launch(Map.of());
    simulation = new Simulation(server);
    stories = new Stories(simulation, lines::add);
  }

  @AfterEach
  void stop() {
    enter.complete(null);
    simulation.close();
    server.close();
    assertThat(ProcessHandle.current().children().map(p -> p.info().commandLine().orElse("")))
        .noneMatch(command -> command.contains(WorkerMain.class.getName()));
  }

  @Test
  @Tag("slow")
  void demo_tellsThreeStories_andEndsWithTheNextCommands() throws IOException {
    Main.tell(stories, false);

    assertThat(output())
        .containsSubsequence(
            "1. The worker is killed after the charge",
            "the worker is killed. 1 unknown",
            "does not send the request. 1 unknown",
            "finds the charge. 1 yes",
            "shows the order as paid",
            "2. Three more payments start",
            "Nothing changes: the check passes. 1 yes",
            "revokes the authorization: the check fails. 0 no",
            "cancels the job: the check fails. 0 no",
            "3. The worker is killed after that check",
            "the worker is killed. 0 unknown",
            "does not send the request. 0 unknown",
            "finds no charge. 0 unknown",
            "runs again, and sends the request. 1 yes",
            "shows the order as paid",
            "mvn -q -Pquickstart -Dconsole")
        .endsWith(COMPARISON);
    assertThat(Path.of("../../docs/comparison.md")).content().contains(COMPARISON);
    assertThat(List.of("order-1", "order-2", "order-3", "order-4", "order-5"))
        .map(simulation::charges)
        .containsExactly(1L, 1L, 0L, 0L, 1L);
  }

  /** One payment serves both readers, because it takes ten seconds until it needs a person. */
  @Test
  @Tag("nightly")
  void payment_waitsIfTheReaderLeaves_andIsChargedOnceIfTheyFollowTheInstructions()
      throws Exception {
    String order = stories.killBeforeTheRequest();

    new ReadersDecision(stories, order).follow(CompletableFuture.completedFuture(null));

    assertThat(output()).contains("You have not decided. 0 unknown");
    assertThat(simulation.job(order).needsAttention()).isTrue();

    lines.clear();
    Future<?> demo = letTheReaderDecide(order);
    Reader reader = new Reader(printedUrl());
    assertThat(output()).contains("Choose \"The effect did not happen\"");
    for (String status : List.of("succeeded", "failed", "scheduled", "retrying")) {
      simulation.await(
          "the console has a job that is " + status,
          () -> reader.open("/work?state=" + status).contains("href=\"/work/"));
    }
    reader.choose("The effect did not happen");
    awaitOutput("You let the job run again. 1 yes");
    enter.complete(null);
    demo.get();

    assertThat(output()).contains("That was right").doesNotContain("You have not decided");
    assertThat(simulation.charges(order)).isOne();
    assertThat(simulation.shop.status(order)).isEqualTo("paid");
  }

  @Test
  @Tag("nightly")
  void readerWhoCancelsAndThenClaimsACharge_isToldTheTruth() throws IOException {
    String order = stories.killBeforeTheRequest();
    var _ = letTheReaderDecide(order);
    Reader reader = new Reader(printedUrl());

    reader.choose("Cancel job");
    awaitOutput("You canceled the job. 0 unknown");
    reader.choose("The effect happened");
    awaitOutput("That was wrong");

    assertThat(output()).contains("You recorded that the card was charged. 0 yes");
    assertThat(simulation.charges(order)).isZero();
    assertThat(simulation.shop.status(order)).isEqualTo("paid");
  }

  @Test
  @Tag("nightly")
  void readerWhoClaimsARejection_canStillChargeOnce() throws IOException {
    String order = stories.killBeforeTheRequest();
    var _ = letTheReaderDecide(order);
    Reader reader = new Reader(printedUrl());

    reader.choose("The provider rejected it");
    awaitOutput("You ended the job without a charge. 0 no");
    awaitOutput("choose \"Retry now\"");
    reader.choose("Retry now");
    awaitOutput("You let the job run again. 1 yes");

    assertThat(simulation.job(order).effect()).isEqualTo(Effect.YES);
    assertThat(simulation.charges(order)).isOne();
  }

  @Test
  @Tag("slow")
  void workerThatExits_endsTheDemoAtOnceWithTheStepAndAdvice() {
    simulation.killWorker();

    assertThatThrownBy(stories::killAfterTheCharge)
        .isInstanceOf(GaveUpException.class)
        .hasMessageContainingAll(
            "waiting until the card is charged", "The worker exited", "WORKER_LOG");
  }

  private Future<?> letTheReaderDecide(String order) {
    FutureTask<Void> demo =
        new FutureTask<>(() -> {
          new ReadersDecision(stories, order).follow(enter);
          return null;
        });
    new Thread(demo, "demo").start();
    return demo;
  }

  private URI printedUrl() {
    awaitOutput("press Enter here");
    return URI.create(
        lines.stream()
            .map(String::strip)
            .filter(l -> l.startsWith("http"))
            .findAny()
            .orElseThrow());
  }

  private void awaitOutput(String text) {
    simulation.await("the demo prints '" + text + "'", () -> output().contains(text));
  }

  private String output() {
    return String.join("\n", lines).replaceAll(" +", " ");
  }
}

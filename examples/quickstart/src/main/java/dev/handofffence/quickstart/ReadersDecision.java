package dev.handofffence.quickstart;

import dev.handofffence.Effect;
import dev.handofffence.console.ConsoleServer;
import dev.handofffence.console.ConsoleUser;
import dev.handofffence.console.FenceConsole;
import dev.handofffence.operator.WorkView;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.EnumSet;
import java.util.Optional;
import java.util.concurrent.Future;

/** The end of part 3 with {@code -Dconsole}: the reader is the person for whom the job waits. */
record ReadersDecision(Stories stories, String order) {

  private enum Outcome {
    UNDECIDED(
        "You have not decided.",
        "The order stays unpaid. Handoff Fence would go on asking the provider, but would not send."),
    CANCELED_WHILE_UNKNOWN(
        "You canceled the job.",
        "That does not say whether the card was charged, so the job still waits for your answer."),
    PAID(
        "You let the job run again.",
        "That was right. The card was charged once, and the shop's database shows the order as paid."),
    WRONGLY_PAID(
        "You recorded that the card was charged.",
        "That was wrong: the shop's database shows the order as paid, but the card was never charged.\n"
            + "Handoff Fence believes the person who decides, so decide only with proof."),
    UNPAID(
        "You ended the job without a charge.",
        "The order stays unpaid. To charge the card after all, choose \"Retry now\" on the job's page.");

    private final String event;
    private final String comment;

    Outcome(String event, String comment) {
      this.event = event;
      this.comment = comment;
    }
  }

  /** Serves the console, and reports what becomes of the payment until the reader leaves. */
  void follow(Future<?> readerLeft) throws IOException {
    Simulation simulation = stories.simulation();
    OtherJobs.enqueue(simulation);
    try (ConsoleServer console = serveConsole()) {
      stories.explain(
          """
          You are that person. The provider's support has confirmed that it got no request.
          To record that answer, open the job in the web console:

             http://localhost:%s/work/%s

          Choose "The effect did not happen" (the effect is the charge), then "Preview", and confirm.
          The console also has other jobs to explore. To end the demo, press Enter here.\
          """
              .formatted(console.address().getPort(), simulation.job(order).workId()));
      Outcome shown = Outcome.UNDECIDED;
      boolean hasLeft = false;
      while (!hasLeft) {
        simulation.pause("you decide");
        hasLeft = readerLeft.isDone();
        Outcome outcome = outcome().orElse(shown);
        if (outcome != shown) {
          show(outcome);
          stories.explain("The console stays open until you press Enter.");
          shown = outcome;
        }
      }
      if (shown == Outcome.UNDECIDED && outcome().equals(Optional.of(shown))) {
        show(shown);
      }
    }
  }

  private ConsoleServer serveConsole() throws IOException {
    ConsoleUser reader = ConsoleUser.of("you", EnumSet.allOf(ConsoleUser.Permission.class));
    return ConsoleServer.start(
        FenceConsole.of(stories.simulation().database),
        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
        "",
        headers -> Optional.of(reader));
  }

  /** Returns empty while the job is on its way from one outcome to another. */
  private Optional<Outcome> outcome() {
    WorkView job = stories.simulation().job(order);
    if (job.needsAttention()) {
      boolean isCanceled = job.cancelRequestedAt().isPresent();
      return Optional.of(isCanceled ? Outcome.CANCELED_WHILE_UNKNOWN : Outcome.UNDECIDED);
    } else if (!stories.hasEnded(job)) {
      return Optional.empty();
    } else if (job.effect() != Effect.YES) {
      return Optional.of(Outcome.UNPAID);
    }
    boolean wasCharged = stories.simulation().charges(order) > 0;
    return Optional.of(wasCharged ? Outcome.PAID : Outcome.WRONGLY_PAID);
  }

  private void show(Outcome outcome) {
    stories.showHeader();
    stories.showRow(outcome.event, order);
    stories.explain(outcome.comment);
  }
}

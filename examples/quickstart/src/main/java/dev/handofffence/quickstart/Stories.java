package dev.handofffence.quickstart;

import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import dev.handofffence.quickstart.Breakpoints.Breakpoint;
import dev.handofffence.quickstart.Breakpoints.Point;
import java.io.IOException;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The three parts of the demo. In their tables, each count of charges is read from the provider,
 * and each answer from the library.
 */
record Stories(Simulation simulation, Consumer<String> out) {

  private static final String ROW = "   %-66s%-10s%s";

  void introduce() {
    out.accept(
        """

        Handoff Fence is a job queue for calls that cannot be undone. Here, a shop uses it to charge cards.
        Each payment is a job, and a separate process, the worker, runs it. The simulated payment provider
        has no idempotency keys, so it charges the card again if a request is repeated.
        The demo shortens the library's timeouts, so that you wait only a few seconds after each crash.\
        """);
  }

  void killAfterTheCharge() throws IOException {
    out.accept(
        """

        1. The worker is killed after the charge, before it can record the result.
           A queue that simply runs the job again would charge the card twice.\
        """);
    showHeader();
    String order;
    try (Breakpoint charged = simulation.breakpoints.set(Point.AFTER_CHARGE)) {
      order = simulation.placeOrder();
      simulation.await("the card is charged", charged::isReached);
      simulation.killWorker();
    }
    showRow("The provider charges the card, and the worker is killed.", order);

    try (Breakpoint lookup = simulation.breakpoints.set(Point.BEFORE_LOOKUP)) {
      takeOver(order);
      simulation.await("the new worker asks the provider", lookup::isReached);
    }
    awaitEnd(order);
    showRow("It asks the provider, which finds the charge.", order);
    showStatus(order);
  }

  void changeBeforeTheCheck() {
    out.accept(
        """

        2. Three more payments start, and two of them are called off just before their request.
           Right before each request, one database transaction checks that the job was not canceled, and
           runs the shop's own query to see whether the customer still authorizes the charge.\
        """);
    showHeader();
    change("Nothing changes", order -> {});
    change("The customer revokes the authorization", simulation.shop::revokeAuthorization);
    change(
        "The shop cancels the job",
        order -> simulation.shop.queue().cancel(ChargeCard.CONTRACT, order));
  }

  private void change(String description, Consumer<String> change) {
    String order;
    try (Breakpoint started = simulation.breakpoints.set(Point.BEFORE_HANDOFF)) {
      order = simulation.placeOrder();
      simulation.await("the worker starts the job", started::isReached);
      change.accept(order);
    }
    awaitEnd(order);
    showRow(description + ": " + decisionOf(simulation.job(order)) + ".", order);
  }

  private static String decisionOf(WorkView job) {
    if (job.state() == WorkState.SUCCEEDED) {
      return "the check passes";
    } else if (job.state() == WorkState.CANCELED || job.code().equals(Optional.of("denied"))) {
      return "the check fails";
    }
    return "the job ends with " + job.code().orElse("no code");
  }

  /** Returns the order, whose job waits for a person. */
  String killBeforeTheRequest() throws IOException {
    out.accept(
        """

        3. The worker is killed after that check, before it can send the request.
           In the database, this looks exactly like the crash in part 1.\
        """);
    showHeader();
    String order;
    try (Breakpoint checked = simulation.breakpoints.set(Point.AFTER_HANDOFF)) {
      order = simulation.placeOrder();
      simulation.await("the check has passed", checked::isReached);
      simulation.killWorker();
    }
    showRow("The check passes, and the worker is killed.", order);

    takeOver(order);
    simulation.await("the job needs a person", () -> simulation.job(order).needsAttention());
    showRow("It asks the provider, which finds no charge.", order);
    explain(
        """
        Handoff Fence cannot tell whether the request was never sent, or is still being processed.
        Sending it now could charge the card twice, so the job waits for a person.\
        """);
    return order;
  }

  /** Does through the API what the console's choice "The effect did not happen" does. */
  void playTheOperator(String order) {
    explain(
        "The demo now plays that person. The provider's support confirms that it got no request,\n"
            + "and the person records that answer. Only now may the job run again.");
    showHeader();
    simulation.operator.resolve(
        WorkFilter.byKey(order),
        Evidence.ruledOut(),
        AuditInfo.reason("the provider confirms that it got no request").actor("demo"));
    awaitEnd(order);
    showRow("The job runs again, and sends the request.", order);
    showStatus(order);
  }

  void conclude() {
    out.accept(
        """

        What Handoff Fence prevents
           - An automatic retry that charges the card twice (part 1).
           - A charge that was revoked or canceled before the check (part 2). A later revocation is too late.

        What that costs
           - Without idempotency keys, a crash or a timeout can leave a payment unpaid until a person decides
             (part 3). A queue that simply runs the job again would have completed this one without help.
           - Database work. In our benchmark, Handoff Fence runs about half as many payments per second as
             db-scheduler, a general-purpose job queue (docs/performance.md).

        To make the decision of part 3 yourself, in the web console:
           mvn -q -Pquickstart -Dconsole
        To compare Handoff Fence with db-scheduler over 200 payments (docs/comparison.md):
           mvn -q compile -Pstrategies -pl :comparison -am\
        """);
  }

  private void takeOver(String order) throws IOException {
    simulation.startNewWorker();
    simulation.await(
        "a new worker takes over", () -> simulation.job(order).state() != WorkState.LEASED);
    showRow("A new worker takes over the job, and does not send the request.", order);
  }

  private void awaitEnd(String order) {
    simulation.await("the job ends", () -> hasEnded(simulation.job(order)));
  }

  /** Whether the job has finished, and the shop's table agrees with it. */
  boolean hasEnded(WorkView job) {
    boolean isPaid = simulation.shop.status(job.key()).equals("paid");
    return job.state().isTerminal() && isPaid == (job.effect() == Effect.YES);
  }

  void showHeader() {
    out.accept("");
    out.accept(ROW.formatted("", "Actual", "Does the library say"));
    out.accept(ROW.formatted("", "charges", "that it was charged?"));
  }

  void showRow(String event, String order) {
    String effect = simulation.job(order).effect().name().toLowerCase(Locale.ROOT);
    out.accept(ROW.formatted(event, simulation.charges(order), effect));
  }

  private void showStatus(String order) {
    explain("The shop's database now shows the order as " + simulation.shop.status(order) + ".");
  }

  /** Prints an indented paragraph. */
  void explain(String text) {
    out.accept("");
    text.lines().forEach(line -> out.accept(line.isEmpty() ? "" : "   " + line));
  }
}

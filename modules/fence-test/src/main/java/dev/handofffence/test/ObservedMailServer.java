package dev.handofffence.test;

import dev.handofffence.test.DefaultFakeMailServer.Answer;
import dev.handofffence.test.FakeMailServer.Step;
import dev.handofffence.test.FaultScenario.Expectation;
import dev.handofffence.test.RecordedAttempt.Call;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Observes the messages that a job sends to a {@link FakeMailServer}. Only the dot that ends a
 * message in SMTP counts as a provider call, because nothing before it has an effect. As in {@link
 * ObservedProxy}, crashes and takeovers are injected before and after the call.
 */
final class ObservedMailServer implements ObservedProvider {

  private static final Answer DISCONNECT = new Answer("", false);

  private final DefaultFakeMailServer server;

  /** The answer that the current scenario gives once. */
  private final Map<Step, Answer> injected = new ConcurrentHashMap<>();

  ObservedMailServer(DefaultFakeMailServer server) {
    this.server = server;
  }

  @Override
  public void observe(ScenarioRun run, Runnable action) {
    injected.clear();
    server.withHandler((step, planned) -> handle(run, step, planned), action);
  }

  private Answer handle(ScenarioRun run, Step step, Answer planned) {
    RecordedAttempt attempt = run.sender().orElse(null);
    if (attempt == null) {
      return planned;
    } else if (attempt.hasCrashed()) {
      return DISCONNECT;
    }
    Answer fault = injected.remove(step);
    Answer answer = fault == null ? planned : fault;
    if (step == Step.END_OF_DATA) {
      Call call = attempt.called(DefaultFakeProvider.NO_KEY, "sent a message");
      call.reachedProvider = answer.takesMessage();
      call.causedEffect = answer.takesMessage();
      attempt.note(answer.takesMessage() ? "the server took it" : "the server did not take it");
    }
    return answer;
  }

  @Override
  public List<FaultScenario> scenarios(Faults faults, ScenarioResult baseline) {
    List<FaultScenario> scenarios = new ArrayList<>();
    scenarios.add(scenario("the server was unreachable", Step.GREETING, DISCONNECT));
    scenarios.add(
        scenario("a recipient was refused", Step.RECIPIENT, Answer.of("550 5.1.1 User unknown")));
    scenarios.add(
        scenario("the message was deferred", Step.END_OF_DATA, Answer.of("451 4.3.0 Try again")));
    scenarios.add(scenario("the message was lost", Step.END_OF_DATA, DISCONNECT));
    scenarios.add(scenario("the server's reply was lost", Step.END_OF_DATA, new Answer("", true)));
    scenarios.addAll(faults.aroundTheCall(baseline.run()));
    scenarios.add(faults.slowProvider(FaultPoint.RETURNED));
    return scenarios;
  }

  private FaultScenario scenario(String description, Step step, Answer answer) {
    return new FaultScenario(
        description, FaultPoint.STARTED, attempt -> injected.put(step, answer), Expectation.ANY);
  }

  @Override
  public String describeMissingCall() {
    return "has sent no message to this FakeMailServer: give localhost and its port() to the client";
  }
}

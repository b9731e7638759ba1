package dev.handofffence.testing.history;

import dev.handofffence.testing.history.Fact.Activated;
import dev.handofffence.testing.history.Fact.Contract;
import dev.handofffence.testing.history.Fact.Dispatch;
import dev.handofffence.testing.history.Fact.Effect;
import dev.handofffence.testing.history.Fact.Enqueued;
import dev.handofffence.testing.history.Fact.Finished;
import dev.handofffence.testing.history.Fact.Handoff;
import dev.handofffence.testing.history.Fact.Invocation;
import dev.handofffence.testing.history.Fact.Lease;
import dev.handofffence.testing.history.Fact.Permit;
import dev.handofffence.testing.history.Fact.Work;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Small histories of one Work. It is accepted at 0, taken at 10, begun at 20, handed off at 30,
 * sent at 40 and settled at 60, all in milliseconds, by Alice. Another worker is Bob.
 */
final class Story {

  static final UUID WORK = UUID.fromString("00000000-0000-0000-0000-000000000001");
  static final UUID ALICE = UUID.fromString("00000000-0000-0000-0000-00000000000a");
  static final UUID BOB = UUID.fromString("00000000-0000-0000-0000-00000000000b");

  private final List<Fact> facts = new ArrayList<>();

  private Story() {}

  /** Accepted, and not even in the queue. */
  static Story accepted(String safety) {
    Contract contract =
        new Contract(
            safety,
            3,
            Duration.ofMillis(100),
            Duration.ofSeconds(1),
            Duration.ofSeconds(10),
            List.of(),
            Duration.ofMillis(500),
            Duration.ofSeconds(5),
            true);
    return new Story()
        .and(
            new Activated(at(-10), 1),
            new Enqueued(at(1), WORK, "tenant/command", Duration.ZERO, null),
            new Work(at(0), contract, false));
  }

  /** Waits for its next attempt. */
  static Story ready(String safety) {
    return accepted(safety).and(row("ready", false, null));
  }

  /** Did everything right. */
  static Story succeeded(String safety) {
    return accepted(safety).and(permit(1, 1, "applied", 10, 60)).and(attempt(1));
  }

  /** Its only attempt ended without an effect. */
  static Story ended(String state) {
    return accepted("provider_keyed")
        .and(permit(1, 1, "no_effect", 10, 60), new Finished(at(60), state));
  }

  /** The Work is suspended after an attempt with an unknown outcome. */
  static Story inDoubt(String safety) {
    return accepted(safety).and(permit(1, 1, "unresolved", 10, 60), row("suspended", true, null));
  }

  /** Alice begins, hands off and sends. */
  static Fact[] attempt(int number) {
    return new Fact[] {
      new Invocation(at(20), ALICE, number, true), new Handoff(at(30), ALICE, number), effect(40)
    };
  }

  static Effect effect(int millis) {
    return new Effect(at(millis), ALICE, 1, WORK, true, at(20));
  }

  static Permit permit(int generation, int attempt, String state, int from, int until) {
    return new Permit(at(from), generation, attempt, 1, ALICE, state, at(until));
  }

  static Permit held(UUID worker) {
    return new Permit(at(10), 1, 1, 1, worker, "admitted", null);
  }

  static Dispatch leased(int until) {
    return row("leased", false, new Lease(ALICE, at(10), at(until)));
  }

  private static Dispatch row(String state, boolean isInDoubt, @Nullable Lease lease) {
    return new Dispatch(at(0), state, 1, 1, isInDoubt, null, lease);
  }

  static Instant at(int millis) {
    return Instant.parse("2026-01-01T12:00:00Z").plusMillis(millis);
  }

  Story and(Fact... more) {
    facts.addAll(Arrays.asList(more));
    return this;
  }

  Story without(Class<? extends Fact> kind) {
    facts.removeIf(kind::isInstance);
    return this;
  }

  WorkHistory history() {
    return new WorkHistory(WORK, List.copyOf(facts));
  }
}

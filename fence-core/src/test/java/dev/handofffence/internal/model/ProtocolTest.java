package dev.handofffence.internal.model;

import static dev.handofffence.internal.model.Contract.Safety.IDEMPOTENT;
import static dev.handofffence.internal.model.Contract.Safety.MANUAL_RESOLUTION;
import static dev.handofffence.internal.model.Contract.Safety.PROVIDER_KEYED;
import static dev.handofffence.internal.model.Contract.Safety.RECONCILE_BEFORE_RETRY;
import static dev.handofffence.internal.model.Setup.Feature.COMMANDS;
import static dev.handofffence.internal.model.Setup.Feature.DEADLINE;
import static dev.handofffence.internal.model.Setup.Feature.DISABLING;
import static dev.handofffence.internal.model.Setup.Feature.FAILOVER;
import static dev.handofffence.internal.model.Setup.Feature.FALSE_RULED_OUT;
import static dev.handofffence.internal.model.Setup.Feature.FENCE;
import static dev.handofffence.internal.model.Setup.Feature.KEY_EXPIRY;
import static dev.handofffence.internal.model.Setup.Feature.LOSSLESS_FAILOVER;
import static dev.handofffence.internal.model.Setup.Feature.MISTAKES;
import static dev.handofffence.internal.model.Setup.Feature.PENDING_LOOKUPS;
import static dev.handofffence.internal.model.Setup.Feature.REPORTS;
import static dev.handofffence.internal.model.Setup.Feature.RESTORE;
import static dev.handofffence.internal.model.Setup.Feature.REVERSALS;
import static dev.handofffence.internal.model.Setup.Feature.ROTATION;
import static dev.handofffence.internal.model.Setup.Feature.SLOW_PROVIDER;
import static dev.handofffence.internal.model.Setup.Feature.START_TIME;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.internal.model.Search.Result;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the model checker on small configurations of the protocol model, which takes seconds. {@link
 * ExhaustiveProtocolTest} checks the large ones.
 */
class ProtocolTest {

  /**
   * Returns the configurations to check. In each, the first number limits how often the job is
   * claimed, and the second limits the faults (crashes and lost messages).
   */
  static List<Setup> small() {
    return List.of(
        Setup.of(IDEMPOTENT, 2, 1, FENCE),
        Setup.of(RECONCILE_BEFORE_RETRY, 2, 1, FENCE),
        Setup.of(IDEMPOTENT, 2, 1),
        Setup.of(RECONCILE_BEFORE_RETRY, 2, 1),
        Setup.of(IDEMPOTENT, 2, 0, FENCE, DEADLINE),
        Setup.of(PROVIDER_KEYED, 2, 0, FENCE, COMMANDS, KEY_EXPIRY),
        Setup.of(IDEMPOTENT, 2, 0, FENCE, COMMANDS),
        Setup.of(RECONCILE_BEFORE_RETRY, 2, 0, FENCE, COMMANDS),
        Setup.of(RECONCILE_BEFORE_RETRY, 2, 1, COMMANDS),
        Setup.of(MANUAL_RESOLUTION, 2, 0, FENCE, COMMANDS, DISABLING),
        Setup.of(RECONCILE_BEFORE_RETRY, 2, 0, FENCE, RESTORE),
        Setup.of(RECONCILE_BEFORE_RETRY, 2, 0, FENCE, FAILOVER),
        Setup.of(IDEMPOTENT, 2, 0, FENCE, FAILOVER),
        Setup.of(RECONCILE_BEFORE_RETRY, 2, 0, FENCE, DISABLING, ROTATION),
        Setup.of(RECONCILE_BEFORE_RETRY, 2, 1, DISABLING, ROTATION),
        Setup.of(PROVIDER_KEYED, 2, 0, FENCE, FAILOVER, KEY_EXPIRY),
        Setup.of(MANUAL_RESOLUTION, 1, 0, FENCE, FAILOVER, COMMANDS),
        Setup.of(MANUAL_RESOLUTION, 1, 0, FENCE, FAILOVER, COMMANDS, REPORTS),
        Setup.of(MANUAL_RESOLUTION, 2, 0, FENCE, COMMANDS, RESTORE, REPORTS),
        Setup.of(PROVIDER_KEYED, 2, 0, FENCE, FAILOVER, KEY_EXPIRY, REPORTS),
        Setup.of(RECONCILE_BEFORE_RETRY, 1, 0, FENCE, LOSSLESS_FAILOVER, RESTORE),
        Setup.of(IDEMPOTENT, 2, 0, FENCE, LOSSLESS_FAILOVER),
        Setup.of(RECONCILE_BEFORE_RETRY, 1, 0, FENCE, START_TIME, COMMANDS, RESTORE),
        Setup.of(RECONCILE_BEFORE_RETRY, 2, 1, FENCE, MISTAKES, COMMANDS),
        Setup.of(RECONCILE_BEFORE_RETRY, 1, 1, FENCE, MISTAKES, FAILOVER),
        Setup.of(RECONCILE_BEFORE_RETRY, 2, 1, FENCE, COMMANDS, SLOW_PROVIDER),
        Setup.of(PROVIDER_KEYED, 2, 1, FENCE, KEY_EXPIRY, SLOW_PROVIDER),
        Setup.of(RECONCILE_BEFORE_RETRY, 2, 0, FENCE, LOSSLESS_FAILOVER, SLOW_PROVIDER),
        Setup.of(RECONCILE_BEFORE_RETRY, 3, 1, FALSE_RULED_OUT),
        Setup.of(RECONCILE_BEFORE_RETRY, 2, 1, FENCE, PENDING_LOOKUPS, MISTAKES),
        Setup.of(RECONCILE_BEFORE_RETRY, 2, 1, FENCE, COMMANDS, PENDING_LOOKUPS, REVERSALS));
  }

  @ParameterizedTest
  @MethodSource("small")
  @Tag("scale")
  void everyInvariant_holds(Setup setup) {
    Result result = new Search(setup, EnumSet.allOf(Rule.class)).run(Integer.MAX_VALUE);

    assertThat(result.violated()).as(result::toString).isNull();
  }

  @ParameterizedTest
  @EnumSource(Rule.class)
  @Tag("scale")
  void everyRule_isNeeded(Rule rule) {
    assertThat(without(rule).violated()).as(rule.text).isNotNull();
  }

  /**
   * Disables the rule and searches for a counterexample. Most counterexamples are short, so every
   * configuration is first tried with a low limit on the number of states.
   */
  static Result without(Rule rule) {
    Set<Rule> remainingRules = EnumSet.complementOf(EnumSet.of(rule));
    for (int limit : new int[] {3_000, 30_000}) {
      for (Setup setup :
          small().stream()
              .filter(each -> each.features().containsAll(rule.requiredFeatures))
              .toList()) {
        Result result = new Search(setup, remainingRules).run(limit);
        if (result.violated() != null) {
          return result;
        }
      }
    }
    return new Result(0, null, List.of());
  }
}

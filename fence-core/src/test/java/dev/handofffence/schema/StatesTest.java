package dev.handofffence.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.generated.enums.DispatchState;
import dev.handofffence.generated.enums.FinalState;
import dev.handofffence.generated.enums.SuspendReason;
import java.util.Arrays;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import org.jooq.EnumType;
import org.junit.jupiter.api.Test;

/**
 * Tests that the public Java enums match the enum types in the database. A few Java constants have
 * no database value, because they are derived from other columns.
 */
class StatesTest {

  @Test
  void workState_matchesTheDispatchAndFinalStates() {
    Set<String> states = literals(DispatchState.values());
    states.addAll(literals(FinalState.values()));
    states.add("succeeded"); // derived from the permit
    states.add("pending"); // derived from the suspend reason

    assertThat(names(dev.handofffence.WorkState.values())).isEqualTo(states);
  }

  @Test
  void suspendReason_matchesTheSchema() {
    Set<String> reasons = literals(SuspendReason.values());

    assertThat(names(dev.handofffence.operator.SuspendReason.values())).isEqualTo(reasons);
  }

  @Test
  void permitStateAndProviderSafety_matchTheSchema() {
    assertThat(names(dev.handofffence.operator.PermitState.values()))
        .isEqualTo(literals(dev.handofffence.generated.enums.PermitState.values()));
    assertThat(names(dev.handofffence.ProviderSafety.values()))
        .isEqualTo(literals(dev.handofffence.generated.enums.ProviderSafety.values()));
  }

  private static Set<String> names(Enum<?>[] constants) {
    Set<String> names = new TreeSet<>();
    Arrays.stream(constants).forEach(c -> names.add(c.name().toLowerCase(Locale.ROOT)));
    return names;
  }

  private static Set<String> literals(EnumType[] constants) {
    Set<String> literals = new TreeSet<>();
    Arrays.stream(constants).forEach(c -> literals.add(c.getLiteral()));
    return literals;
  }
}

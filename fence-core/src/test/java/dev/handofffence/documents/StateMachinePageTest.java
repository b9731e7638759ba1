package dev.handofffence.documents;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkState;
import dev.handofffence.operator.SuspendReason;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that Concepts has exactly the states of the API, and the runbook its suspend reasons. */
class StateMachinePageTest {

  private static final Pattern TRANSITION = Pattern.compile("(\\w+|\\[\\*]) --> (\\w+|\\[\\*])");
  private static final Pattern REASON = Pattern.compile("`(\\w+)`");

  private final String page = Page.of(Page.REPOSITORY.resolve("docs/concepts.md")).text();

  @Test
  void diagram_coversEveryState() {
    assertThat(diagramStates(2)).isEqualTo(names(WorkState.values()));
    assertThat(diagramStates(1)).isEqualTo(names(WorkState.values()));
    assertThat(page).contains("succeeded --> [*]").doesNotContain("succeeded --> r");
  }

  @Test
  void reasonTable_listsEverySuspendReason() {
    String runbook = Page.of(Page.REPOSITORY.resolve("docs/operations/runbook.md")).text();
    Stream<String> firstColumn =
        runbook
            .substring(runbook.indexOf("| Reason |"))
            .lines()
            .takeWhile(line -> line.startsWith("|"))
            .map(row -> row.substring(0, row.indexOf('|', 1)));

    assertThat(
            firstColumn
                .flatMap(cell -> REASON.matcher(cell).results())
                .map(reason -> reason.group(1))
                .collect(toSet()))
        .isEqualTo(names(SuspendReason.values()));
  }

  /**
   * Returns the source states (group 1) or target states (group 2) of the diagram's transitions.
   */
  private Set<String> diagramStates(int group) {
    return TRANSITION
        .matcher(page)
        .results()
        .map(transition -> transition.group(group))
        .filter(state -> !state.equals("[*]"))
        .collect(toSet());
  }

  private static Set<String> names(Enum<?>[] constants) {
    return Stream.of(constants).map(c -> c.name().toLowerCase(Locale.ROOT)).collect(toSet());
  }
}

package dev.handofffence.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.Outcome;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class SettlementLineTest {

  @Test
  void lineOfAnOutcome_saysTheSame() {
    assertThat(SettlementLine.of(Outcome.applied("receipt", "tr_1")))
        .isEqualTo(SettlementLine.applied("tr_1"));
    assertThat(SettlementLine.of(Outcome.pending("tr_1", Duration.ofDays(1))))
        .isEqualTo(SettlementLine.pending("tr_1"));
    assertThat(SettlementLine.of(Outcome.rejected("AC04", "tr_1")))
        .isEqualTo(SettlementLine.rejected("AC04", "tr_1"));
    assertThat(SettlementLine.of(Outcome.reversed("AC06", "tr_1")))
        .isEqualTo(SettlementLine.reversed("AC06", "tr_1"));
  }

  @Test
  void outcomeWithoutAReference_isRefused() {
    List<Outcome<String>> unnamed =
        List.of(
            Outcome.unknown(), Outcome.accepted(Duration.ofDays(1)), Outcome.applied("receipt"));

    for (Outcome<String> outcome : unnamed) {
      assertThatThrownBy(() -> SettlementLine.of(outcome))
          .isInstanceOf(FenceException.class)
          .hasMessageContaining("needs an outcome with a reference");
    }
  }
}

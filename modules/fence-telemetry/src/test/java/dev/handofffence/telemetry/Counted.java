package dev.handofffence.telemetry;

import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkCount;
import java.time.Duration;
import java.util.Optional;

/** A count as the store gives it. */
record Counted(WorkState state, Optional<String> code, long count, Duration age)
    implements WorkCount {

  @Override
  public String contract() {
    return "charge-card";
  }
}

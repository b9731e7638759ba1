package dev.handofffence.internal.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import org.junit.jupiter.api.Test;

class PlanRecorderTest {

  @Test
  void scan_isChargedWithItsOwnBuffers_andNotWithThoseOfAFunction() {
    var plan =
        PlanRecorder.Plan.of(
            """
            Nested Loop  (cost=0.33..44.54 rows=1 width=54) (actual rows=1 loops=1)
              Buffers: shared hit=114
              ->  Seq Scan on work  (cost=0.00..8.87 rows=1 width=30) (actual rows=1 loops=1)
                    Buffers: shared hit=60
              ->  Index Scan using outcome_pk on outcome  (cost=0.29..8.87 rows=1 width=30) (actual rows=1 loops=1)
                    Filter: (SubPlan 2)
                    Buffers: shared hit=54
                    SubPlan 2
                      ->  Function Scan on jobs_of_outcome  (cost=0.25..0.26 rows=1 width=0) (actual rows=1 loops=1)
                            Buffers: shared hit=51
            """);

    assertThat(plan.buffersByScan()).containsOnly(entry("work", 60L), entry("outcome_pk", 3L));
  }
}

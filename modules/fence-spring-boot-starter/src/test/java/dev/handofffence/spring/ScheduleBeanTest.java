package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Schedule;
import dev.handofffence.WorkState;
import dev.handofffence.operator.ScheduleView;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;

/** Verifies that the starter registers {@link Schedule} beans and runs their jobs. */
class ScheduleBeanTest {
  static class Schedules {
    @Bean
    Schedule tick() {
      return Schedule.every(Duration.ofSeconds(1), Ping.CONTRACT.request("tick", "1"));
    }

    @Bean
    Schedule nightly() {
      return Schedule.cron("30 2 * * *", "Europe/Berlin", Ping.CONTRACT.request("nightly", "2"));
    }
  }

  @Test
  void scheduleBeans_areDeclaredAndFired() {
    try (var context =
        SmallContext.start(
            TestDatabase.deployed(),
            Map.of("fence.schema.mode", "deploy"),
            SmallContext.OneDatabase.class,
            Ping.class,
            Schedules.class)) {
      WorkOperator operator = context.getBean(WorkOperator.class);
      Eventually.that(
          () -> assertThat(operator.list(WorkFilter.byState(WorkState.SUCCEEDED), 1)).isNotEmpty());
      assertThat(operator.schedules().list("", 10)).hasSize(2).allMatch(ScheduleView::isDeclared);
    }
  }
}

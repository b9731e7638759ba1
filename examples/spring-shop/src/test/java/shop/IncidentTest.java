package shop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.operator.DisplayStatus;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.postgres.LocalPostgres;
import dev.handofffence.tools.ErrorGroup;
import dev.handofffence.tools.WorkStatistics;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the simulated incident produces the statistics that the console demo should show. */
@Tag("slow")
class IncidentTest {

  @Test
  void replay_leavesAnOutageWithAGrowingBacklog() throws IOException {
    try (LocalPostgres postgres = LocalPostgres.launch(Map.of())) {
      Incident.replay(postgres.dataSource("postgres", "postgres"), 2);

      WorkStatistics day =
          WorkOperator.of(postgres.dataSource("postgres", "postgres"))
              .tools()
              .statistics(WorkStatistics.Period.DAY);
      assertThat(day.errors()).extracting(ErrorGroup::code).contains("http_503", "http_401");
      assertThat(day.trend()).contains(WorkStatistics.Trend.GROWING);
      assertThat(day.count(DisplayStatus.NEEDS_DECISION)).isEqualTo(1);
    }
  }
}

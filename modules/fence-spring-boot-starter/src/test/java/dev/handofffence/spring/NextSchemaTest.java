package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.spring.SmallContext.OneDatabase;
import dev.handofffence.telemetry.WorkMetrics;
import dev.handofffence.testing.NextSchema;
import dev.handofffence.testing.PostgresServer;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;

/** Runs and restarts an application of this release on the schema of the next release. */
@Tag("slow")
class NextSchemaTest {

  private final TestDatabase database = TestDatabase.empty();
  private final Map<String, Object> settings = new HashMap<>();

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void application_runsJobsAndReportsMetrics(boolean restrictedRoles) {
    if (restrictedRoles) {
      for (String service : List.of("owner", "dispatcher", "operator")) {
        database.createRole("fence_spring_" + service);
        settings.put("fence." + service + ".username", "fence_spring_" + service);
        settings.put("fence." + service + ".password", TestDatabase.PASSWORD);
      }
      database.execute("alter database " + database.name() + " owner to fence_spring_owner");
    }

    try (var running = start("deploy")) {
      runJob(running, "before");
      NextSchema.applyAll(PostgresServer.shared().superuser(database.name()));
      runJob(running, "after");
    }
    try (var restarted = start("check")) {
      runJob(restarted, "checked");
    }
    settings.put("fence.schema.detect-snapshots", "false");
    MeterRegistry registry = new SimpleMeterRegistry();
    try (var restarted = start("deploy");
        WorkMetrics metrics = new WorkMetrics(registry)) {
      runJob(restarted, "deployed");
      WorkOperator operator = restarted.getBean(WorkOperator.class);
      operator.flow().pause(FlowTarget.ofContract("ping"), AuditInfo.reason("test"));

      metrics.watch(operator);

      Eventually.that(() ->
          assertThat(registry.find(WorkMetrics.PAUSES).gauges())
              .anyMatch(gauge -> gauge.value() > 0));
    }
  }

  private ConfigurableApplicationContext start(String mode) {
    settings.put("fence.schema.mode", mode);
    return SmallContext.start(database, settings, OneDatabase.class, Ping.class);
  }

  private static void runJob(ConfigurableApplicationContext application, String key) {
    WorkQueue queue = application.getBean(WorkQueue.class);
    queue.enqueueAndCommit(Ping.CONTRACT.request(key, "1"));
    Eventually.that(() ->
        assertThat(queue.find(Ping.CONTRACT, key).orElseThrow().state())
            .isEqualTo(WorkState.SUCCEEDED));
  }
}

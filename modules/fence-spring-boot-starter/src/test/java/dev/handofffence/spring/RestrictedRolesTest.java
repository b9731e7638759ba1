package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.spring.SmallContext.OneDatabase;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/**
 * Tests the starter with separate owner, dispatcher, operator and retention roles, whose names need
 * quotes.
 */
class RestrictedRolesTest {

  private static final TestDatabase DATABASE = TestDatabase.empty();

  private static Map<String, Object> settings() {
    Map<String, Object> settings = new HashMap<>();
    settings.put("fence.schema.mode", "deploy");
    settings.put("fence.retention.work-ttl", "30d");
    for (String service : List.of("owner", "dispatcher", "operator", "retention")) {
      String role = "O'Neil " + service + "@project.iam";
      DATABASE.createRole('"' + role + '"');
      settings.put("fence." + service + ".username", role);
      settings.put("fence." + service + ".password", TestDatabase.PASSWORD);
    }
    DATABASE.execute(
        "alter database " + DATABASE.name() + " owner to \"O'Neil owner@project.iam\"");
    return settings;
  }

  @Test
  void jobRuns_withoutAdditionalDataSourceBeans() {
    try (var context = SmallContext.start(DATABASE, settings(), OneDatabase.class, Ping.class)) {
      WorkQueue queue = context.getBean(WorkQueue.class);
      queue.enqueueAndCommit(Ping.CONTRACT.request("one", "1"));
      Eventually.that(() ->
          assertThat(queue.find(Ping.CONTRACT, "one").orElseThrow().state())
              .isEqualTo(WorkState.SUCCEEDED));
      assertThat(context.getBeanNamesForType(DataSource.class)).hasSize(1);
    }
  }
}

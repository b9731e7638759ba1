package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.testing.NextSchema;
import dev.handofffence.testing.PostgresServer;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Migrates to the schema of the next release while this release's console is running. */
@Tag("slow")
class NextSchemaTest {

  @AutoClose private final ConsoleFixture console = new ConsoleFixture();

  @Test
  void pagesAndActions_workAfterEachMigration() {
    String job = "/work/" + console.failedJob("order-1");
    List<String> pages =
        List.of(
            "/",
            "/attention",
            "/work",
            job,
            "/calls",
            "/providers",
            "/contracts",
            "/schedules",
            "/workers",
            "/store");

    for (NextSchema migration : NextSchema.values()) {
      migration.apply(PostgresServer.shared().superuser(console.database));

      for (String path : pages) {
        HttpResponse<String> page = console.get("anna", path);
        assertThat(page.statusCode()).as("%s after %s", path, migration).isEqualTo(200);
        assertThat(page.body()).as("%s after %s", path, migration).doesNotContain("DUR40");
      }
    }

    Map<String, String> retry = ConsoleFixture.form(console.get("anna", job));
    retry.put("action", "retry");
    assertThat(console.postAndConfirm("anna", job, retry).statusCode()).isEqualTo(303);
    assertThat(console.query("SELECT state FROM durable.dispatch")).isEqualTo("ready");
  }
}

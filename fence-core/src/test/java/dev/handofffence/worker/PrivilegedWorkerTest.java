package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.CapturedLog;
import dev.handofffence.fixture.Store;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A worker warns if its role bypasses row-level security. */
@Timeout(300)
class PrivilegedWorkerTest {

  private static final String WARNING = "row-level security does not isolate scopes from it";

  @AutoClose private final Store store = new Store();

  @Test
  void superuser_logsOneWarning() {
    String log = workerLog(store.database.superuser());

    assertThat(Pattern.compile(WARNING).matcher(log).results()).hasSize(1);
    assertThat(log).contains("SUPERUSER").doesNotContain("CREATEDB");
  }

  @Test
  void restrictedRole_logsNoWarning() {
    assertThat(workerLog(store.database.runtime())).doesNotContain(WARNING);
  }

  /** Captures the log over several heartbeats. */
  private String workerLog(DataSource runtimeDataSource) {
    Worker.Builder builder =
        store
            .builder(runtimeDataSource)
            .register(Body.executor(WorkerFixture.keyed(), WorkerFixture.succeeding()));
    try (CapturedLog log = CapturedLog.start();
        Worker worker = WorkerFixture.fastPolling(builder).start()) {
      WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
      for (int report = 0; report < 3; report++) {
        String last = heartbeat();
        WorkerFixture.until(() -> !heartbeat().equals(last));
      }
      return log.text();
    }
  }

  private String heartbeat() {
    return store.database.queryValue("SELECT heartbeat_at FROM durable.worker");
  }
}

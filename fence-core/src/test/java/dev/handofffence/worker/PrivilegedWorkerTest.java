package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkerFixture;
import dev.handofffence.testing.CapturedLog;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a worker logs a warning if its database role bypasses row-level security. */
@Timeout(300)
class PrivilegedWorkerTest {

  private static final String WARNING = "bypasses the row-level security that isolates scopes";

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

  /** Runs a worker for three heartbeats and returns what it logged. */
  private String workerLog(DataSource runtimeDataSource) {
    Worker.Builder builder =
        store
            .builder(runtimeDataSource)
            .register(Body.executor(WorkerFixture.keyed(), WorkerFixture.succeeding()));
    try (CapturedLog log = CapturedLog.start();
        Worker worker = WorkerFixture.fastPolling(builder).start()) {
      WorkerFixture.untilState(worker, WorkerHealth.State.HEALTHY);
      for (int i = 0; i < 3; i++) {
        String last = lastHeartbeatTime();
        WorkerFixture.until(() -> !lastHeartbeatTime().equals(last));
      }
      return log.text();
    }
  }

  private String lastHeartbeatTime() {
    return store.database.queryValue("SELECT heartbeat_at FROM durable.worker");
  }
}

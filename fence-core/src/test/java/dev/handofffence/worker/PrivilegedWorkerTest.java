package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.Body;
import dev.handofffence.fixture.CapturedLog;
import dev.handofffence.fixture.Store;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A superuser's host works, so only this check says that it isolates no tenants. */
@Timeout(300)
class PrivilegedWorkerTest {

  private static final String WARNING = "row-level security does not isolate scopes from it";

  private final Store store = new Store();

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void superuser_isWarnedAboutOnce() {
    String log = logOfAHost(store.database.superuser());

    assertThat(Pattern.compile(WARNING).matcher(log).results()).hasSize(1);
    assertThat(log).contains("SUPERUSER").doesNotContain("CREATEDB");
  }

  @Test
  void restrictedRole_isNotWarnedAbout() {
    assertThat(logOfAHost(store.database.runtime())).doesNotContain(WARNING);
  }

  /** Several reports long. */
  private String logOfAHost(DataSource runtimeDataSource) {
    Worker.Builder worker =
        store
            .builder(runtimeDataSource)
            .register(Body.executor(WorkerFixture.keyed(), WorkerFixture.succeeding()));
    try (CapturedLog log = CapturedLog.start();
        Worker host = WorkerFixture.quick(worker).start()) {
      WorkerFixture.untilState(host, WorkerHealth.State.HEALTHY);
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

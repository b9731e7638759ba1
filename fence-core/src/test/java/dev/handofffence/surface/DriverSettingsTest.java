package dev.handofffence.surface;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkQueue;
import dev.handofffence.surface.Application.Attempted;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Settings of the driver that applications have for their own sake. */
class DriverSettingsTest {

  /** From the driver's fifth execution on, statements of a pooled connection are sent otherwise. */
  private static final int WORKS = 12;

  private static final int CONNECTIONS = 5;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "stringtype=unspecified",
        "reWriteBatchedInserts=true",
        "binaryTransfer=false",
        "defaultRowFetchSize=10"
      })
  void setting_isNoHindranceFromAcceptanceToTheEnd(String setting) {
    HikariConfig pool = new HikariConfig();
    pool.setMaximumPoolSize(CONNECTIONS);
    try (Application application = new Application()) {
      pool.setDataSource(application.store.database.runtimeWith(setting));
      try (HikariDataSource runtime = new HikariDataSource(pool)) {
        for (int number = 0; number < WORKS; number++) {
          assertIsSent(application, WorkQueue.of(runtime), "order-" + number);
        }
      }
    }
  }

  private static void assertIsSent(Application application, WorkQueue queue, String order) {
    queue.enqueueAndCommit(
        Application.contract(ProviderSafety.IDEMPOTENT).request(order, "a note"));

    Attempted attempted =
        application.attempt(
            queue,
            Application.contract(ProviderSafety.MANUAL_RESOLUTION),
            work -> work.handOff(tx -> Application.record(tx, order)).thenSend(application::send));

    assertThat(attempted.exit()).as(order).isEqualTo(WorkExit.succeeded("sent"));
  }
}

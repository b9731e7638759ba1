package dev.handofffence.worker;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.fixture.Store;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RuntimeWithoutContractsTest {

  private final Store store = new Store();
  private final Worker.Builder worker = store.builder();

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void workerWithoutExecutors_isRefused() {
    assertThatThrownBy(() -> worker.runOnce(1, Duration.ofMinutes(5)))
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("DUR100")
        .hasMessageContaining("no executor is registered");
    assertThatThrownBy(() -> worker.start().close())
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("no executor is registered");
  }
}

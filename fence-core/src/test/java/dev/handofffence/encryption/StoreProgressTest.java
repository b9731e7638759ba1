package dev.handofffence.encryption;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.fixture.Keys;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.store.WorkStore;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the progress of the commands that pass over a store or a scope. */
class StoreProgressTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("test");

  @AutoClose private final Store store = new Store();
  private final List<Long> totals = new ArrayList<>();
  private final WorkStore reporting =
      store.workStore().onProgress(totals::add).onProgress(total -> {});

  @BeforeEach
  void writeJobs() {
    WorkRows.of(store.database, Store.testContract(ProviderSafety.IDEMPOTENT))
        .in("acme")
        .writeSucceeded(1_200);
  }

  @Test
  void encrypt_reportsItsRunningTotal() {
    assertLeadsUpTo(reporting.encrypt(new Keys().original(), AUDIT));
  }

  @Test
  void eraseScope_reportsItsRunningTotal() {
    store.operator().disableScope("acme", AUDIT);

    assertLeadsUpTo(reporting.eraseScope("acme", AUDIT));
  }

  private void assertLeadsUpTo(long result) {
    assertThat(totals).isSorted().endsWith(result).anyMatch(total -> total > 0 && total < result);
  }
}

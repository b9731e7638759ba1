package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Problem;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.spring.SmallContext.OneDatabase;
import dev.handofffence.store.WorkStore;
import dev.handofffence.test.SpringTestDatabase;
import dev.handofffence.testing.PostgresServer;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * With a wrong {@code fence.store-id}, the application must fail before it changes anything. A
 * wrong {@code fence.epoch} must stop it too.
 */
class StoreIdTest {

  private final Map<String, Object> settings =
      new HashMap<>(Map.of("fence.store-id", UUID.randomUUID().toString()));

  @ParameterizedTest
  @CsvSource({"check, false", "check, true", "deploy, false", "deploy, true"})
  void onlyTheExpectedStore_isUsed(String mode, boolean hasEpoch) {
    TestDatabase database = TestDatabase.deployed();
    DataSource superuser = PostgresServer.shared().superuser(database.name());
    settings.put("fence.schema.mode", mode);
    settings.put("fence.retention.work-ttl", "1d");
    if (mode.equals("deploy")) {
      settings.put("fence.schema.synchronous-replication", "true");
    }
    if (hasEpoch) {
      settings.put("fence.epoch", WorkStore.of(superuser).epoch().orElseThrow().toString());
    }

    assertRefused(database);

    // Both a purge and a changed setting would have left an audit record.
    assertThat(new JdbcTemplate(superuser).queryForList("table durable.operator_command"))
        .isEmpty();
    settings.put("fence.store-id", WorkStore.of(superuser).storeId().toString());
    SmallContext.start(database, settings, OneDatabase.class).close();
  }

  @ParameterizedTest
  @CsvSource({"check, false", "check, true", "deploy, false", "deploy, true"})
  void formerEpoch_isRefused(String mode, boolean hasStoreId) {
    TestDatabase database = TestDatabase.deployed();
    WorkStore store = WorkStore.of(PostgresServer.shared().superuser(database.name()));
    settings.clear();
    settings.put("fence.schema.mode", mode);
    settings.put("fence.epoch", store.epoch().orElseThrow().toString());
    if (hasStoreId) {
      settings.put("fence.store-id", store.storeId().toString());
    }
    store.rotateEpoch(AuditInfo.reason("restored the backup"));

    assertThatThrownBy(() -> SmallContext.start(database, settings, OneDatabase.class).close())
        .hasStackTraceContaining(Problem.EPOCH_MISMATCH.code());
  }

  @Test
  void databaseWithoutAStore_getsNone() {
    TestDatabase database = TestDatabase.empty();
    settings.put("fence.schema.mode", "deploy");

    assertRefused(database);

    assertThat(WorkStore.of(PostgresServer.shared().superuser(database.name())).epoch()).isEmpty();
  }

  @Test
  @Tag("slow")
  void dataSourceThatTheTestKitCannotRedirect_isRefused() {
    settings.clear();
    SpringTestDatabase.register((name, value) -> settings.put(name, value.get()));

    assertRefused(TestDatabase.deployed());
  }

  private void assertRefused(TestDatabase database) {
    assertThatThrownBy(() -> SmallContext.start(database, settings, OneDatabase.class).close())
        .hasStackTraceContaining(Problem.STORE_MISMATCH.code());
  }
}

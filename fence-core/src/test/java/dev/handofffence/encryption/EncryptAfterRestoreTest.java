package dev.handofffence.encryption;

import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Encryption;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.DatabaseClock;
import dev.handofffence.fixture.Keys;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FailoverAdmin;
import dev.handofffence.store.EncryptionState;
import dev.handofffence.store.WorkStore;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests that encrypting a restored store does not change the provider key of a lost job. */
class EncryptAfterRestoreTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("test").actor("olga");
  private static final WorkContract<String, String> CHARGE =
      WorkContract.of("charge", String.class, String.class, PROVIDER_KEYED)
          .idempotencyWindow(Duration.ofHours(24));

  @AutoClose private final Store store = new Store(DatabaseClock.ALL_STOPPED);
  private final DatabaseClock clock = DatabaseClock.stopAll(store.database);
  private final Encryption keys = new Keys().original();
  private final WorkStore owner = store.workStore();

  @Test
  void encryption_waitsForTheEndOfTheReplayPeriod() {
    UUID lost = enqueue("order-1");
    restoreEmptyBackup();

    assertRefused();
    assertThat(enqueue("order-1")).isEqualTo(lost);
    FailoverAdmin failovers = store.operator().failovers();
    failovers.acknowledge(failovers.list().get(0).id(), AUDIT);
    assertRefused();
    clock.advance(Duration.ofMinutes(61));

    assertThat(owner.encrypt(keys, AUDIT)).isPositive();
  }

  @Test
  void failoverThatIsNotRecordedYet_alsoCounts() {
    enqueue("order-1");
    store.database.execute("UPDATE durable.server SET system_id = system_id + 1");

    assertRefused();
  }

  @Test
  void moveWithoutLoss_doesNotDelayEncryption() {
    enqueue("order-1");
    store.rotateEpoch();
    FailoverAdmin failovers = store.operator().failovers();
    failovers.confirmNoDataLoss(failovers.list().get(0).id(), AUDIT);

    assertThat(owner.encrypt(keys, AUDIT)).isPositive();
  }

  @Test
  void lostSwitch_isRepeatedBetweenTheOlderAndTheNewerRequests() {
    UUID older = enqueue("order-1");
    owner.encrypt(keys, AUDIT);
    UUID newer = enqueue("order-2");
    restoreEmptyBackup();

    assertThat(enqueue("order-1")).isEqualTo(older);
    owner.restoreEncryption(keys, AUDIT);
    assertThat(enqueue("order-2")).isEqualTo(newer);
    assertThat(owner.encrypt(keys, AUDIT)).as("later passes are not refused").isZero();
  }

  private void assertRefused() {
    assertThatThrownBy(() -> owner.encrypt(keys, AUDIT))
        .hasMessageContainingAll("replay period", "restoreEncryption()");
    assertThat(owner.encryptionState()).isEqualTo(EncryptionState.OFF);
  }

  /** Enqueues a job from a process that has just started, and returns its provider key. */
  private UUID enqueue(String key) {
    WorkQueue queue =
        WorkQueue.builder(DSL.using(store.runtime(), SQLDialect.POSTGRES)).encryption(keys).build();
    queue.enqueueAndCommit(CHARGE.request(key, "card 4242"));
    return queue.find(CHARGE, key).orElseThrow().providerKey();
  }

  private void restoreEmptyBackup() {
    for (String table : List.of("dispatch", "work")) {
      store.database.executeWithoutTriggers("DELETE FROM durable." + table);
    }
    store.database.execute("UPDATE durable.store SET digest_key_id = '', fully_encrypted = false");
    store.rotateEpoch();
  }
}

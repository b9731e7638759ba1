package dev.handofffence.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Encryption;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import dev.handofffence.store.WorkStore;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Map;
import java.util.Set;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** Verifies that the queue and the operator use an {@link Encryption} bean, even without Tink. */
class EncryptionBeanTest {

  /** Stands in for a cipher. */
  static class Base64Keys implements Encryption {
    @Override
    public int keyId() {
      return 1;
    }

    @Override
    public Set<Integer> decryptionKeyIds() {
      return Set.of(1);
    }

    @Override
    public byte[] encrypt(byte[] plaintext, byte[] associatedData) {
      return Base64.getEncoder().encode(plaintext);
    }

    @Override
    public byte[] decrypt(byte[] ciphertext, byte[] associatedData) {
      return Base64.getDecoder().decode(ciphertext);
    }

    @Override
    public byte[] digest(byte[] data) throws GeneralSecurityException {
      return MessageDigest.getInstance("SHA-256").digest(data);
    }
  }

  @Test
  void bean_isUsedByTheQueueAndTheOperator() {
    try (var context =
        SmallContext.start(
            TestDatabase.deployed(),
            Map.of("fence.schema.mode", "deploy"),
            SmallContext.OneDatabase.class,
            Base64Keys.class)) {
      DataSource database = context.getBean(DataSource.class);
      WorkStore.of(database)
          .encrypt(context.getBean(Encryption.class), AuditInfo.reason("test").actor("olga"));
      var contract = WorkContract.of("note", String.class, String.class, ProviderSafety.IDEMPOTENT);
      context.getBean(WorkQueue.class).enqueueAndCommit(contract.request("one", "secret"));

      WorkOperator operator = context.getBean(WorkOperator.class);
      WorkView job = operator.list(WorkFilter.all(), 1).get(0);
      assertThat(operator.tools().content(job).orElseThrow().payload())
          .asString(UTF_8)
          .isEqualTo("secret");
      assertThatThrownBy(
              () -> WorkOperator.of(database).tools().content(job).orElseThrow().payload())
          .hasMessageContaining("DUR435");
    }
  }
}

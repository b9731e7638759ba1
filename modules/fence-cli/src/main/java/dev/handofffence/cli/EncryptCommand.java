package dev.handofffence.cli;

import dev.handofffence.Encryption;
import dev.handofffence.store.WorkStore;
import java.sql.SQLException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code fence encrypt} command, which makes one pass over the store. */
@Command(
    name = "encrypt",
    description = {
      "Turns encryption on permanently, and encrypts the store with the primary key.",
      "FENCE_DATA_KEYS and FENCE_DIGEST_KEY name the files with the Tink keysets.",
      "First give the keys to every process. Repeat until it finds no value."
    })
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class EncryptCommand extends StoreCommand {

  @Mixin private AuditOptions audit;

  @Override
  public Integer call() throws SQLException {
    Encryption keys =
        database.keys().orElseThrow(() -> usageError("Set FENCE_DATA_KEYS and FENCE_DIGEST_KEY."));
    long found = WorkStore.of(SchemaOwner.of(database)).encrypt(keys, audit.actor(), audit.reason);
    Rows.of("keyId", "found")
        .add(Integer.toUnsignedLong(keys.keyId()), found)
        .printOne(out(), asJson);
    err()
        .println(
            found == 0
                ? "Every value has this key."
                : "Repeat the command until it finds no value.");
    return ExitCode.OK;
  }
}

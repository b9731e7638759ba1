package dev.handofffence.internal.admin;

import dev.handofffence.Encryption;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.generated.tables.records.StoreRecord;
import dev.handofffence.internal.admin.EncryptionSql.Column;
import dev.handofffence.internal.admin.EncryptionSql.Replacement;
import dev.handofffence.internal.command.Command;
import dev.handofffence.internal.jdbc.LockTimeouts;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.BlockingBackends;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.internal.store.Envelope;
import dev.handofffence.internal.store.StoreCheck;
import dev.handofffence.internal.store.StoreCipher;
import dev.handofffence.internal.store.StoreCipher.Content;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.internal.store.StoreSql;
import dev.handofffence.internal.validation.Arguments;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Turns encryption on, and makes one pass over the store to encrypt it with the current key. */
final class StoreEncryption {

  private final Connection owner;
  private final StoreCipher cipher;
  private final byte[] header;
  private long found;
  private @Nullable FenceException firstFailure;

  private StoreEncryption(Connection owner, StoreCipher cipher, int keyId) {
    this.owner = owner;
    this.cipher = cipher;
    this.header = Envelope.header(keyId);
  }

  static long encrypt(DataSource owner, Encryption keys, String actor, String reason) {
    StoreCipher cipher = new StoreCipher(keys);
    // Encryption cannot be turned off again, so the keys are tried first.
    byte[] sample = cipher.digestKeyId();
    if (!Arrays.equals(sample, new StoreCipher(keys).digestKeyId())
        || !Arrays.equals(
            sample, cipher.open(Content.PAYLOAD, cipher.reseal(Content.PAYLOAD, sample)))) {
      throw Arguments.invalid(
          "digest() must be deterministic, and decrypt() must reverse encrypt()");
    }
    StoreRecord store = SchemaInspection.of(owner).requireUsable();
    Command command =
        Command.ofOwner(store, "encrypt", actor, reason)
            .withArguments("keyId=" + Integer.toUnsignedString(keys.keyId()));
    return OwnerConnection.with(
        owner,
        "Encrypting the store",
        connection -> new StoreEncryption(connection, cipher, keys.keyId()).run(store, command));
  }

  private long run(StoreRecord store, Command command) throws SQLException {
    // Row-level security would hide every value from another role, which would then report none.
    if (!RoundTrip.query(owner, EncryptionSql.IS_RESTRICTED).isEmpty()) {
      throw Arguments.invalid("encrypt() must connect as the schema owner");
    }
    command.record(new RoundTrip(), null).send(owner, null); // first, because many commits follow
    StoreRecord current = store.getDigestKeyId().length == 0 ? turnOn() : store;
    StoreCheck.verify(
        current, new StoreIdentity(store.getStoreId(), store.getActiveEpoch(), cipher));
    cipher.requireKeys();
    for (Column column : Column.values()) {
      encryptColumn(column);
    }
    if (firstFailure != null) {
      throw firstFailure;
    }
    return found;
  }

  private @Nullable StoreRecord turnOn() throws SQLException {
    Binds binds =
        new Binds()
            .set(EncryptionSql.DIGEST_KEY_ID, cipher.digestKeyId())
            .set(StoreSql.LOCK_TIMEOUT, TimeUnit.MINUTES.toMicros(1));
    try {
      return StoreSql.store(
          RoundTrip.execute(owner, EncryptionSql.TURN_ON, binds).of(StoreSql.READ));
    } catch (SQLException e) {
      if (LockTimeouts.LOCK_NOT_AVAILABLE.equals(e.getSQLState())) {
        throw new FenceException(
            Problem.STORE_BUSY,
            "sessions " + BlockingBackends.namedIn(e) + " have open transactions",
            e);
      }
      throw e;
    }
  }

  private void encryptColumn(Column column) throws SQLException {
    Statement query = EncryptionSql.page(column);
    Binds cursor =
        new Binds()
            .set(EncryptionSql.HEADER, header)
            .set(EncryptionSql.AFTER_SCOPE, Long.MIN_VALUE)
            .set(EncryptionSql.AFTER_ID, EncryptionSql.firstId(column));
    while (true) {
      Rows page =
          RoundTrip.execute(owner, Script.of(EncryptionSql.BEGIN_SEARCH, query), cursor).of(query);
      if (page.isEmpty()) {
        return;
      }
      found += page.size();
      Binds replacements = EncryptionSql.REPLACEMENTS.bind(new Binds(), replacements(column, page));
      RoundTrip.execute(
          owner, Script.of(EncryptionSql.BEGIN, EncryptionSql.replace(column)), replacements);
      Row last = page.get(page.size() - 1);
      cursor
          .set(EncryptionSql.AFTER_SCOPE, last.get(EncryptionSql.SCOPE_KEY))
          .set(EncryptionSql.AFTER_ID, last.get(EncryptionSql.ID));
    }
  }

  /** Skips the values that cannot be decrypted, so that one of them does not hold up the rest. */
  private List<Replacement> replacements(Column column, Rows page) {
    List<Replacement> replacements = new ArrayList<>();
    for (Row row : page) {
      byte[] stored = row.get(EncryptionSql.VALUE);
      try {
        replacements.add(
            new Replacement(
                row.get(EncryptionSql.SCOPE_KEY),
                row.get(EncryptionSql.ID),
                stored,
                column.encrypt(cipher, stored)));
      } catch (FenceException e) {
        firstFailure = firstFailure == null ? e : firstFailure;
      }
    }
    return replacements;
  }
}

package dev.handofffence.internal.operations.admin;

import dev.handofffence.Encryption;
import dev.handofffence.generated.tables.records.StoreRecord;
import dev.handofffence.store.DatabaseRoles;
import dev.handofffence.store.EncryptionState;
import dev.handofffence.store.RetentionPolicy;
import dev.handofffence.store.RetentionResult;
import dev.handofffence.store.WorkStore;
import dev.handofffence.store.WorkStore.Finding;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import javax.sql.DataSource;

/** The implementation of {@link WorkStore}. */
public final class DefaultWorkStore implements WorkStore {
  private final DataSource dataSource;
  private final Optional<DatabaseRoles> roles;
  private final Retention retention;

  public DefaultWorkStore(DataSource dataSource, Optional<DatabaseRoles> roles) {
    this.dataSource = Objects.requireNonNull(dataSource, "dataSource");
    this.roles = roles;
    this.retention = new Retention(dataSource);
  }

  @Override
  public WorkStore roles(DatabaseRoles roles) {
    return new DefaultWorkStore(dataSource, Optional.of(roles));
  }

  @Override
  public WorkStore deploy() {
    CitusSql.rejectDataNode(dataSource);
    MigrationHistorySql.find(dataSource)
        .ifPresentOrElse(this::migrate, () -> SchemaInspection.of(dataSource).requireUsable());
    CitusSql.configure(dataSource);
    roles
        .or(() -> RoleGrantsSql.currentRoles(dataSource))
        .ifPresent(names -> RoleGrantsSql.grant(dataSource, names));
    return this;
  }

  /**
   * Applies the migrations. Flyway is an optional dependency. If it is missing, loading the class
   * {@link Migration} fails, so the error has to be caught here, outside that class.
   */
  private void migrate(MigrationHistorySql history) {
    try {
      // Flyway's jar declares no module name, so the module descriptor cannot safely require it.
      getClass().getModule().addReads(Class.forName("org.flywaydb.core.Flyway").getModule());
      Migration.run(dataSource, history);
    } catch (ClassNotFoundException | NoClassDefFoundError e) {
      throw new IllegalStateException(
          "deploy() needs Flyway: add org.flywaydb:flyway-database-postgresql to the application",
          e);
    }
  }

  @Override
  public UUID storeId() {
    return SchemaInspection.of(dataSource).requireUsable().getStoreId();
  }

  @Override
  public Optional<UUID> epoch() {
    CitusSql.rejectDataNode(dataSource);
    return SchemaInspection.of(dataSource).store().map(StoreRecord::getActiveEpoch);
  }

  @Override
  public UUID rotateEpoch(String actor, String reason, Duration lockTimeout) {
    return EpochRotation.rotate(dataSource, actor, reason, lockTimeout);
  }

  @Override
  public void declareSynchronousReplication(boolean synchronous, String actor, String reason) {
    FailoverDetection.configure(
        dataSource, "synchronous", ReplicationSql.SET_SYNCHRONOUS, synchronous, actor, reason);
  }

  @Override
  public void detectSnapshots(boolean enabled, String actor, String reason) {
    FailoverDetection.configure(
        dataSource, "detectSnapshots", ReplicationSql.SET_DETECT_SNAPSHOTS, enabled, actor, reason);
  }

  @Override
  public long encrypt(Encryption keys, String actor, String reason) {
    return StoreEncryption.encrypt(dataSource, Objects.requireNonNull(keys, "keys"), actor, reason);
  }

  @Override
  public void verifyKeys(Encryption keys) {
    StoreEncryption.verify(dataSource, Objects.requireNonNull(keys, "keys"));
  }

  @Override
  public EncryptionState encryptionState() {
    return StoreEncryption.state(SchemaInspection.of(dataSource).requireUsable());
  }

  @Override
  public RetentionResult purge(RetentionPolicy policy, Duration maxTime) {
    return retention.purge(policy, maxTime);
  }

  @Override
  public boolean eraseWork(String scope, String contract, String key, String actor, String reason) {
    return new Erasure(dataSource, scope, actor, reason).eraseWork(contract, key);
  }

  @Override
  public long eraseScope(String scope, String actor, String reason) {
    return new Erasure(dataSource, scope, actor, reason).eraseScope();
  }

  @Override
  public List<Finding> check() {
    return OwnerConnection.with(
        dataSource,
        "Checking the store",
        connection -> Doctor.check(connection, roles.isPresent()));
  }

  @Override
  public List<Finding> compareWithCopy(DataSource copy) {
    return CopyComparison.findings(dataSource, Objects.requireNonNull(copy, "copy"));
  }

  @Override
  public List<Finding> diagnose(Duration maxTransactionAge) {
    return Doctor.diagnose(dataSource, roles.isPresent(), maxTransactionAge);
  }
}

package dev.handofffence.store;

import dev.handofffence.FenceException;
import dev.handofffence.internal.admin.DefaultWorkStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import javax.sql.DataSource;

/**
 * Deploys the schema of a store, and looks after it. Opens a connection for each call. Thread-safe.
 */
public interface WorkStore {

  /**
   * Returns the store in a database.
   *
   * @param owner the login that owns the schema; with one login for everything, that one
   */
  static WorkStore of(DataSource owner) {
    return new DefaultWorkStore(owner, Optional.empty());
  }

  /**
   * Sets restricted logins for {@link #deploy}, for a hardened set-up; by default the owner's login
   * does everything. A store remembers them: later deployments grant them what a newer schema adds.
   */
  WorkStore roles(DatabaseRoles logins);

  /**
   * Applies pending migrations and grants privileges to the configured roles. Any number of
   * processes may call it at once. Needs Flyway.
   *
   * <p>A new store records its migrations in {@code durable.durable_schema_history}. A store that
   * was created with plain Flyway keeps its history table, whatever its name and schema. A store
   * without such a table is only validated.
   *
   * @throws FenceException DUR103 when the database cannot be reached, DUR401 when the schema is
   *     too old and has no history table, DUR402 when a newer version has migrated it
   */
  WorkStore deploy();

  /** Returns the id that the first migration gave the database. */
  UUID storeId();

  /** Returns the epoch that is active; empty before the first deployment. */
  Optional<UUID> epoch();

  /**
   * Locks out every process that was started before, which is needed after a restore. Work that was
   * accepted before waits until it is released.
   *
   * @param actor who decides, 1 to 200 characters
   * @param reason why, 1 to 2,000 characters
   * @return the new epoch
   */
  UUID rotateEpoch(String actor, String reason);

  /** Looks for what is wrong with schema, epoch and grants; empty when nothing is. */
  List<Finding> check();

  /**
   * Looks for everything that will make trouble: what {@link #check} finds, logins that may do too
   * much or too little, sessions without timeouts, old transactions, processes and Work of an older
   * epoch, a pooler or a driver that cannot work, a server that may forget commits.
   *
   * <p>Sees most with the owner's login or a superuser's; what a login may not see is left out.
   *
   * @param longestTransaction older transactions are named
   */
  List<Finding> diagnose(Duration longestTransaction);

  /**
   * Something that is wrong.
   *
   * @param message what was seen
   * @param fix what to do about it
   */
  record Finding(String message, String fix) {}
}

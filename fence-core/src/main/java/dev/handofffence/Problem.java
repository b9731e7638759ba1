package dev.handofffence;

import java.net.URI;
import java.net.URL;
import java.util.Locale;

/**
 * One entry of the diagnostics catalog: a fixed code with fixed texts (protocol section 7).
 *
 * <p>The texts name no payload, identifier, SQL or server text, so that a problem can be logged and
 * shown as it is. Codes are never reused.
 */
public enum Problem {
  /** A request has a value outside its documented range. */
  INVALID_REQUEST(
      "DUR100",
      "The request is invalid.",
      "A value is missing, too long, too large or outside its documented range.",
      "Correct the named value; nothing was written."),
  /**
   * The operation needs an open READ COMMITTED transaction of the caller and was given something
   * else.
   */
  TRANSACTION_REQUIRED(
      "DUR101",
      "An active READ COMMITTED read-write transaction is required.",
      "The connection is closed, in autocommit mode, read-only, without a transaction, or has another isolation level.",
      "Pass the Configuration or Connection of an open READ COMMITTED transaction with autocommit off."),
  /** A command id or idempotency key is known with other content. */
  IDEMPOTENCY_CONFLICT(
      "DUR102",
      "The command conflicts with an earlier one.",
      "The command id or the idempotency key was used before, with a different content.",
      "Repeat the earlier command unchanged; nothing was written. New keys are a new command, and its effect"
          + " comes on top of that of the earlier one."),
  /** The store cannot be reached or lost the connection. */
  STORE_UNAVAILABLE(
      "DUR103",
      "The store is unavailable.",
      "The database cannot be reached, refuses connections or is shutting down.",
      "Check the JDBC URL, the network and the server, then try again."),
  /** The claim is no longer the current owner of its Work. */
  CLAIM_LOST(
      "DUR104",
      "The claim is no longer current.",
      "The lease was lost and another attempt owns the Work, or the Work was suspended, or the epoch was rotated.",
      "Do not call the provider; return retryBeforeEffect and let the current owner go on."),
  /** The lease of the claim has ended by the database's clock. */
  LEASE_EXPIRED(
      "DUR105",
      "The lease has expired.",
      "Renewal stopped: a stall, a lost connection, or the maximum lease lifetime.",
      "Do not call the provider; return retryBeforeEffect. Lengthen the lease if attempts really take that long."),
  /** An effect may have happened and nothing proves it either way. */
  AMBIGUOUS_OUTCOME(
      "DUR106",
      "The outcome of an effect is unknown.",
      "An attempt ended after its permit without evidence of what the provider did.",
      "Let the reconciler or an operator decide; the Work stays suspended until then."),
  /** The scope was disabled. */
  SCOPE_DISABLED(
      "DUR107",
      "The scope is disabled.",
      "An operator disabled the scope; that is permanent.",
      "Do not call the provider. Use another scope for new Work; resolve or cancel what is suspended."),
  /** The active epoch is not this runtime's. */
  EPOCH_MISMATCH(
      "DUR108",
      "The epoch is not the active one.",
      "The epoch was rotated after this process had started.",
      "Restart the process: it takes the"
          + " active epoch, unless the queue was built with another one. Work that was accepted in an"
          + " earlier epoch waits for WorkOperator.release."),
  /** No executor of this contract, or none that can decode its payload, is registered. */
  CONTRACT_UNAVAILABLE(
      "DUR109",
      "The contract is unavailable.",
      "Ten times in a row a worker could not read the payload.",
      "Deploy a worker whose contract can read it, then run the Work again."),
  /** The Work has ended. */
  WORK_TERMINAL(
      "DUR110",
      "The Work has ended.",
      "It succeeded, failed or was canceled.",
      "Do not call the provider."),
  /** There is no such Work in the scope. */
  WORK_NOT_FOUND(
      "DUR111",
      "The Work does not exist in this scope.",
      "The id is wrong, belongs to another scope, or the Work was removed by retention.",
      "Check the scope and the id."),
  /** The Work changed since the caller looked at it. */
  REVISION_CONFLICT(
      "DUR112",
      "The Work has another revision.",
      "It changed after it was read.",
      "Read it again and decide anew."),
  /** The scope was never used on this store. */
  SCOPE_NOT_FOUND(
      "DUR113",
      "The scope does not exist on this store.",
      "Nothing was ever accepted in it, or the store is another one.",
      "Check the scope and the store."),
  /** The database is not the configured store. */
  STORE_MISMATCH(
      "DUR115",
      "The database is not the configured store.",
      "The connection leads to another database, or the store was replaced.",
      "Check the JDBC URL and the configured store id; WorkStore.storeId() is that of the database."),
  /** The transition is not legal from the current state. */
  TRANSITION_REJECTED(
      "DUR116",
      "The transition is not allowed in the current state.",
      "The state machine has no such step from here.",
      "Read the Work again and choose a command that its state allows."),
  /** The command needs evidence that it did not bring. */
  EVIDENCE_REQUIRED(
      "DUR117",
      "The command needs proof.",
      "The provider safety of the Work asks for evidence or a result that was not given.",
      "Repeat the command with the evidence."),
  /** The same command is being carried out right now. */
  COMMAND_IN_PROGRESS(
      "DUR118",
      "The command is in progress.",
      "Another session is carrying out the command with this id, or holds the Work that it is about.",
      "Try again with the same command id."),
  /** No live invocation is bound to the fence. */
  NO_LIVE_INVOCATION(
      "DUR120",
      "No live invocation is bound to this fence.",
      "The fence was used before or after its executor ran, or by another invocation.",
      "Use the fence only inside the execute call of the executor it was made for."),
  /** The exact permit of this claim is absent or not admitted. */
  PERMIT_INVALID(
      "DUR121",
      "There is no admitted permit of this claim.",
      "The permit is absent, settled, or belongs to another claim.",
      "Do not call the provider; return retryBeforeEffect."),
  /** Cancellation of the Work was requested. */
  CANCELLATION_REQUESTED(
      "DUR122",
      "Cancellation of the Work was requested.",
      "An operator or the application asked for it.",
      "Do not call the provider; return retryBeforeEffect."),
  /** The execution deadline of the Work has passed, or had passed before it could be accepted. */
  DEADLINE_PASSED(
      "DUR123",
      "The execution deadline has passed.",
      "The deadline of the Work, or of the request, has passed by the database's clock.",
      "Do not call the provider; return failedWithoutEffect or retryBeforeEffect. A request needs a later deadline."),
  /** An executor reported success without a prepared handoff. */
  HANDOFF_MISSING(
      "DUR124",
      "An executor reported success without a prepared handoff.",
      "It called the provider without asking the fence, or its handoff was refused.",
      "Call the provider in thenSend of work.handOff(...), or after a prepared fence().execute. Where a"
          + " second effect does no harm, make the contract IDEMPOTENT."),

  /** An executor used the handoff in a way that cannot work. */
  HANDOFF_MISUSED(
      "DUR125",
      "The handoff was used in a way that cannot work.",
      "It was begun inside the step of another one, after a send of the same attempt, or inside a"
          + " transaction of the application.",
      "Begin one handoff in an attempt, outside of transactions. Two effects are two Works."),

  /** The callback of a handoff broke a rule. */
  CALLBACK_VIOLATION(
      "DUR126",
      "The callback broke a rule of the handoff.",
      "It swallowed an SQL error, or changed the role or a setting of the session.",
      "Let SQL errors out of the callback and leave the session as it is. Do not call the provider."),

  /** The fence does not know the state of the caller's transaction. */
  TRANSACTION_STATE_UNKNOWN(
      "DUR127",
      "The state of the transaction is unknown.",
      "The callback ended the transaction, or it could not be restored.",
      "Roll back, close the connection and do not call the provider."),

  /** The commit of a handoff is not proven. */
  HANDOFF_NOT_COMMITTED(
      "DUR128",
      "The handoff's transaction is not proven to have committed.",
      "It was rolled back, still runs, or the server has forgotten it.",
      "Do not call the provider; return retryBeforeEffect."),

  /** The schema is missing. */
  SCHEMA_MISSING(
      "DUR400",
      "The durable schema is missing.",
      "The migrations were not applied to this database.",
      "Apply the Flyway migrations of this library, then grant the roles."),
  /** The schema is older than this library needs. */
  SCHEMA_TOO_OLD(
      "DUR401",
      "The durable schema is too old for this library.",
      "The library was updated before the migrations were applied.",
      "Apply the Flyway migrations of this library version."),
  /** The schema no longer admits this library version. */
  SCHEMA_TOO_NEW(
      "DUR402",
      "The durable schema is too new for this library.",
      "A newer library version migrated the store and no longer admits this one.",
      "Update the library."),
  /** The store row is absent or contradicts itself. */
  SCHEMA_INCONSISTENT(
      "DUR403",
      "The durable schema is inconsistent.",
      "A role lacks a grant, the data sources of runtime and dispatcher are swapped, the store row is"
          + " absent, or part of the schema was changed by hand.",
      "Call WorkStore.deploy(), as after every update, and check which role each data source logs in as;"
          + " if that is right, restore what was changed from the migrations or a backup."),
  /** The process that activates Work has not reported for too long. */
  WORKER_STALLED(
      "DUR404",
      "The activator is stale.",
      "No pass has ended for longer than the health bound.",
      "Check the worker host and its database connections."),
  /** A lock was not free in time, a statement was cancelled, or the server ended a deadlock. */
  STORE_BUSY(
      "DUR406",
      "The store is busy.",
      "A lock was not free in time, a statement was cancelled by its timeout or by a person, or the"
          + " server ended a deadlock.",
      "The worker tries again by itself. If it goes on, look in pg_stat_activity for long"
          + " transactions and for locks on the tables of schema durable."),
  /** Executors, reconcilers or listeners of ends have not returned in time. */
  EXECUTORS_STUCK(
      "DUR407",
      "Calls of the application do not return.",
      "Executors or reconcilers still run although their leases have ended; each keeps its place. Or a"
          + " listener that is told how Work ended has not returned for a minute: this worker goes on"
          + " with other ends, until three listeners hang, or fewer where its pool is small.",
      "Give every call in them a timeout, that of the provider's client shorter than the lease. Restart"
          + " the process to get the places back.");

  private static final String PAGE = "docs/diagnostics.md";

  private final String code;
  private final String message;
  private final String cause;
  private final String fix;

  Problem(String code, String message, String cause, String fix) {
    this.code = code;
    this.message = message;
    this.cause = cause;
    this.fix = fix;
  }

  /** {@return the stable code, for example {@code DUR104}} */
  public String code() {
    return code;
  }

  /** {@return what is wrong, in one sentence} */
  public String message() {
    return message;
  }

  /** {@return why that happens} */
  public String cause() {
    return cause;
  }

  /** {@return what to do about it} */
  public String fix() {
    return fix;
  }

  /**
   * {@return where the entry stands in the page {@code docs/diagnostics.md}: an address that the
   * running application can open, since the page is packed with the library}
   */
  public URI docs() {
    URL packed = Problem.class.getResource("/durable/" + PAGE);
    String page = packed == null ? PAGE : packed.toString(); // repacked without it
    return URI.create(page + "#" + code.toLowerCase(Locale.ROOT));
  }

  /** Returns code and name, as both are searched for: {@code DUR115 STORE_MISMATCH}. */
  @Override
  public String toString() {
    return code + " " + name();
  }
}

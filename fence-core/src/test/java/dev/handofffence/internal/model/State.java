package dev.handofffence.internal.model;

import org.jspecify.annotations.Nullable;

/**
 * One state of the protocol model: the database, the actors (two workers, the application and an
 * operator), and the facts about earlier steps that the invariants need.
 */
final class State {

  /** The number of {@code long} values in a packed state. */
  static final int WORDS = 4;

  static final int ACTORS = 4;
  static final int WORKERS = 2;

  /** The application's index in {@link #actors}. The workers come first, and the operator last. */
  static final int APPLICATION = 2;

  static final int OPERATOR = 3;

  /** The committed rows, including changes that have not been flushed to disk. */
  final Tables tables;

  /** The rows as of the last flush to disk, in packed form. A server crash reverts to them. */
  long flushed;

  final Actor[] actors = {new Actor(), new Actor(), new Actor(), new Actor()};

  /** The number of effects that have not been reversed, capped at two. */
  int effects;

  /** The generation whose effect the provider can take back, or 0. */
  int reversibleGeneration;

  // The commits that callers have seen succeed (acknowledged commits)
  boolean ackedEnqueue;
  boolean ackedOutcome;
  boolean ackedCancel;
  boolean ackedDisable;
  boolean ackedRotation;

  /** The lease generations that workers were given, one bit for each. */
  int ackedGenerations;

  /** Whether any executor has run. */
  boolean hasStarted;

  /** Whether an operator retried the job after it failed or was canceled. */
  boolean wasRetried;

  /**
   * Whether an operator retried the job while it was waiting for its start time. Such a retry
   * discards the start time.
   */
  boolean wasStartedEarly;

  /**
   * Whether an operator or reconciler has wrongly declared that the effect did not happen or that
   * no data was lost.
   */
  boolean hasMistake;

  /** Whether a success or pending outcome has reached the store since the last data loss. */
  boolean hasEvidence;

  /** The number of successes reported to the store since the last data loss, capped at two. */
  int reportedSuccesses;

  /** Whether the provider has declined a request whose claim a data loss has undone, or would. */
  boolean wasDeclined;

  boolean hadLosslessFailover;

  /** Whether a restore or a failover has reverted the database to an earlier state. */
  boolean isRestored;

  int faultsLeft;

  /** The invariant that the last step violated. Not part of the packed state. */
  @Nullable Invariant violated;

  private final Bits bits = new Bits();

  State(Setup setup) {
    tables = new Tables(setup.claims());
    faultsLeft = setup.faults();
    tables.beforeStartTime = setup.has(Setup.Feature.START_TIME);
    flush();
  }

  long packTables() {
    tables.packOrUnpack(bits.pack());
    return bits.packed();
  }

  void unpackTables(long packed) {
    tables.packOrUnpack(bits.unpack(packed));
  }

  void flush() {
    flushed = packTables();
  }

  /**
   * Packs the state into {@code words}. The two workers are interchangeable, so they are stored in
   * sorted order. This roughly halves the number of states.
   *
   * @return whether the workers were swapped
   */
  boolean pack(long[] words) {
    words[0] = packTables();
    words[1] = flushed;
    long first = packWorker(0);
    long second = packWorker(1);
    boolean swapsWorkers = first > second;
    words[2] = swapsWorkers ? second << 32 | first : first << 32 | second;
    packOrUnpackOthers(bits.pack());
    words[3] = bits.packed();
    return swapsWorkers;
  }

  private long packWorker(int worker) {
    actors[worker].packOrUnpackWorker(bits.pack());
    return bits.packed();
  }

  void unpack(long[] from, int offset) {
    tables.revision = 0;
    tables.lostLeases = 0;
    tables.decodeFailures = 0;
    unpackTables(from[offset]);
    flushed = from[offset + 1];
    actors[0].packOrUnpackWorker(bits.unpack(from[offset + 2] >>> 32));
    actors[1].packOrUnpackWorker(bits.unpack(from[offset + 2]));
    packOrUnpackOthers(bits.unpack(from[offset + 3]));
    violated = null;
  }

  private void packOrUnpackOthers(Bits packer) {
    actors[APPLICATION].packOrUnpackOperator(packer, tables.revision);
    actors[OPERATOR].packOrUnpackOperator(packer, tables.revision);
    tables.leaseExpired = packer.flag(tables.leaseExpired);
    tables.deadlinePassed = packer.flag(tables.deadlinePassed);
    tables.windowPassed = packer.flag(tables.windowPassed);
    effects = packer.number(effects, 2);
    reversibleGeneration = packer.number(reversibleGeneration, 2);
    ackedEnqueue = packer.flag(ackedEnqueue);
    ackedOutcome = packer.flag(ackedOutcome);
    ackedCancel = packer.flag(ackedCancel);
    ackedDisable = packer.flag(ackedDisable);
    ackedRotation = packer.flag(ackedRotation);
    ackedGenerations = packer.number(ackedGenerations, tables.permits.length);
    hasStarted = packer.flag(hasStarted);
    wasRetried = packer.flag(wasRetried);
    isRestored = packer.flag(isRestored);
    hadLosslessFailover = packer.flag(hadLosslessFailover);
    tables.beforeStartTime = packer.flag(tables.beforeStartTime);
    wasStartedEarly = packer.flag(wasStartedEarly);
    hasMistake = packer.flag(hasMistake);
    hasEvidence = packer.flag(hasEvidence);
    wasDeclined = packer.flag(wasDeclined);
    reportedSuccesses = packer.number(reportedSuccesses, 2);
    faultsLeft = packer.number(faultsLeft, 2);
  }

  /** Notes a failover or rotation, which a report that the operator already has cannot cover. */
  void outdateReport() {
    if (actors[OPERATOR].evidence.isReport()) {
      actors[OPERATOR].evidence = Actor.Finding.OUTDATED_REPORT;
    }
  }

  /** Records a violation unless the condition holds. */
  void expect(boolean holds, Invariant invariant) {
    if (!holds && violated == null) {
      violated = invariant;
    }
  }
}

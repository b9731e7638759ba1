package dev.handofffence.internal.model;

import org.jspecify.annotations.Nullable;

/** The global state: visible rows, flushed rows, actors and external effects. */
final class State {

  static final int WORDS = 4;

  static final int ACTORS = 4;
  static final int WORKERS = 2;
  static final int APPLICATION = 2;
  static final int OPERATOR = 3;

  final Tables now;

  /** The packed tables that survive a server crash. */
  long flushed;

  final Actor[] actors = {new Actor(), new Actor(), new Actor(), new Actor()};

  /** The number of effects, capped at two. */
  int effects;

  // Results acknowledged to callers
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

  /** Whether an operator retried the job while it was ready, which discards its start time. */
  boolean wasStartedEarly;

  /** Whether an operator or reconciler has wrongly ruled out an effect or a data loss. */
  boolean hasMistake;

  /** Whether a success or pending outcome has reached the store since the last data loss. */
  boolean hasEvidence;

  /** The number of those outcomes that are successes, capped at two. */
  int reportedSuccesses;

  boolean hadLosslessFailover;
  boolean isRestored;
  int faultsLeft;

  /** The invariant that the last step violated. Not part of the packed state. */
  @Nullable Invariant violated;

  private final Bits bits = new Bits();

  State(Setup setup) {
    now = new Tables(setup.claims());
    faultsLeft = setup.faults();
    now.beforeStartTime = setup.has(Setup.Feature.START_TIME);
    flush();
  }

  long packTables() {
    now.visit(bits.pack());
    return bits.packed();
  }

  void unpackTables(long packed) {
    now.visit(bits.unpack(packed));
  }

  void flush() {
    flushed = packTables();
  }

  /**
   * Packs the state in canonical form, treating the two workers as interchangeable.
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
    visitOthers(bits.pack());
    words[3] = bits.packed();
    return swapsWorkers;
  }

  private long packWorker(int worker) {
    actors[worker].visitWorker(bits.pack());
    return bits.packed();
  }

  void unpack(long[] from, int offset) {
    now.revision = 0;
    now.lost = 0;
    now.decodeFailures = 0;
    unpackTables(from[offset]);
    flushed = from[offset + 1];
    actors[0].visitWorker(bits.unpack(from[offset + 2] >>> 32));
    actors[1].visitWorker(bits.unpack(from[offset + 2]));
    visitOthers(bits.unpack(from[offset + 3]));
    violated = null;
  }

  private void visitOthers(Bits packer) {
    actors[APPLICATION].visitOperator(packer, now.revision);
    actors[OPERATOR].visitOperator(packer, now.revision);
    now.leaseExpired = packer.flag(now.leaseExpired);
    now.deadlinePassed = packer.flag(now.deadlinePassed);
    now.windowPassed = packer.flag(now.windowPassed);
    effects = packer.number(effects, 2);
    ackedEnqueue = packer.flag(ackedEnqueue);
    ackedOutcome = packer.flag(ackedOutcome);
    ackedCancel = packer.flag(ackedCancel);
    ackedDisable = packer.flag(ackedDisable);
    ackedRotation = packer.flag(ackedRotation);
    ackedGenerations = packer.number(ackedGenerations, now.permits.length);
    hasStarted = packer.flag(hasStarted);
    wasRetried = packer.flag(wasRetried);
    isRestored = packer.flag(isRestored);
    hadLosslessFailover = packer.flag(hadLosslessFailover);
    now.beforeStartTime = packer.flag(now.beforeStartTime);
    wasStartedEarly = packer.flag(wasStartedEarly);
    hasMistake = packer.flag(hasMistake);
    hasEvidence = packer.flag(hasEvidence);
    reportedSuccesses = packer.number(reportedSuccesses, 2);
    faultsLeft = packer.number(faultsLeft, 2);
  }

  /** Records a violation unless the condition holds. */
  void expect(boolean holds, Invariant invariant) {
    if (!holds && violated == null) {
      violated = invariant;
    }
  }
}

package dev.handofffence.model;

import org.jspecify.annotations.Nullable;

/**
 * Everything at one moment: what transactions see, what a crash leaves, where everybody stands, and
 * what has happened outside of the store.
 */
final class State {

  /** How many words a packed state has. */
  static final int WORDS = 4;

  static final int ACTORS = 4;
  static final int WORKERS = 2;
  static final int APPLICATION = 2;
  static final int OPERATOR = 3;

  final Tables now;

  /** The packed tables that a crash of the server leaves. */
  long flushed;

  final Actor[] actors = {new Actor(), new Actor(), new Actor(), new Actor()};

  /** How often the effect happened; two stands for more. */
  int effects;

  // What a caller was told
  boolean toldAccepted;
  boolean toldEnded;
  boolean toldCanceled;
  boolean toldDisabled;
  boolean toldRotated;

  /** The lease generations that workers were given, one bit for each. */
  int toldGenerations;

  /** Whether any executor has run. */
  boolean hasBegun;

  /** Whether the Work had failed or was canceled, and was run again by command. */
  boolean wasRunAgain;

  boolean isRestored;
  int faultsLeft;

  /** What the last move has broken; not part of the state. */
  @Nullable Invariant broken;

  private final Bits bits = new Bits();

  State(Setup setup) {
    now = new Tables(setup.claims());
    faultsLeft = setup.faults();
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
   * Packs the state. Two workers differ in nothing but their name: a state and the one with the two
   * exchanged are packed alike.
   *
   * @return whether they were exchanged
   */
  boolean pack(long[] words) {
    words[0] = packTables();
    words[1] = flushed;
    long first = packWorker(0);
    long second = packWorker(1);
    boolean exchangesWorkers = first > second;
    words[2] = exchangesWorkers ? second << 32 | first : first << 32 | second;
    visitOthers(bits.pack());
    words[3] = bits.packed();
    return exchangesWorkers;
  }

  private long packWorker(int worker) {
    actors[worker].visitWorker(bits.pack());
    return bits.packed();
  }

  void unpack(long[] from, int offset) {
    now.revision = 0;
    now.lost = 0;
    now.declined = 0;
    unpackTables(from[offset]);
    flushed = from[offset + 1];
    actors[0].visitWorker(bits.unpack(from[offset + 2] >>> 32));
    actors[1].visitWorker(bits.unpack(from[offset + 2]));
    visitOthers(bits.unpack(from[offset + 3]));
    broken = null;
  }

  private void visitOthers(Bits visited) {
    actors[APPLICATION].visitPerson(visited, now.revision);
    actors[OPERATOR].visitPerson(visited, now.revision);
    now.leaseEnded = visited.flag(now.leaseEnded);
    now.deadlinePassed = visited.flag(now.deadlinePassed);
    effects = visited.number(effects, 2);
    toldAccepted = visited.flag(toldAccepted);
    toldEnded = visited.flag(toldEnded);
    toldCanceled = visited.flag(toldCanceled);
    toldDisabled = visited.flag(toldDisabled);
    toldRotated = visited.flag(toldRotated);
    toldGenerations = visited.number(toldGenerations, now.permits.length);
    hasBegun = visited.flag(hasBegun);
    wasRunAgain = visited.flag(wasRunAgain);
    isRestored = visited.flag(isRestored);
    faultsLeft = visited.number(faultsLeft, 2);
  }

  /** Breaks a promise, unless something holds. */
  void expect(boolean holds, Invariant promise) {
    if (!holds && broken == null) {
      broken = promise;
    }
  }
}

package dev.handofffence.internal.model;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The model checker. It visits every reachable state of the protocol model and checks each {@link
 * Invariant}. The search is breadth-first, so it finds a shortest counterexample.
 */
final class Search implements Steps.Listener {

  /**
   * The result of a search.
   *
   * @param states the number of visited states
   * @param violated the violated invariant, or null
   * @param history the counterexample
   */
  record Result(int states, @Nullable Invariant violated, List<String> history) {

    @Override
    public String toString() {
      String verdict = violated == null ? "all invariants hold" : violated.description;
      return "%,d states: %s%n  %s".formatted(states, verdict, String.join("\n  ", history));
    }
  }

  /**
   * One step of a counterexample.
   *
   * @param swapsWorkers whether {@link State#pack} exchanged the two workers after this step. That
   *     method sorts the workers so that symmetric states are stored only once. The trace undoes
   *     the exchange so that each worker keeps its name.
   */
  private record TraceStep(int actor, String description, boolean swapsWorkers) {

    String describe(boolean workersSwapped) {
      boolean isWorker = actor >= 0 && actor < State.WORKERS;
      return actor == Steps.ENVIRONMENT
          ? description
          : ACTOR_NAMES[isWorker && workersSwapped ? 1 - actor : actor] + " " + description;
    }
  }

  private static final String[] ACTOR_NAMES = {
    "worker A", "worker B", "the application", "the operator"
  };
  private static final int STATES_PER_CHUNK = 1 << 16;

  private final Protocol protocol;
  private final Transitions transitions;
  private final State from;
  private final State to;
  private final long[] packed = new long[State.WORDS];

  // Each state is packed into a few longs, which are stored in large arrays (chunks).
  // The hash table stores each state's index plus one, so that 0 marks an empty entry.
  private final List<long[]> chunks = new ArrayList<>();
  private int count;
  private int[] table = new int[1 << 16];

  // Adjacency list: the successors of state i start at edges[firstEdge[i]].
  private int[] firstEdge = new int[1 << 12];
  private int[] edges = new int[1 << 14];
  private int edgeCount;

  /** The index of the state whose successors are being generated. */
  private int current;

  private @Nullable Invariant violated;

  /**
   * The step that violates the invariant, or null if there is no such step, as with a deadlock or a
   * job that cannot finish.
   */
  private @Nullable TraceStep violatingStep;

  /** The next state to reach while a counterexample is reconstructed. */
  private long @Nullable [] targetState;

  private @Nullable TraceStep stepToTarget;

  Search(Setup setup, Set<Rule> rules) {
    protocol = new Protocol(setup, rules, this);
    transitions = new Transitions(setup.contract(), rules);
    from = new State(setup);
    to = new State(setup);
  }

  /**
   * Searches until it finds a violation, has visited every state, or exceeds {@code limit} states.
   */
  Result run(int limit) {
    from.pack(packed);
    add();
    for (current = 0; current < count && violated == null; current++) {
      if (count > limit) {
        return new Result(count, null, List.of());
      }
      if (current + 2 > firstEdge.length) {
        firstEdge = Arrays.copyOf(firstEdge, firstEdge.length * 2);
      }
      firstEdge[current] = edgeCount;
      read(current, from);
      protocol.generateSteps(from);
      if (violated == null && protocol.canDeadlock()) {
        violated = Invariant.NO_DEADLOCK;
      }
    }
    firstEdge[current] = edgeCount;
    int last = current - 1;
    if (violated == null) {
      last = findStuckState();
      violated = last < 0 ? null : Invariant.JOB_CAN_FINISH;
    }
    return new Result(count, violated, violated == null ? List.of() : history(last));
  }

  @Override
  public void onStep(int actor, String description, String suffix, Steps.Change change) {
    if (violated != null && targetState == null) {
      return;
    }
    read(current, to);
    change.apply(to, to.actors[Math.max(actor, 0)]);
    boolean swapsWorkers = to.pack(packed);
    if (targetState != null) {
      if (Arrays.equals(packed, targetState)) {
        stepToTarget = new TraceStep(actor, description + suffix, swapsWorkers);
      }
      return;
    }
    violated = to.violated == null ? Invariant.violatedIn(to, transitions) : to.violated;
    if (violated != null) {
      violatingStep = new TraceStep(actor, description + suffix, false);
      return;
    }
    if (edgeCount == edges.length) {
      edges = Arrays.copyOf(edges, edges.length * 2);
    }
    edges[edgeCount++] = add();
  }

  /**
   * Returns the index of the first state from which the job cannot finish, or -1 if none exists.
   */
  private int findStuckState() {
    boolean[] canFinish = new boolean[count];
    for (int i = 0; i < count; i++) {
      read(i, from);
      canFinish[i] = Protocol.isTerminal(from.tables);
    }
    boolean changed = true;
    while (changed) {
      changed = false;
      for (int i = count - 1; i >= 0; i--) {
        for (int edge = firstEdge[i]; !canFinish[i] && edge < firstEdge[i + 1]; edge++) {
          canFinish[i] = canFinish[edges[edge]];
          changed |= canFinish[i];
        }
      }
    }
    for (int i = 0; i < count; i++) {
      if (!canFinish[i]) {
        return i;
      }
    }
    return -1;
  }

  /** Describes the steps to a state, followed by the violating step. */
  private List<String> history(int last) {
    List<String> history = new ArrayList<>();
    boolean workersSwapped = false;
    for (int next : pathTo(last)) {
      targetState = words(next);
      read(current, from);
      protocol.generateSteps(from);
      if (stepToTarget != null) {
        history.add(stepToTarget.describe(workersSwapped));
        workersSwapped ^= stepToTarget.swapsWorkers;
      }
      current = next;
    }
    if (violatingStep != null) {
      history.add(violatingStep.describe(workersSwapped));
    }
    return history;
  }

  /**
   * Returns the state indexes on a shortest path to {@code last}, without the initial state. Also
   * resets {@link #current} so that the caller can replay the path.
   */
  private Deque<Integer> pathTo(int last) {
    int[] predecessor = new int[count];
    for (int i = current - 1; i >= 0; i--) {
      for (int edge = firstEdge[i]; edge < firstEdge[i + 1]; edge++) {
        predecessor[edges[edge]] = i;
      }
    }
    Deque<Integer> path = new ArrayDeque<>();
    for (int i = last; i > 0; i = predecessor[i]) {
      path.addFirst(i);
    }
    current = 0;
    return path;
  }

  private void read(int index, State into) {
    into.unpack(chunks.get(index / STATES_PER_CHUNK), index % STATES_PER_CHUNK * State.WORDS);
  }

  private long[] words(int index) {
    int offset = index % STATES_PER_CHUNK * State.WORDS;
    return Arrays.copyOfRange(chunks.get(index / STATES_PER_CHUNK), offset, offset + State.WORDS);
  }

  /** Adds the packed state if it is new, and returns its index. */
  private int add() {
    int slot = hash(packed, 0) & (table.length - 1);
    while (table[slot] != 0) {
      int index = table[slot] - 1;
      if (equalsPacked(index)) {
        return index;
      }
      slot = (slot + 1) & (table.length - 1);
    }
    if (count % STATES_PER_CHUNK == 0) {
      chunks.add(new long[STATES_PER_CHUNK * State.WORDS]);
    }
    System.arraycopy(
        packed,
        0,
        chunks.get(count / STATES_PER_CHUNK),
        count % STATES_PER_CHUNK * State.WORDS,
        State.WORDS);
    table[slot] = ++count;
    if (count > table.length / 2) {
      growTable();
    }
    return count - 1;
  }

  private boolean equalsPacked(int index) {
    long[] chunk = chunks.get(index / STATES_PER_CHUNK);
    int offset = index % STATES_PER_CHUNK * State.WORDS;
    for (int i = 0; i < State.WORDS; i++) {
      if (chunk[offset + i] != packed[i]) {
        return false;
      }
    }
    return true;
  }

  private void growTable() {
    table = new int[table.length * 2];
    for (int i = 0; i < count; i++) {
      int slot =
          hash(chunks.get(i / STATES_PER_CHUNK), i % STATES_PER_CHUNK * State.WORDS)
              & (table.length - 1);
      while (table[slot] != 0) {
        slot = (slot + 1) & (table.length - 1);
      }
      table[slot] = i + 1;
    }
  }

  private static int hash(long[] words, int offset) {
    long hash = 0;
    for (int i = offset; i < offset + State.WORDS; i++) {
      hash = (hash ^ words[i]) * 0x9E3779B97F4A7C15L;
      hash ^= hash >>> 32;
    }
    return (int) hash;
  }
}

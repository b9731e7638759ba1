package dev.handofffence.internal.sql;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The results of one round trip, looked up by the statement that produced them. */
public final class Results {

  private final Map<Statement, List<Rows>> rowsByQuery = new HashMap<>();

  private int lastUpdateCount;

  void setLastUpdateCount(int count) {
    lastUpdateCount = count;
  }

  /** Returns how many rows the last statement changed, or -1 if it was a query. */
  public int lastUpdateCount() {
    return lastUpdateCount;
  }

  void add(Statement query, Rows rows) {
    rowsByQuery.computeIfAbsent(query, _ -> new ArrayList<>()).add(rows);
  }

  /**
   * Returns the rows of a query.
   *
   * @throws IllegalArgumentException unless the round trip executed the query exactly once
   */
  public Rows of(Statement query) {
    List<Rows> found = all(query);
    if (found.size() != 1) {
      throw new IllegalArgumentException(
          "Expected one result, but found " + found.size() + " for: " + query.text());
    }
    return found.get(0);
  }

  /** Returns one result for each execution of a query, in order; empty if it was not executed. */
  public List<Rows> all(Statement query) {
    return rowsByQuery.getOrDefault(query, List.of());
  }
}

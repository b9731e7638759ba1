package dev.handofffence.testing;

/**
 * The numbers of PostgreSQL protocol messages that clients sent through a {@link WireProxy}.
 * Authentication messages are not counted.
 *
 * @param roundTrips the number of Sync, FunctionCall and simple Query messages. The driver's own
 *     BEGIN and SAVEPOINT statements do not count, because it sends them without waiting for a
 *     response.
 * @param parses the number of Parse messages
 * @param executes the number of Execute and simple Query messages
 */
public record WireCount(long roundTrips, long parses, long executes) {

  static final WireCount NONE = new WireCount(0, 0, 0);

  private static final WireCount PARSE = new WireCount(0, 1, 0);
  private static final WireCount EXECUTE = new WireCount(0, 0, 1);
  private static final WireCount ROUND_TRIP = new WireCount(1, 0, 0);
  private static final WireCount QUERY = new WireCount(1, 0, 1);

  static WireCount of(WireMessage request) {
    return switch (request.type()) {
      case WireMessage.PARSE -> PARSE;
      case WireMessage.EXECUTE -> EXECUTE;
      case WireMessage.SYNC, WireMessage.FUNCTION_CALL -> ROUND_TRIP;
      case WireMessage.QUERY -> isPipelined(request.text(0)) ? EXECUTE : QUERY;
      default -> NONE;
    };
  }

  /** Returns whether the driver pipelines this statement without waiting for a response. */
  private static boolean isPipelined(String sql) {
    return sql.startsWith("BEGIN") || sql.startsWith("SAVEPOINT PGJDBC_AUTOSAVE");
  }

  /**
   * Adds two counts.
   *
   * @param other the count to add
   * @return the sum
   */
  public WireCount plus(WireCount other) {
    return new WireCount(
        roundTrips + other.roundTrips, parses + other.parses, executes + other.executes);
  }

  /**
   * Subtracts an earlier count.
   *
   * @param earlier the count to subtract
   * @return the difference
   */
  public WireCount minus(WireCount earlier) {
    return new WireCount(
        roundTrips - earlier.roundTrips, parses - earlier.parses, executes - earlier.executes);
  }
}

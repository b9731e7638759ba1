package dev.handofffence.testing;

import java.util.function.Predicate;

/**
 * The point at which a {@link WireProxy} injects a fault: just before or just after the server
 * executes a certain SQL statement.
 *
 * <p>A request is everything that the client sends in one round trip. It can contain several
 * statements.
 *
 * <p>If a JDBC statement contains several SQL statements, the proxy compares each of them with the
 * point's SQL text or predicate. The exception is PostgreSQL's simple query protocol, where the
 * proxy compares the whole text at once.
 */
public final class WirePoint {

  /** Whether the point is before or after execution. */
  enum Side {
    /** The server has not received the statement's Execute message. */
    BEFORE,
    /** The server has executed the whole request, but the client has received no response. */
    AFTER
  }

  private final Side side;
  private final Predicate<String> statement;
  private final String description;

  private WirePoint(Side side, Predicate<String> statement, String description) {
    this.side = side;
    this.statement = statement;
    this.description = description;
  }

  /**
   * Returns the point after the client sends a statement and before the server receives it. The
   * server still executes the earlier statements of the same request.
   *
   * @param statement the full SQL text, ignoring case and surrounding whitespace
   * @return the point
   */
  public static WirePoint before(String statement) {
    return new WirePoint(Side.BEFORE, equalsSql(statement), statement);
  }

  /**
   * Returns the point before the server receives a matching statement.
   *
   * @param statement a predicate on the SQL text
   * @return the point
   */
  public static WirePoint before(Predicate<String> statement) {
    return new WirePoint(Side.BEFORE, statement, "a matching statement");
  }

  /**
   * Returns the point just before the client receives the response to a statement. By then, the
   * server has executed the whole request that contains the statement, including any implicit
   * commit.
   *
   * @param statement the full SQL text, ignoring case and surrounding whitespace
   * @return the point
   */
  public static WirePoint after(String statement) {
    return new WirePoint(Side.AFTER, equalsSql(statement), statement);
  }

  /**
   * Returns the point after the server executes a request with a matching statement.
   *
   * @param statement a predicate on the SQL text
   * @return the point
   */
  public static WirePoint after(Predicate<String> statement) {
    return new WirePoint(Side.AFTER, statement, "a matching statement");
  }

  private static Predicate<String> equalsSql(String statement) {
    return text -> text.strip().equalsIgnoreCase(statement.strip());
  }

  boolean matches(Side currentSide, String text) {
    return side == currentSide && statement.test(text);
  }

  @Override
  public String toString() {
    return side + " " + description;
  }
}

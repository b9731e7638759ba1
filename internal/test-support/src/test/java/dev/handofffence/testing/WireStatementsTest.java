package dev.handofffence.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests that {@link WireStatements} finds the SQL that a PostgreSQL Execute message runs.
 *
 * <p>A message body consists of null-terminated strings. An empty name refers to the unnamed
 * statement or portal. A portal is a statement with bound parameters.
 *
 * <ul>
 *   <li>Parse ('P') has a statement name and the SQL.
 *   <li>Bind ('B') has a portal name and a statement name.
 *   <li>Execute ('E') has a portal name.
 *   <li>Close ('C') has the letter S (statement) or P (portal), followed by the name.
 * </ul>
 */
class WireStatementsTest {

  private final WireStatements statements = new WireStatements();

  @Test
  void namedStatement_isResolvedByItsName() {
    receive('P', "S_1\0COMMIT\0");
    receive('P', "\0SELECT 1\0");
    receive('B', "\0S_1\0");

    assertThat(receive('E', "\0")).isEqualTo("COMMIT");
  }

  @Test
  void unnamedStatement_isTheLastOneParsed() {
    receive('P', "\0BEGIN\0");
    receive('P', "\0COMMIT\0");
    receive('B', "\0\0");

    assertThat(receive('E', "\0")).isEqualTo("COMMIT");
  }

  @Test
  void portal_keepsTheStatementItWasBoundTo() {
    receive('P', "\0SELECT 1\0");
    receive('B', "C_1\0\0");
    receive('P', "\0SELECT 2\0");

    assertThat(receive('E', "C_1\0")).isEqualTo("SELECT 1");
  }

  @Test
  void closedStatementAndPortal_areForgotten() {
    receive('P', "S_1\0COMMIT\0");
    receive('B', "C_1\0S_1\0");
    receive('C', "PC_1\0");
    assertThat(receive('E', "C_1\0")).isNull();

    receive('C', "SS_1\0");
    receive('B', "\0S_1\0");
    assertThat(receive('E', "\0")).isNull();
  }

  private @Nullable String receive(char type, String body) {
    return statements.executedBy(new WireMessage(type, body.getBytes(StandardCharsets.UTF_8)));
  }
}

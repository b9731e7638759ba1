package org.example.plain;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresServer;
import dev.handofffence.worker.Worker;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that an application can enqueue and run jobs with plain JDBC, without importing jOOQ. */
class SendReceiptTest {

  private final PostgresServer server = PostgresServer.shared();
  private final String name = server.createDatabase("plain", SendReceiptTest::deploy);
  private final DataSource database = server.superuser(name);
  private final WorkQueue queue = WorkQueue.of(DSL.using(database, SQLDialect.POSTGRES));
  private final List<String> sent = new ArrayList<>();

  private static void deploy(DataSource database) throws SQLException {
    WorkStore.of(database).deploy();
    try (Connection connection = database.getConnection();
        var statement = connection.createStatement()) {
      statement.execute(
          "CREATE TABLE recipient (name text PRIMARY KEY, opted_out boolean NOT NULL)");
      statement.execute("INSERT INTO recipient VALUES ('ada', false), ('bob', true)");
    }
  }

  @BeforeEach
  void enqueue() throws SQLException {
    try (Connection transaction = database.getConnection()) {
      transaction.setAutoCommit(false);
      for (String recipient : List.of("ada", "bob")) {
        queue.in(transaction).enqueue(SendReceipt.CONTRACT.request(recipient, recipient));
      }
      transaction.commit();
    }
  }

  @AfterEach
  void dropDatabase() {
    server.dropDatabase(name);
  }

  @Test
  void receipt_isSentUnlessTheRecipientOptedOut() {
    Worker.builder(queue)
        .register(new SendReceipt((key, recipient) -> sent.add(recipient)).definition())
        .runOnce(10, Duration.ofMinutes(5));

    assertThat(sent).containsExactly("ada");
    assertThat(queue.find(SendReceipt.CONTRACT, "ada").orElseThrow().state())
        .isEqualTo(WorkState.SUCCEEDED);
    assertThat(queue.find(SendReceipt.CONTRACT, "bob").orElseThrow().state())
        .isEqualTo(WorkState.FAILED);
  }
}

package dev.handofffence.operator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Store;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresServer;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Searches in databases that do not use UTF-8. */
@Tag("slow")
class DatabaseEncodingTest {
  @AutoClose private final DurableDatabase other = DurableDatabase.create();

  @ParameterizedTest
  @ValueSource(strings = {"SQL_ASCII", "LATIN1"})
  void keyPrefix_findsItsKeys(String encoding) {
    String name = "encoded_" + UUID.randomUUID().toString().replace("-", "");
    other.execute(
        "CREATE DATABASE %s TEMPLATE template0 LOCALE 'C' ENCODING %s".formatted(name, encoding));
    try {
      DataSource database = PostgresServer.shared().superuser(name);
      WorkStore.of(database).deploy();
      var contract = Store.testContract(ProviderSafety.IDEMPOTENT);
      WorkQueue.of(DSL.using(database, SQLDialect.POSTGRES))
          .enqueueAllAndCommit(
              Stream.of("caf", "café", "caféÿ-1", "cag")
                  .map(key -> contract.request(key, ""))
                  .toList());
      WorkOperator operator = WorkOperator.of(database);

      for (WorkFilter all : List.of(WorkFilter.all(), WorkFilter.all().scope("default"))) {
        assertThat(operator.list(all.keyPrefix("caf"), 10)).hasSize(3);
        assertThat(operator.list(all.keyPrefix("café"), 10)).hasSize(2);
        assertThat(operator.list(all.keyPrefix("caféÿ"), 10)).hasSize(1);
      }
    } finally {
      other.execute("DROP DATABASE " + name + " WITH (FORCE)");
    }
  }
}

package dev.handofffence.internal.jdbc;

import static dev.handofffence.fixture.EnqueueFixture.assertRejected;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.fixture.DurableDatabase;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.jooq.impl.DefaultTransactionProvider;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a connection with unsupported JDBC driver options is rejected on first use. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ConnectionModesTest {

  @AutoClose private final DurableDatabase database = DurableDatabase.create();

  @ParameterizedTest
  @ValueSource(
      strings = {
        "readOnly=true",
        "readOnly=true readOnlyMode=always",
        "preferQueryMode=simple",
        "preferQueryMode=extendedCacheEverything",
        "prepareThreshold=-1"
      })
  void unsupportedOption_isNamedInError(String options) {
    String firstOption = options.split(" ", -1)[0];
    try (StoreConnection storeConnection =
        new StoreConnection(database.runtimeWith(options.split(" ", -1)))) {
      assertThatThrownBy(() -> storeConnection.execute(connection -> connection))
          .isInstanceOfSatisfying(
              UnusableStoreException.class,
              e -> {
                assertThat(e.problem().code()).isEqualTo("DUR101");
                assertThat(e.detail().orElseThrow()).contains(firstOption);
              });
    }
    assertThatThrownBy(() ->
            AutocommitConnection.with(
                database.runtimeWith(options.split(" ", -1)), "A test", connection -> connection))
        .isInstanceOf(FenceException.class)
        .hasMessageContaining("DUR101")
        .hasMessageContaining(firstOption);
  }

  /** The library's statements must see what commits while they wait for a lock. */
  @Test
  void otherIsolationLevel_isRejected() {
    DataSource serializable =
        database.runtimeWith("options=-c default_transaction_isolation=serializable");

    try (StoreConnection connection = new StoreConnection(serializable)) {
      assertThatThrownBy(connection::open).isInstanceOf(UnusableStoreException.class);
    }
    assertRejected(
        Problem.TRANSACTION_REQUIRED,
        () -> AutocommitConnection.with(serializable, "A test", c -> c));
  }

  @Test
  void transactionProviderOfTheApplication_keepsTheCommit() {
    DSLContext db = DSL.using(database.runtime(), SQLDialect.POSTGRES);
    var runner = new DefaultTransactionRunner(db);
    var own = new DefaultTransactionProvider(db.configuration().connectionProvider()) {};

    assertThat(runner.allowsEarlyCommit(db.configuration())).isTrue();
    assertThat(runner.allowsEarlyCommit(db.configuration().derive(own))).isFalse();
  }
}

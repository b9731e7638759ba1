package dev.handofffence.handoff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.handofffence.CancellationSource;
import dev.handofffence.ConnectionHandoffCallback;
import dev.handofffence.HandoffFence;
import dev.handofffence.fixture.Background;
import dev.handofffence.fixture.Pool;
import dev.handofffence.fixture.Waits;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.TransactionStatus;

/** Tests that canceling a handoff reaches its own statement, and never another borrower's. */
class PooledCancellationTest extends HandoffFixture {

  private static final String LOCK = "SELECT pg_advisory_xact_lock(42)";

  enum Wrapper {
    NONE,
    LAZY,
    TRANSACTION_AWARE,
    TRANSACTION_AWARE_AND_LAZY,
    /** Looks up the current thread's connection for every call. */
    REOBTAINING;

    DataSource around(DataSource pool) {
      return switch (this) {
        case NONE -> pool;
        case LAZY -> new LazyConnectionDataSourceProxy(pool);
        case TRANSACTION_AWARE -> new TransactionAwareDataSourceProxy(pool);
        case TRANSACTION_AWARE_AND_LAZY -> TRANSACTION_AWARE.around(LAZY.around(pool));
        case REOBTAINING -> {
          var proxy = new TransactionAwareDataSourceProxy(pool);
          proxy.setReobtainTransactionalConnections(true);
          yield proxy;
        }
      };
    }
  }

  static Stream<Arguments> poolsAndWrappers() {
    return Stream.of(Pool.Kind.values())
        .flatMap(kind -> Stream.of(Wrapper.values()).map(wrapper -> Arguments.of(kind, wrapper)));
  }

  @Tag("slow")
  @ParameterizedTest
  @MethodSource("poolsAndWrappers")
  void blockedAuthorization_isCanceled(Pool.Kind kind, Wrapper wrapper) throws Exception {
    caller.execute(LOCK);
    CancellationSource cancellation = new CancellationSource();
    try (Pool pool = Pool.open(kind, database, 2)) {
      DataSource source = wrapper.around(pool.source());
      Background<Throwable> call =
          Background.start(() -> work.run(fence -> failureOfLocking(fence, source, cancellation)));
      Waits.untilWaiting(database, 1);

      cancellation.cancel();

      assertThat(call.result())
          .isInstanceOf(CancellationException.class)
          .hasStackTraceContaining("due to user request");
      pool.assertIntact();
    }
  }

  private static Throwable failureOfLocking(
      HandoffFence fence, DataSource source, CancellationSource cancellation) {
    var manager = new DataSourceTransactionManager(source);
    TransactionStatus transaction = manager.getTransaction(null);
    try {
      Connection connection = DataSourceUtils.getConnection(source);
      DSLContext db = DSL.using(connection, SQLDialect.POSTGRES);
      db.execute("SET LOCAL lock_timeout = '1min'");
      return catchThrowable(() ->
          fence.execute(
              connection, (tx, token) -> db.fetch(LOCK).isNotEmpty(), cancellation.token()));
    } finally {
      manager.rollback(transaction);
    }
  }

  /**
   * The next borrower's statement outlasts the cancel requests and the abort after five seconds.
   */
  @Tag("slow")
  @Test
  void connectionThatThePoolHasTakenBack_isNeitherCanceledNorAborted() throws Exception {
    CancellationSource cancellation = new CancellationSource();
    CompletableFuture<Integer> unrelatedRows = new CompletableFuture<>();
    try (Pool pool = Pool.open(Pool.Kind.AGROAL, database, 1);
        Connection connection = pool.source().getConnection()) {
      connection.setAutoCommit(false);
      DSLContext db = DSL.using(pool.source(), SQLDialect.POSTGRES);
      ConnectionHandoffCallback<SQLException> timedOut =
          (tx, token) -> {
            tx.rollback();
            tx.close(); // as a JTA timeout does
            cancellation.cancel();
            return unrelatedRows.complete(db.fetch("SELECT pg_sleep(6)").size());
          };

      assertThatThrownBy(
              () -> work.run(fence -> fence.execute(connection, timedOut, cancellation.token())))
          .isInstanceOf(RuntimeException.class);

      assertThat(unrelatedRows).isCompletedWithValue(1);
      pool.assertIntact();
    }
  }
}

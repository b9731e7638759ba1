package dev.handofffence.handoff;

import static dev.handofffence.fixture.ApplicationSchema.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.CancellationToken;
import dev.handofffence.HandoffResult;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.CompetingTransaction;
import dev.handofffence.fixture.RunningJob.Row;
import java.util.Objects;
import java.util.Set;
import org.jooq.Configuration;
import org.jooq.DSLContext;
import org.jooq.ExecuteListener;
import org.jooq.SQLDialect;
import org.jooq.Transaction;
import org.jooq.TransactionContext;
import org.jooq.TransactionProvider;
import org.jooq.conf.InvocationOrder;
import org.jooq.conf.MappedSchema;
import org.jooq.conf.ParamType;
import org.jooq.conf.RenderMapping;
import org.jooq.conf.RenderNameCase;
import org.jooq.conf.Settings;
import org.jooq.conf.StatementType;
import org.jooq.conf.ThrowExceptions;
import org.jooq.exception.DataAccessException;
import org.jooq.impl.DSL;
import org.jooq.impl.DataSourceConnectionProvider;
import org.jooq.impl.DefaultConfiguration;
import org.jooq.impl.DefaultConnectionProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** The fence works in JDBC, jOOQ and Spring transactions (protocol section 6). */
class CallerConfigurationTest extends HandoffFixture {

  @Test
  void jooqTransaction_works() throws Exception {
    try (var connection = database.runtime().getConnection()) {
      DSLContext dsl = DSL.using(connection, SQLDialect.POSTGRES);
      assertPrepared("jooq", () -> dsl.transactionResult(tx -> callFence(tx, "jooq")));
    }
  }

  @Test
  void defaultConnectionProvider_works() throws Exception {
    Configuration configuration =
        new DefaultConfiguration()
            .set(SQLDialect.POSTGRES)
            .set(new DefaultConnectionProvider(caller.connection()));
    assertPrepared(
        "provider",
        () -> {
          HandoffResult result = callFence(configuration, "provider");
          caller.commit();
          return result;
        });
  }

  @Test
  void pooledConnection_works() throws Exception {
    try (HikariDataSource pool = pool()) {
      DSLContext dsl = DSL.using(pool, SQLDialect.POSTGRES);
      assertPrepared("pool", () -> dsl.transactionResult(tx -> callFence(tx, "pool")));
    }
  }

  @Test
  void pooledJdbcConnection_works() throws Exception {
    try (HikariDataSource pool = pool();
        CallerSession pooled = CallerSession.open(pool)) {
      assertPrepared(
          "pooled jdbc",
          () -> {
            HandoffResult result =
                work.handOff(
                        pooled.connection(),
                        (tx, token) -> record(tx, "pooled jdbc"),
                        CancellationToken.none())
                    .orElseThrow();
            pooled.commit();
            return result;
          });
    }
  }

  @Test
  void springTransaction_works() throws Exception {
    try (HikariDataSource pool = pool()) {
      TransactionTemplate spring = new TransactionTemplate(new DataSourceTransactionManager(pool));
      DSLContext dsl =
          DSL.using(
              new DataSourceConnectionProvider(new TransactionAwareDataSourceProxy(pool)),
              SQLDialect.POSTGRES);
      assertPrepared(
          "spring",
          () ->
              spring.execute(status -> {
                try {
                  return callFence(dsl.configuration(), "spring");
                } catch (Exception e) {
                  throw new IllegalStateException(e);
                }
              }));
    }
  }

  /** jOOQ delegates transactions and savepoints to Spring. */
  @Test
  void springManagedJooqTransactions_work() throws Exception {
    try (HikariDataSource pool = pool()) {
      Configuration configuration =
          new DefaultConfiguration()
              .set(SQLDialect.POSTGRES)
              .set(new DataSourceConnectionProvider(new TransactionAwareDataSourceProxy(pool)))
              .set(new SpringTransactions(new DataSourceTransactionManager(pool)));
      assertPrepared(
          "spring jooq",
          () ->
              DSL.using(configuration)
                  .transactionResult(
                      outer -> outer.dsl().transactionResult(tx -> callFence(tx, "spring jooq"))));
    }
  }

  /**
   * With {@code THROW_NONE}, jOOQ hides SQL errors. The fence must still throw an exception if one
   * of its own statements fails.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void settingThatSwallowsErrors_doesNotHideFenceErrors(boolean hasListener) throws Exception {
    Settings silent = new Settings().withThrowExceptions(ThrowExceptions.THROW_NONE);
    try (var connection = database.runtime().getConnection();
        CompetingTransaction competitor = CompetingTransaction.open(database)) {
      competitor.hold(work, Set.of(Row.WORK));
      DSLContext dsl = DSL.using(connection, SQLDialect.POSTGRES, silent);
      addListenerIf(hasListener, dsl);
      dsl.execute("SET lock_timeout = '5ms'");
      assertThatThrownBy(() -> dsl.transactionResult(tx -> callFence(tx, "silent")))
          .isInstanceOfSatisfying(
              DataAccessException.class, e -> assertThat(e.sqlState()).isEqualTo("55P03"));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void unusualJooqSettings_doNotAffectTheFence(boolean hasListener) throws Exception {
    Settings unusual =
        new Settings()
            .withStatementType(StatementType.STATIC_STATEMENT)
            .withThrowExceptions(ThrowExceptions.THROW_NONE)
            .withQueryTimeout(300)
            .withFetchSize(1)
            .withExecuteListenerStartInvocationOrder(InvocationOrder.REVERSE)
            .withExecuteListenerEndInvocationOrder(InvocationOrder.REVERSE)
            .withParamType(ParamType.INLINED)
            .withRenderNameCase(RenderNameCase.UPPER)
            .withRenderSchema(false)
            .withRenderMapping(
                new RenderMapping()
                    .withSchemata(new MappedSchema().withInput("durable").withOutput("nowhere")));
    try (var connection = database.runtime().getConnection()) {
      DSLContext dsl = DSL.using(connection, SQLDialect.DEFAULT, unusual);
      addListenerIf(hasListener, dsl);
      assertPrepared(
          "unusual " + hasListener,
          () -> dsl.transactionResult(tx -> callFence(tx, "unusual " + hasListener)));
    }
  }

  @Test
  void callersOwnSavepoint_undoesAPreparedHandoff() throws Exception {
    var savepoint = caller.connection().setSavepoint("mine");
    assertThat(callFence((tx, token) -> record(tx, "undone")).orElseThrow().handoffPrepared())
        .isTrue();
    caller.connection().rollback(savepoint);
    caller.commit();

    assertThat(application.isRecorded("undone")).isFalse();
  }

  /** Delegates jOOQ transactions to Spring's transaction manager. */
  private record SpringTransactions(DataSourceTransactionManager manager)
      implements TransactionProvider {

    private record ActiveTransaction(TransactionStatus status) implements Transaction {}

    @Override
    public void begin(TransactionContext context) {
      context.transaction(
          new ActiveTransaction(
              manager.getTransaction(
                  new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_NESTED))));
    }

    @Override
    public void commit(TransactionContext context) {
      manager.commit(status(context));
    }

    @Override
    public void rollback(TransactionContext context) {
      manager.rollback(status(context));
    }

    private static TransactionStatus status(TransactionContext context) {
      return ((ActiveTransaction) Objects.requireNonNull(context.transaction())).status();
    }
  }

  @FunctionalInterface
  private interface Handoff {
    HandoffResult run() throws Exception;
  }

  private void assertPrepared(String operation, Handoff handoff) throws Exception {
    assertThat(handoff.run().handoffPrepared()).isTrue();
    assertThat(application.isRecorded(operation)).isTrue();
    assertNothingLocked();
  }

  private HandoffResult callFence(Configuration transaction, String operation) throws Exception {
    return work.run(fence ->
        fence
            .execute(transaction, (tx, token) -> insert(tx, operation), CancellationToken.none())
            .orElseThrow());
  }

  private static boolean insert(Configuration transaction, String operation) {
    return transaction
            .dsl()
            .execute("INSERT INTO app.ledger VALUES ('" + operation + "') ON CONFLICT DO NOTHING")
        == 1;
  }

  private static void addListenerIf(boolean condition, DSLContext dsl) {
    if (condition) {
      dsl.configuration().set(ExecuteListener.onExecuteStart(context -> {}));
    }
  }

  private HikariDataSource pool() {
    HikariConfig config = new HikariConfig();
    config.setDataSource(database.runtime());
    config.setMaximumPoolSize(2);
    return new HikariDataSource(config);
  }
}

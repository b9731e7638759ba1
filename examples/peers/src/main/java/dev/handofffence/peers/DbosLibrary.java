package dev.handofffence.peers;

import dev.dbos.transact.DBOS;
import dev.dbos.transact.DBOSClient;
import dev.dbos.transact.config.DBOSConfig;
import dev.dbos.transact.migrations.MigrationManager;
import dev.dbos.transact.txstep.JdbcStepFactory;
import dev.dbos.transact.workflow.QueueOptions;
import dev.dbos.transact.workflow.StepOptions;
import dev.dbos.transact.workflow.Workflow;
import dev.dbos.transact.workflow.WorkflowClassName;
import dev.handofffence.comparison.Library;
import dev.handofffence.comparison.Payment;
import dev.handofffence.comparison.Scenario.Change;
import dev.handofffence.comparison.Shop;
import dev.handofffence.comparison.Style;
import java.util.Locale;
import java.util.function.Predicate;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/**
 * The payment job on DBOS. All processes have the same executor ID, so a new process recovers the
 * workflows of its predecessor.
 */
public final class DbosLibrary extends Library {

  private static final String NAME = "payments";
  private static final int MAX_ATTEMPTS = 10;

  /** One workflow for each {@link Style}. */
  public interface Payments {
    void guide(int id);

    void lookup(int id);
  }

  /** Database steps commit together with their checkpoints. */
  @WorkflowClassName(NAME)
  public static final class Workflows implements Payments {
    private final Shop shop;
    private final DBOS dbos;
    private final JdbcStepFactory steps;

    Workflows(Shop shop, DBOS dbos) {
      this.shop = shop;
      this.dbos = dbos;
      this.steps = new JdbcStepFactory(dbos, shop.pool());
    }

    @Workflow
    @Override
    public void guide(int id) {
      shop.run(
          id,
          () -> {
            if (shop.check(id, () -> transaction("authorize", tx -> Shop.isAuthorized(tx, id)))) {
              dbos.runStep(() -> shop.charge(id), retried("charge"));
              transaction(
                  "markPaid",
                  tx -> {
                    Shop.markPaid(tx, id);
                    return true;
                  });
            }
          });
    }

    @Workflow
    @Override
    public void lookup(int id) {
      shop.run(id, () -> dbos.runStep(() -> shop.lookUpAndPay(id), retried("pay")));
    }

    private boolean transaction(String name, Predicate<DSLContext> body) {
      return steps.txStep(
          connection -> {
            return body.test(DSL.using(connection, SQLDialect.POSTGRES));
          },
          name);
    }

    private static StepOptions retried(String name) {
      return new StepOptions(name).withMaxAttempts(MAX_ATTEMPTS);
    }
  }

  private final DBOSConfig config;
  private final DBOSClient client;

  public DbosLibrary(Shop shop) {
    super(shop);
    config =
        DBOSConfig.defaults(NAME)
            .withDataSource(shop.pool())
            .withAppVersion("1")
            .withExecutorId("worker");
    MigrationManager.runMigrations(config);
    client = new DBOSClient(shop.pool());
  }

  @Override
  protected String name() {
    return "DBOS";
  }

  /** A timeout can end the workflow before its key expires, but the harness cannot age it. */
  @Override
  protected boolean supports(Change change) {
    return change != Change.KEY_EXPIRES;
  }

  @Override
  protected Runnable startWorker(int threads) {
    DBOS dbos = new DBOS(config);
    dbos.registerProxy(Payments.class, new Workflows(shop, dbos));
    dbos.launch();
    dbos.registerQueue(NAME, QueueOptions.setWorkerConcurrency(threads));
    return dbos::shutdown;
  }

  @Override
  protected void enqueue(Payment payment) {
    shop.db()
        .fetch(
            "SELECT dbos.enqueue_workflow(workflow_name => ?, class_name => ?, queue_name => ?,"
                + " workflow_id => ?, positional_args => ARRAY[to_json(?::int)])",
            payment.style().name().toLowerCase(Locale.ROOT),
            NAME,
            NAME,
            payment.key(),
            payment.id());
  }

  @Override
  protected void cancel(Payment payment) {
    client.cancelWorkflow(payment.key());
  }

  @Override
  protected State state(Payment payment) {
    return switch (client.getWorkflowStatus(payment.key()).orElseThrow().status()) {
      case SUCCESS, CANCELLED -> State.ENDED;
      case ERROR, MAX_RECOVERY_ATTEMPTS_EXCEEDED -> State.NEEDS_OPERATOR;
      default -> State.RUNNING;
    };
  }
}

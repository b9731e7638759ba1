package shop;

import dev.handofffence.WorkQueue;
import dev.handofffence.locks.JpaLockChecks;
import dev.handofffence.worker.Worker;
import io.quarkus.narayana.jta.QuarkusTransaction;
import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.junit.QuarkusTest;
import io.quarkus.test.junit.QuarkusTestProfile;
import io.quarkus.test.junit.TestProfile;
import jakarta.inject.Inject;
import jakarta.persistence.EntityManager;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;

/** Tests the guides' way to lock a row with JPA, on the Hibernate of Quarkus. */
@QuarkusTest
@QuarkusTestResource(Database.class)
@TestProfile(QuarkusLocksTest.OwnApplication.class)
class QuarkusLocksTest extends JpaLockChecks {

  /** Starts the application again, because these tests stop its worker. */
  public static class OwnApplication implements QuarkusTestProfile {}

  @Inject WorkQueue queue;
  @Inject Worker backgroundWorker;
  @Inject DataSource dataSource;
  @Inject EntityManager entities;

  @BeforeEach
  @Override
  protected void reset() {
    backgroundWorker.close();
    super.reset();
  }

  @Override
  protected WorkQueue queue() {
    return queue;
  }

  @Override
  protected DataSource dataSource() {
    return dataSource;
  }

  @Override
  protected EntityManager entities() {
    return entities;
  }

  @Override
  protected void inTransaction(Runnable action) {
    QuarkusTransaction.requiringNew().run(action);
  }

  /** The Hibernate of Quarkus refuses the query, so the handoff fails. */
  @Override
  protected String[] reportOfAJoin() {
    return new String[] {"handoff_failed", "cannot acquire all requested locks"};
  }
}

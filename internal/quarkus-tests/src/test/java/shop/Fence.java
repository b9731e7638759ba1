package shop;

import dev.handofffence.WorkQueue;
import dev.handofffence.jta.JtaTransactions;
import dev.handofffence.store.WorkStore;
import dev.handofffence.worker.Worker;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.event.Shutdown;
import jakarta.enterprise.event.Startup;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import jakarta.persistence.EntityManager;
import jakarta.transaction.TransactionManager;
import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

@Singleton
class Fence {

  @Produces
  @Singleton
  WorkQueue queue(DataSource dataSource, TransactionManager manager, EntityManager entities) {
    WorkStore.of(dataSource).deploy();
    var db = DSL.using(dataSource, SQLDialect.POSTGRES); // or your own DSLContext
    return WorkQueue.builder(dataSource, JtaTransactions.of(manager, db).jpa(entities)).build();
  }

  @Produces
  @Singleton
  Worker worker(WorkQueue queue, ChargeCard executor) {
    return Worker.builder(queue).register(executor.definition()).start();
  }

  /** Injecting the worker here makes Quarkus create it at startup. */
  void start(@Observes Startup event, Worker worker) {}

  void stop(@Observes Shutdown event, Worker worker) {
    worker.close();
  }
}

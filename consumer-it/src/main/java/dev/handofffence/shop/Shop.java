package dev.handofffence.shop;

import dev.handofffence.WorkQueue;
import dev.handofffence.store.WorkStore;
import dev.handofffence.worker.Worker;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;

/** Sets the shop up on a pool of connections. */
final class Shop {

  private Shop() {}

  /** Migrates the tables of the shop and those of the library; every process may do it. */
  static void deploy(DataSource database) {
    Flyway.configure().dataSource(database).load().migrate();
    WorkStore.of(database).deploy();
  }

  static Worker start(DataSource database, PaymentProvider provider) {
    return Worker.builder(WorkQueue.of(database)).register(new ChargeCard(provider)).start();
  }
}

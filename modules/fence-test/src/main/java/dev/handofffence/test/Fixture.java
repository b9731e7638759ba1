package dev.handofffence.test;

import dev.handofffence.WorkQueue;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/** The database, queue and simulated clock that all tests of a {@link FenceTest} class share. */
record Fixture(TestDatabase database, WorkQueue queue, DSLContext dsl, StoreTime storeTime) {

  static Fixture of(TestDatabase database) {
    DSLContext db = DSL.using(database.application(), SQLDialect.POSTGRES);
    return new Fixture(database, WorkQueue.of(db), db, new StoreTime(database.owner()));
  }

  TestWorker newWorker() {
    return new ManualWorker(queue, database.dispatcher(), storeTime);
  }
}

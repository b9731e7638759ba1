package dev.handofffence.test;

import dev.handofffence.WorkContract;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.jooq.Configuration;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/** The times in a store. They are moved, since the database's clock cannot be. */
final class StoreTime {

  private final DSLContext owner;

  StoreTime(DataSource owner) {
    this.owner = DSL.using(owner, SQLDialect.POSTGRES);
  }

  DSLContext owner() {
    return owner;
  }

  /** Makes everything older by this time. */
  void pass(Duration time) {
    owner.transaction(tx -> StoreTimeSql.pass(tx.dsl(), time));
  }

  /** Returns how long it takes until the next thing can happen; empty when nothing is planned. */
  Optional<Duration> nextEvent() {
    return owner.transactionResult(tx -> StoreTimeSql.nextEvent(tx.dsl()));
  }

  /** Returns what a worker could do now; it changes with whatever is done. */
  Due due() {
    return owner.transactionResult(tx -> StoreTimeSql.due(tx.dsl()));
  }

  /**
   * Work and ends that are due.
   *
   * @param count how many Works and ends
   * @param changes how often they have changed
   */
  record Due(long count, long changes) {}

  /** Where a Work is found. */
  record Accepted(String scope, String key) {}

  /** Returns the Work of a contract in its order. */
  List<Accepted> accepted(WorkContract<?, ?> contract) {
    return owner.transactionResult(tx -> accepted(tx, contract));
  }

  /** Does the same in a transaction of the application, whose login may see one scope at a time. */
  List<Accepted> accepted(Configuration transaction, WorkContract<?, ?> contract) {
    DSLContext tx = transaction.dsl();
    String before = StoreTimeSql.scopes(tx);
    StoreTimeSql.show(
        tx,
        StoreTimeSql.seesAllScopes(tx)
            ? StoreTimeSql.allScopes(tx)
            : owner.transactionResult(ours -> StoreTimeSql.allScopes(ours.dsl())));
    try {
      return StoreTimeSql.accepted(tx, contract.name());
    } finally {
      StoreTimeSql.show(tx, before);
    }
  }

  /** Removes all Work. */
  void clear() {
    owner.transaction(tx -> StoreTimeSql.clear(tx.dsl()));
  }
}

package dev.handofffence.comparison;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.comparison.Scenario.Point;
import java.util.function.Supplier;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/**
 * The application's code, which every library runs.
 *
 * @param pool connects to the application's database
 * @param provider calls the payment provider
 */
public record Shop(HikariDataSource pool, ProviderClient provider) {

  public DSLContext db() {
    return DSL.using(pool, SQLDialect.POSTGRES);
  }

  /** Checks under row locks that the payment is authorized and unpaid, and its tenant enabled. */
  public static boolean isAuthorized(DSLContext tx, int id) {
    return tx.fetch(
            "SELECT 1 FROM payment p JOIN tenant t ON t.id = p.tenant WHERE p.id = ?"
                + " AND p.status = 'UNPAID' AND p.authorized AND t.enabled"
                + " FOR UPDATE OF p FOR SHARE OF t",
            id)
        .isNotEmpty();
  }

  public static void markPaid(DSLContext tx, int id) {
    tx.execute("UPDATE payment SET status = 'PAID' WHERE id = ?", id);
  }

  /** Checks the authorization in a transaction of its own. */
  public boolean authorize(int id) {
    return check(id, () -> db().transactionResult(tx -> isAuthorized(tx.dsl(), id)));
  }

  /** Runs an authorization check, and lets the harness inject a fault before and after it. */
  public boolean check(int id, Supplier<Boolean> check) {
    provider.reportPoint(id, Point.BEFORE_CHECK);
    boolean isAuthorized = check.get();
    if (isAuthorized) {
      provider.reportPoint(id, Point.AFTER_CHECK);
    }
    return isAuthorized;
  }

  public String charge(int id) {
    return charge(id, () -> {});
  }

  public String charge(int id, LastCheck lastCheck) {
    return provider.charge(id, "order-" + id, lastCheck);
  }

  /** Implements {@link Style#LOOKUP} as one step, which is safe to repeat. */
  public void lookUpAndPay(int id) {
    awaitStatedLag(id);
    LastCheck lastCheck = startSendLimit();
    if (provider.lookup(id).isEmpty()) {
      if (!authorize(id)) {
        return;
      }
      charge(id, lastCheck);
    }
    markPaid(db(), id);
  }

  /** If the provider says that its lookup lags, waits until earlier charges should be listed. */
  public void awaitStatedLag(int id) {
    if (provider.statesLag(id)) {
      try {
        Thread.sleep(Library.STATED_LAG.toMillis());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("Interrupted before the lookup", e);
      }
    }
  }

  /** Returns a check that throws once {@link Library#SEND_LIMIT} has passed. */
  public static LastCheck startSendLimit() {
    long startedAt = System.nanoTime();
    return () -> {
      if (System.nanoTime() - startedAt > Library.SEND_LIMIT.toNanos()) {
        throw new ProviderClient.NotChargedException("The authorization check is too old");
      }
    };
  }

  /** Runs an attempt, and tells the harness when it has ended. */
  public <T> T attempt(int id, Supplier<T> body) {
    try {
      return body.get();
    } finally {
      provider.reportAttemptFinished(id);
    }
  }

  /** Like {@link #attempt}, for an attempt without a result. */
  public void run(int id, Runnable body) {
    attempt(
        id,
        () -> {
          body.run();
          return true;
        });
  }
}

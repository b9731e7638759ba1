package dev.handofffence.shop;

import static dev.handofffence.testing.CitusNode.inBackground;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkExit;
import dev.handofffence.testing.CitusNode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jooq.DSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * On Citus, a transaction loses its row locks when a shard is moved or split, or when a data node
 * crashes. These tests verify that the transaction of a handoff or of a completion callback cannot
 * commit after losing a lock.
 */
@Timeout(600)
class CitusLocksIT {

  private static final String REVOKE = "UPDATE customer SET may_charge = false WHERE id = 1";

  private final CitusShop shop = new CitusShop().deploy();
  private final AtomicBoolean isRevoked = new AtomicBoolean();

  enum Fault {
    ONLINE_MOVE,
    BLOCKING_MOVE,
    SPLIT,
    NODE_CRASH
  }

  @BeforeEach
  void createOrder() {
    shop.order();
  }

  @AfterEach
  void close() {
    shop.close();
  }

  @ParameterizedTest
  @EnumSource
  void revocationAfterLosingTheLock_preventsTheSend(Fault fault) {
    Runnable injection = prepare(fault);

    shop.runOnce(shop.onHandoff(tx -> lockThenRevoke(tx, injection)));

    assertNeverCharged();
  }

  @ParameterizedTest
  @EnumSource(names = {"BLOCKING_MOVE", "NODE_CRASH"})
  void lockLostAfterTheFenceReturns_failsTheCallersCommit(Fault fault) {
    Runnable injection = prepare(fault);
    var committed = new AtomicBoolean();

    shop.runOnce(
        shop.onAttempt(
            work -> {
              shop.db.transaction(
                  tx -> {
                    var result =
                        work.fence()
                            .execute(
                                tx,
                                (callbackTx, token) -> mayCharge(callbackTx.dsl()),
                                work.cancellation());
                    assertThat(result.orElseThrow().handoffPrepared()).isTrue();
                    revokeAfter(injection);
                  });
              committed.set(true);
              return WorkExit.retryBeforeEffect("test");
            }));

    assertThat(isRevoked).isTrue();
    assertThat(committed).isFalse();
    assertThat(shop.count("durable.handoff")).isZero();
  }

  /**
   * While a shard move commits, Citus's metadata already shows the shard on its new node, but open
   * sessions still send their queries to the old node. A handoff that starts during this period
   * would lock the customer's row on the old node. That lock does not keep another transaction from
   * revoking the authorization on the new node.
   */
  @Test
  void handoffThatStartsWhileAMoveCommits_doesNotSend() {
    CitusNode source = shop.nodeOf(1);
    var committed = new AtomicBoolean();

    shop.runOnce(
        shop.onAttempt(
            work -> {
              shop.db.transaction(
                  tx -> {
                    tx.dsl()
                        .fetch("SELECT id FROM customer WHERE id = 1"); // caches the shard location
                    var move = holdMoveInItsSecondPhase(source);
                    try {
                      work.fence()
                          .execute(
                              tx,
                              (callbackTx, token) -> mayCharge(callbackTx.dsl()),
                              work.cancellation())
                          .orElseThrow();
                    } finally {
                      source.releaseCommits();
                      revokeAfter(move::join);
                    }
                  });
              committed.set(true);
              return WorkExit.retryBeforeEffect("test");
            }));

    assertThat(isRevoked).isTrue();
    assertThat(committed).isFalse();
  }

  @Test
  void completionCallbackThatLostItsLock_isRetried() {
    Runnable move = prepare(Fault.BLOCKING_MOVE);
    var executor =
        shop.onCompletion(
            (tx, work) -> CitusShop.audit(tx, work.payload(), "saw " + lockThenRevoke(tx, move)));

    shop.runOnce(executor);
    shop.runOnce(executor);

    assertThat(shop.admin.fetch("SELECT event FROM audit").getValues(0, String.class))
        .containsExactly("saw false");
  }

  @Test
  void newDistributedTable_doesNotFailAHandoff() {
    shop.admin.execute("CREATE TABLE invoice (id integer)");

    shop.runOnce(
        shop.onHandoff(
            tx -> {
              shop.admin.execute(
                  "SELECT create_distributed_table('invoice', 'id', shard_count => 2)");
              return mayCharge(tx);
            }));

    assertThat(shop.charges).hasSize(1);
  }

  /** Starts a shard move and blocks it in the second phase of its two-phase commit. */
  private CompletableFuture<Void> holdMoveInItsSecondPhase(CitusNode source) {
    var move =
        inBackground(
            () ->
                shop.admin.transaction(
                    tx -> {
                      shop.moveShards(tx.dsl(), 1, "block_writes");
                      shop.coordinator.holdCommits();
                    }));
    shop.coordinator.awaitHeld("COMMIT");
    source.holdCommits();
    shop.coordinator.releaseCommits();
    source.awaitHeld("COMMIT PREPARED");
    return move;
  }

  /**
   * Returns an action that injects the fault, which causes the row lock on customer 1 to be lost.
   */
  private Runnable prepare(Fault fault) {
    return switch (fault) {
      case ONLINE_MOVE -> startOnlineMove();
      case BLOCKING_MOVE -> () -> shop.moveShards(shop.admin, 1, "block_writes");
      case SPLIT ->
          () ->
              shop.admin.execute(
                  "SELECT isolate_tenant_to_new_shard('customer', 1, 'CASCADE', 'block_writes')");
      case NODE_CRASH -> shop.nodeOf(1)::crash;
    };
  }

  /**
   * Starts a shard move that uses logical replication, and returns an action that commits the move.
   * Call this method before the handoff, because such a move first waits for all open transactions.
   */
  private Runnable startOnlineMove() {
    var copied = new CompletableFuture<Boolean>();
    var mayCommit = new CompletableFuture<Boolean>().orTimeout(5, TimeUnit.MINUTES);
    var move =
        inBackground(
            () ->
                shop.admin.transaction(
                    tx -> {
                      shop.moveShards(tx.dsl(), 1, "force_logical");
                      copied.complete(true);
                      mayCommit.join();
                    }));
    CompletableFuture.anyOf(copied, move).join();
    return () -> {
      mayCommit.complete(true);
      move.join();
    };
  }

  private boolean lockThenRevoke(DSLContext tx, Runnable fault) {
    boolean mayCharge = mayCharge(tx);
    if (mayCharge) {
      revokeAfter(fault);
    }
    return mayCharge;
  }

  private void revokeAfter(Runnable fault) {
    fault.run();
    shop.db.execute(REVOKE);
    isRevoked.set(true);
  }

  private static boolean mayCharge(DSLContext tx) {
    return tx.fetchSingle("SELECT may_charge FROM customer WHERE id = 1 FOR SHARE")
        .get(0, boolean.class);
  }

  private void assertNeverCharged() {
    assertThat(isRevoked).isTrue();
    shop.runOnce(shop.chargeCard);
    assertThat(shop.charges).isEmpty();
    assertThat(shop.payments()).containsExactly("NO");
  }
}

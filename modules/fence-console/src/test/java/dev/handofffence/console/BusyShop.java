package dev.handofffence.console;

import static dev.handofffence.WorkExit.ambiguous;
import static dev.handofffence.WorkExit.failedWithoutEffect;
import static dev.handofffence.WorkExit.retryBeforeEffect;
import static dev.handofffence.WorkExit.succeeded;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import java.time.Duration;

/** Work of a shop on a bad night: something for every page, long names among it. */
final class BusyShop {

  private static final WorkContract<String, String> REFUND =
      contract("refund-card", ProviderSafety.PROVIDER_KEYED);
  private static final WorkContract<String, String> INVOICE =
      contract(
          "send-invoice-to-the-accounting-system-of-the-franchise-partner",
          ProviderSafety.IDEMPOTENT);
  private static final WorkContract<String, String> SHIPMENT =
      contract("order-shipment", ProviderSafety.RECONCILE_BEFORE_RETRY);

  static final String LONG_KEY =
      "partner:7f3c9a52e1:marketplace:2026-11:"
          + "a81f0c6be2d94c07b3f5a81f0c6be2d94c07b3f5a81f0c6be2d94c07b3f5a81f0c6be2d94c07b3f5"
          + ":line-17";

  private BusyShop() {}

  private static WorkContract<String, String> contract(String name, ProviderSafety safety) {
    return WorkContract.of(name, String.class, String.class, safety);
  }

  static void open(ConsoleFixture scene) {
    run(scene, SHIPMENT, "acme", "order-4690", ambiguous("connection_reset"));
    run(scene, INVOICE, "acme", LONG_KEY, failedWithoutEffect("address_is_not_deliverable"));
    scene.queue().scope("acme").enqueueAndCommit(SHIPMENT.request("order-4713", "2 parcels"));
    scene.pass(Duration.ofHours(3));
    run(scene, ConsoleFixture.CHARGE, "acme", "order-4712", failedWithoutEffect("card_declined"));
    run(scene, ConsoleFixture.CHARGE, "globex", "order-88", failedWithoutEffect("card_declined"));
    run(scene, ConsoleFixture.CHARGE, "acme", "order-4711", retryBeforeEffect("provider_503"));
    scene.pass(Duration.ofSeconds(31));
    scene.runDue(ConsoleFixture.CHARGE, ambiguous("timeout"));
    scene.pass(Duration.ofMinutes(17));
    run(scene, ConsoleFixture.CHARGE, "globex", "order-89", succeeded("ch_3PqX"));
    run(scene, REFUND, "globex", "refund-17", retryBeforeEffect("provider_503"));
    worker(scene, "shop-7d9f-kx2pq", "8 seconds", "NULL", "NULL");
    worker(scene, "shop-7d9f-m4t8z", "9 minutes", "NULL", "NULL");
    worker(scene, "shop-6c1b-w0r5n", "4 seconds", "now()", "NULL");
    worker(scene, "billing-batch.eu-central-1.compute.internal", "3 hours", "NULL", "now()");
  }

  private static void run(
      ConsoleFixture scene,
      WorkContract<String, String> contract,
      String scope,
      String key,
      WorkExit<String> exit) {
    scene
        .queue()
        .scope(scope)
        .enqueueAndCommit(contract.request(key, "{\"amount\":\"49.90\",\"currency\":\"EUR\"}"));
    scene.runDue(contract, exit);
  }

  private static void worker(
      ConsoleFixture scene, String name, String silentFor, String drained, String stopped) {
    scene.sql(
        """
        INSERT INTO durable.worker (worker_id, display_name, epoch, started_at, heartbeat_at, drain_requested_at, stopped_at)
        SELECT gen_random_uuid(), '%s', active_epoch, now() - interval '5 hours', now() - interval '%s', %s, %s
        FROM durable.store
        """
            .formatted(name, silentFor, drained, stopped));
  }
}

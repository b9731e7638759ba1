package shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.handofffence.postgres.LocalPostgres;
import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the packaged application with the default pool size and worker concurrency. */
@Tag("slow")
class ExecutableJarIT {

  private static final int ORDERS = 20;
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  /**
   * JVM options that raise the handoff timeouts, so that a blocked handoff keeps its connection
   * until the test releases the row lock.
   */
  private static final String[] OPTIONS = {
    "-Dfence.handoff.lock-timeout=10m", "-Dfence.handoff.statement-timeout=11m"
  };

  @Test
  void everyHandoffBlocked_pagesAreStillServed() throws Exception {
    try (LocalPostgres postgres = LocalPostgres.launch(Map.of());
        Providers providers = Providers.start();
        ShopProcess shop =
            ShopProcess.start(
                ShopProcess.freePort(), ShopProcess.createDatabase(postgres), providers, OPTIONS);
        Connection blocker = postgres.dataSource("shop", "postgres").getConnection()) {
      shop.awaitStart();
      ShopClient client = shop.client();
      DSLContext db = DSL.using(postgres.dataSource("shop", "postgres"), SQLDialect.POSTGRES);
      blocker.setAutoCommit(false);
      // This uncommitted update locks the customer's row, which blocks every handoff.
      DSL.using(blocker).execute("update customer set may_charge = true where id = 1");

      for (int i = 0; i < ORDERS; i++) {
        assertThat(client.post("/orders?customer=1&cents=900").statusCode()).isEqualTo(200);
      }
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> {
            assertThat(client.get("/actuator/prometheus").body())
                .containsPattern("hikaricp_connections_max\\S* 10.0");
            assertThat(
                    db.fetch(
                        "select pid from pg_stat_activity where wait_event_type = 'Lock' and query like '%from customer%'"))
                .hasSize(3);
          });
      for (int i = 0; i < ORDERS; i++) {
        assertThat(client.get("/orders").body()).contains("\"open\"");
      }
      assertThat(providers.stripe().requests()).isZero();

      blocker.commit();
      await()
          .atMost(TIMEOUT)
          .until(() -> db.fetch("select id from orders where payment = 'paid'").size() == ORDERS);
      assertThat(providers.charges()).isEqualTo(ORDERS);
    }
  }
}

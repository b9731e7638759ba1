package dev.handofffence.shop;

import static dev.handofffence.shop.db.Tables.PAYOUT_AUTHORITY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.WorkQueue;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.DatabaseRoles;
import dev.handofffence.store.WorkStore;
import dev.handofffence.testing.PostgresCluster;
import dev.handofffence.worker.Worker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Sets up the roles, grants and policies of docs/guides/handoff.md on a server of its own. */
@Timeout(600)
@Tag("slow")
class HandoffGuideTest {

  @TempDir Path folder;

  @AutoClose private final PostgresCluster server = PostgresCluster.startPrimary(Map.of());

  @Test
  void rolesAndPolicies_workBeforeAndAfterARestore() throws IOException {
    new GettingStartedPage("guides/handoff.md", folder, text -> text).writeFiles();
    DSLContext admin = connect("postgres", "postgres");
    admin.execute("CREATE ROLE shop LOGIN; CREATE ROLE shop_back_office LOGIN");
    admin.execute("CREATE DATABASE shop OWNER shop");
    admin.execute("CREATE DATABASE restored OWNER shop");
    admin.execute(read("roles.sql"));
    Shop.deploy(server.dataSource("shop", "shop"));
    store("shop")
        .roles(DatabaseRoles.of("shop_runtime", "shop_dispatcher", "shop_operator"))
        .deploy();
    connect("shop", "shop").execute(read("grants.sql") + read("back-office.sql"));

    assertOnlyTheAuthorizedSellerIsPaid("shop", "books");

    server.run("pg_dump", "--dbname=shop", "--username=shop", "--format=custom", "--file=dump");
    server.run("pg_restore", "--dbname=restored", "--exit-on-error", "dump");
    store("restored").rotateEpoch(AuditInfo.reason("restore").actor("olga"));
    WorkOperator.of(server.dataSource("restored", "shop"))
        .flow()
        .resume(FlowTarget.all(), AuditInfo.reason("restore").actor("olga"));

    assertOnlyTheAuthorizedSellerIsPaid("restored", "toys");
    new Sellers(connect("restored", "shop_runtime"), "books").revoke(1);
  }

  @Test
  void droppedLibrarySchema_leavesTheApplicationsTablesAndPolicies() {
    DSLContext admin = connect("postgres", "postgres");
    Shop.deploy(server.dataSource("postgres", "postgres"));
    String dump = dumpOfPublic();

    admin.execute("DROP SCHEMA durable CASCADE");

    assertThat(dumpOfPublic()).contains("CREATE POLICY").isEqualTo(dump);
  }

  /** Leaves out the lines of psql commands, which can contain a random key. */
  private String dumpOfPublic() {
    return server
        .run("pg_dump", "--dbname=postgres", "--schema=public")
        .replaceAll("(?m)^\\\\.*", "");
  }

  private void assertOnlyTheAuthorizedSellerIsPaid(String database, String scope) {
    DSLContext runtime = connect(database, "shop_runtime");
    Sellers sellers = new Sellers(runtime, scope);
    List<Integer> ids = List.of(1, 2, 3);
    ids.forEach(sellers::add); // before the scope's first job
    WorkQueue queue = WorkQueue.of(runtime);
    for (int seller : ids) {
      Payout payout = new Payout("payout-" + seller, seller, 25_000);
      queue.scope(scope).enqueueAndCommit(SendPayout.CONTRACT.request(payout.id(), payout));
    }

    sellers.revoke(2);
    var revocation =
        DSL.update(PAYOUT_AUTHORITY)
            .set(PAYOUT_AUTHORITY.AUTHORIZED, false)
            .where(PAYOUT_AUTHORITY.SCOPE_ID.eq(scope), PAYOUT_AUTHORITY.SELLER_ID.eq(3));
    assertThatThrownBy(() -> runtime.execute(revocation)).hasMessageContaining("No scope is set");
    assertThat(connect(database, "shop_back_office").execute(revocation)).isOne();

    List<Integer> paid = new CopyOnWriteArrayList<>();
    PayoutProvider bank =
        (key, payout) -> {
          paid.add(payout.sellerId());
          return "po_1";
        };
    Worker.builder(queue)
        .dispatcher(server.dataSource(database, "shop_dispatcher"))
        .register(new SendPayout(runtime, bank).definition())
        .runOnce(10, Duration.ofMinutes(5));
    assertThat(paid).containsExactly(1);
  }

  private WorkStore store(String database) {
    return WorkStore.of(server.dataSource(database, "shop"));
  }

  private DSLContext connect(String database, String role) {
    return DSL.using(server.dataSource(database, role), SQLDialect.POSTGRES);
  }

  private String read(String file) throws IOException {
    return Files.readString(folder.resolve(file));
  }
}

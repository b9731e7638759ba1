package dev.handofffence.failover;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.failover.Merchant.AUDIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Outcome;
import dev.handofffence.Problem;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.CommandResult;
import dev.handofffence.operator.Settlement;
import dev.handofffence.operator.SettlementAdmin;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.SettlementResult;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests the release of two tenants' payouts on the record of the first tenant's bank account. */
class TenantReleaseTest {
  private static final WorkContract<String, String> PAYOUT =
      WorkContract.of("payout", String.class, String.class, MANUAL_RESOLUTION);

  @AutoClose private final Store store = new Store();
  private final WorkQueue queue = store.queue();
  private final SettlementAdmin settlements = store.operator().settlements();
  private final List<String> sent = new CopyOnWriteArrayList<>();
  private Function<String, Optional<String>> accounts = scope -> Optional.empty();

  @Test
  void recordOfOneDeclaredAccount_neverReleasesAnother() {
    accounts = Optional::of;
    failOver();

    CommandResult result = settlements.releaseInAllScopes(recordOfAcme(period()), AUDIT);
    run();

    assertThat(result.refused()).isEqualTo(Map.of(Problem.CONTRACT_NOT_IN_REPORT, 2L));
    assertThat(sent).containsExactlyInAnyOrder("acme/due", "acme/new");
  }

  @Test
  void withoutDeclaredAccounts_theOperatorMustStateThatTheRecordCoversAllScopes() {
    failOver();
    assertThat(settlements.release(recordOfAcme(period().inScope("acme")), AUDIT).changed())
        .isEqualTo(2);
    SettlementResult report = recordOfAcme(period());

    assertThatThrownBy(() -> settlements.release(report, AUDIT))
        .hasMessageContainingAll(Problem.RELEASE_IN_SEVERAL_SCOPES.code(), "acme, globex");

    assertThat(settlements.releaseInAllScopes(report, AUDIT).changed()).isEqualTo(2);
    assertThat(settlements.release(report, AUDIT).changed()).isZero();
  }

  /** Each tenant has paid once, and has a job from before the failover and one from after it. */
  private void failOver() {
    enqueue("earlier");
    run();
    sent.clear();
    enqueue("due");
    store.database.execute("UPDATE durable.server SET timeline = 0");
    enqueue("new");
    run();
    // Globex has paid long before the record begins, so its payment is not missed.
    store.database.executeWithoutTriggers(
        "UPDATE durable.permit SET ended_at = '2000-01-01' WHERE scope_key = durable.scope_key('globex')");
  }

  private void enqueue(String key) {
    Stream.of("acme", "globex")
        .forEach(
            scope -> queue.scope(scope).enqueueAndCommit(PAYOUT.request(key, scope + "/" + key)));
  }

  private void run() {
    store
        .builder()
        .register(
            WorkDefinition.of(PAYOUT)
                .alwaysAuthorized()
                .send(job -> {
                  sent.add(job.payload());
                  return Outcome.applied("paid", job.payload());
                })
                .account(accounts))
        .runOnce(10, Merchant.TIMEOUT);
  }

  private static Settlement period() {
    return Settlement.of(
        PAYOUT.name(), Instant.parse("2020-01-01T00:00:00Z"), Instant.now().plusSeconds(30));
  }

  private SettlementResult recordOfAcme(Settlement period) {
    return settlements.applyReport(
        period, Stream.of(SettlementLine.applied("acme/earlier")), AUDIT);
  }
}

package dev.handofffence.enqueue;

import static dev.handofffence.ProviderSafety.IDEMPOTENT;
import static dev.handofffence.fixture.EnqueueFixture.assertRejected;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import dev.handofffence.EnqueueResult;
import dev.handofffence.Problem;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkRequest;
import dev.handofffence.fixture.Store;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.ser.std.ToStringSerializer;

/** Tests that an equal payload makes a request a duplicate, even if it is encoded differently. */
class EqualPayloadTest {

  record Cents(long cents) {}

  record Discounted(long cents, Optional<Long> discount) {}

  record Euros(BigDecimal amount) {}

  record Notice(JsonNode data) {}

  /** Like Guava's multimaps, it has only transient fields, and a serializer of its own. */
  @JsonSerialize(using = ToStringSerializer.class)
  static final class Account {
    private final transient String number;

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    Account(String number) {
      this.number = number;
    }

    @Override
    public String toString() {
      return number;
    }
  }

  record Payout(Account to) {}

  @AutoClose private static final Store store = new Store();

  private final WorkQueue queue = store.queue();
  private final String name = "contract-" + UUID.randomUUID();
  private final WorkContract<Euros, Void> upgraded =
      contract(Euros.class)
          .version(2)
          .upgrade(1, Cents.class, old -> new Euros(BigDecimal.valueOf(old.cents, 2)));

  @Test
  void requestAfterAnUpgrade_isADuplicateWithTheSameProviderKey() {
    UUID id = queue.enqueueAndCommit(contract(Cents.class).request("k", new Cents(1990))).workId();
    UUID providerKey = queue.find(upgraded, "k").orElseThrow().providerKey();

    assertThat(queue.enqueueAndCommit(euros("k", "19.9")))
        .matches(again -> again.isDuplicate() && again.workId().equals(id));
    assertThat(queue.find(upgraded, "k").orElseThrow().providerKey()).isEqualTo(providerKey);
    assertConflict(euros("k", "19.91"));
  }

  @Test
  void batchInATransaction_recognizesEachRepetition() throws SQLException {
    queue.enqueueAndCommit(contract(Cents.class).request("old", new Cents(100)));

    try (Connection tx = store.database.superuserPool().getConnection()) {
      tx.setAutoCommit(false);
      assertThat(queue.in(tx).enqueueAll(List.of(euros("old", "1"), euros("new", "2"))))
          .extracting(EnqueueResult::isDuplicate)
          .containsExactly(true, false);
      tx.commit();
    }

    assertThat(queue.find(upgraded, "new")).isPresent();
  }

  @Test
  void upgradeToAnotherFormat_isComparedToo() {
    queue.enqueueAndCommit(contract(Cents.class).request("k", new Cents(7)));
    var text = contract(String.class).version(2).upgrade(1, Cents.class, old -> old.cents + " ct");

    assertThat(queue.enqueueAndCommit(text.request("k", "7 ct")).isDuplicate()).isTrue();
    assertConflict(text.request("k", "8 ct"));
  }

  @Test
  void reorderedMembersOfATree_areADuplicate() {
    queue.enqueueAndCommit(notice("{'cents':1999,'to':{'a':1,'b':[1,2]}}"));

    assertThat(queue.enqueueAndCommit(notice("{'to':{'b':[1,2],'a':1},'cents':1999}")))
        .matches(EnqueueResult::isDuplicate);
    assertConflict(notice("{'to':{'b':[2,1],'a':1},'cents':1999}"));
    assertConflict(notice("{'to':{'b':[1,2]},'cents':1999}"));
  }

  @Test
  void differenceThatOnlyASerializerSees_isAConflict() {
    queue.enqueueAndCommit(contract(Payout.class).request("k", new Payout(new Account("alice"))));

    assertConflict(contract(Payout.class).request("k", new Payout(new Account("bob"))));
  }

  @Test
  void storedFieldThatTheCallerWouldDrop_isAConflict() {
    queue.enqueueAndCommit(
        contract(Discounted.class).request("k", new Discounted(100, Optional.of(25L))));

    assertConflict(contract(Cents.class).request("k", new Cents(100)));
    assertConflict(euros("k", "1"));
  }

  @Test
  void payloadThatCannotBeCompared_isAConflict() {
    queue.enqueueAndCommit(euros("newer", "1"));
    queue.enqueueAndCommit(contract(Cents.class).request("purged", new Cents(100)));
    queue.cancel(upgraded, "purged");
    store.database.executeWithoutTriggers(
        "UPDATE durable.work SET payload = NULL WHERE idempotency_key = 'purged'");

    assertConflict(contract(Cents.class).request("newer", new Cents(100)));
    assertConflict(euros("purged", "1"));
  }

  private void assertConflict(WorkRequest<?, ?> request) {
    assertRejected(Problem.IDEMPOTENCY_CONFLICT, () -> queue.enqueueAndCommit(request));
  }

  private WorkRequest<?, ?> euros(String key, String amount) {
    return upgraded.request(key, new Euros(new BigDecimal(amount)));
  }

  private WorkRequest<?, ?> notice(String json) {
    JsonNode data = new JsonMapper().readTree(json.replace('\'', '"'));
    return contract(Notice.class).request("k", new Notice(data));
  }

  private <P> WorkContract<P, Void> contract(Class<P> type) {
    return WorkContract.of(name, type, Void.class, IDEMPOTENT);
  }
}

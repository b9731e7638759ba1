package dev.handofffence.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Problem;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkRows;
import dev.handofffence.internal.jdbc.UnusableStoreException;
import dev.handofffence.internal.store.StoreIdentity;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Where there is something to do, seen with the dispatcher's login. */
class PollTest {

  private final WorkContract<String, String> ours = Store.definition(ProviderSafety.IDEMPOTENT);
  private final WorkContract<String, String> others = Store.definition(ProviderSafety.IDEMPOTENT);
  private final ContractTable contracts = new ContractTable();
  private final List<ContractRow> asked = new ArrayList<>();

  private Store store;
  private Connection dispatcher;
  private DispatchPoller places;

  @BeforeEach
  void open() throws SQLException {
    store = new Store();
    dispatcher = store.database.dispatcher().getConnection();
    places = places(store.identity());
  }

  @AfterEach
  void close() throws SQLException {
    dispatcher.close();
    store.close();
  }

  private DispatchPoller places(StoreIdentity identity) {
    return new DispatchPoller(
        identity,
        contracts,
        contract -> {
          asked.add(contract);
          return contract.name().equals(ours.name());
        });
  }

  @Test
  void emptyStore_hasNothingToDo() throws SQLException {
    assertThat(places.poll(dispatcher)).isEqualTo(new PollResult(List.of(), null, true));
  }

  @Test
  void look_findsEveryLaneWithDueWork_howeverMuchWaitsInIt() throws SQLException {
    WorkRows.of(store.database, ours).inScopes("'tenant-' || n % 5").write(500);
    WorkRows.of(store.database, ours).in(Store.SCOPE).priority(9).write(3);

    PollResult look = places.poll(dispatcher);

    assertThat(look.partitions()).hasSize(6).containsExactlyInAnyOrderElementsOf(lanes("true"));
    assertThat(look.nextDueIn()).isNull();
  }

  /** Also where the last Work of a lane is due later than the first. */
  @Test
  void look_tellsWhenTheNextWorkIsDue() throws SQLException {
    WorkRows.of(store.database, ours)
        .inScopes("'later'")
        .due("now() + n * interval '1 hour'")
        .write(5);
    WorkRows.of(store.database, ours)
        .inScopes("'some'")
        .due("now() - interval '3 hours' + n * interval '2 hours'")
        .write(5);

    PollResult look = places.poll(dispatcher);

    assertThat(look.partitions()).containsExactlyElementsOf(lanes("due_at < now()"));
    assertThat(look.nextDueIn()).isBetween(Duration.ofMinutes(30), Duration.ofHours(1));
  }

  @Test
  void contractThatIsNotOurs_isAskedAboutOnce_andNeverInTheWay() throws SQLException {
    WorkRows.of(store.database, others).inScopes("'tenant-' || n").write(1_500);
    WorkRows.of(store.database, ours).inScopes("'tenant-1'").write(1);

    for (int i = 0; i < 3; i++) {
      PollResult look = places.poll(dispatcher);
      assertThat(look.isComplete()).isTrue();
      assertThat(look.partitions()).hasSize(1);
      assertThat(contracts.find(look.partitions().get(0).contractKey()))
          .extracting(ContractRow::name)
          .isEqualTo(ours.name());
    }

    assertThat(asked).extracting(ContractRow::name).containsOnlyOnce(ours.name(), others.name());
  }

  @Test
  void contractThatComesLater_isFoundByTheNextLook() throws SQLException {
    places.poll(dispatcher);
    WorkRows.of(store.database, ours).in(Store.SCOPE).write(1);

    assertThat(places.poll(dispatcher).partitions()).hasSize(1);
  }

  @Test
  void moreThanAThousandLanes_areFoundByTwoLooks() throws SQLException {
    WorkRows.of(store.database, ours).inScopes("'tenant-' || n").write(1_200);

    PollResult first = places.poll(dispatcher);
    PollResult second = places.poll(dispatcher);

    assertThat(first.isComplete()).isFalse();
    assertThat(second.isComplete()).isTrue();
    Set<Partition> seen = new HashSet<>(first.partitions());
    seen.addAll(second.partitions());
    assertThat(seen).hasSize(1_200);
    assertThat(places.poll(dispatcher).partitions()).isEqualTo(first.partitions());
  }

  @Test
  void workOfAnOlderEpoch_isNotSeen() throws SQLException {
    WorkRows.of(store.database, ours).in(Store.SCOPE).write(1);
    store.rotateEpoch();

    assertThat(places(store.identity()).poll(dispatcher).partitions()).isEmpty();
    assertThatThrownBy(() -> places.poll(dispatcher))
        .isInstanceOfSatisfying(
            UnusableStoreException.class,
            refused -> assertThat(refused.problem()).isEqualTo(Problem.EPOCH_MISMATCH));
  }

  @Test
  void copyOfTheStore_isRefusedByName() {
    StoreIdentity other = StoreIdentity.of(UUID.randomUUID(), store.identity().epoch());

    assertThatThrownBy(() -> places(other).poll(dispatcher))
        .isInstanceOfSatisfying(
            UnusableStoreException.class,
            refused -> assertThat(refused.problem()).isEqualTo(Problem.STORE_MISMATCH));
  }

  private List<Partition> lanes(String condition) {
    return Partitions.of(store.database, condition).stream()
        .map(PartitionCursor::partition)
        .toList();
  }
}

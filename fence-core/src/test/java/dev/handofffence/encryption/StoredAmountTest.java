package dev.handofffence.encryption;

import static dev.handofffence.ProviderSafety.IDEMPOTENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Amount;
import dev.handofffence.Outcome;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Keys;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkView;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests that a job's amount is stored, encrypted and erased like its payload. */
class StoredAmountTest {

  private static final AuditInfo AUDIT = AuditInfo.reason("test").actor("olga");
  private static final WorkContract<String, String> PLAIN =
      WorkContract.of("charge", String.class, String.class, IDEMPOTENT);
  private static final WorkContract<String, String> CHARGE =
      PLAIN.amount(cents -> Amount.ofMinorUnits(Long.parseLong(cents), "eur"));

  @AutoClose private final Store store = new Store();
  private final Keys keys = new Keys();

  @Test
  void amount_isExact_andComparedByValue() {
    assertThat(Amount.ofMinorUnits(1500, "EUR"))
        .isEqualTo(Amount.of(new BigDecimal("15.000"), "eur"))
        .hasToString("EUR 15.00");
    assertThat(Amount.ofMinorUnits(1500, "JPY")).hasToString("JPY 1500");
    assertThat(Amount.ofMinorUnits(-1500, "KWD")).hasToString("KWD -1.500");
    assertThat(Amount.of(new BigDecimal("0.001"), "EUR")).hasToString("EUR 0.001");
    assertThatThrownBy(() -> Amount.ofMinorUnits(1, "EURO")).hasMessageContaining("ISO 4217");
    assertThatThrownBy(() -> Amount.ofMinorUnits(1, "XAU")).hasMessageContaining("no minor unit");
    assertThatThrownBy(() -> Amount.of(new BigDecimal("1E+999999999"), "EUR"))
        .hasMessageContaining("30 digits");
  }

  @Test
  void amount_isThatOfTheFirstRequest_andIsNoLabel() {
    UUID one = store.queue().enqueueAndCommit(CHARGE.request("a", "1999").label("x", "y")).workId();
    UUID two = store.queue().scope("other").enqueueAndCommit(CHARGE.request("b", "5")).workId();
    store.queue().enqueueAndCommit(PLAIN.request("c", "7"));
    store.queue().enqueueAndCommit(CHARGE.request("c", "7"));

    assertThat(amounts(store.operator())).isEqualTo(Map.of(one, euros(1999), two, euros(5)));
    WorkView job = store.operator().find(one).orElseThrow();
    assertThat(store.operator().tools().content(job).orElseThrow().labels())
        .isEqualTo(Map.of("x", "y"));
  }

  @Test
  void failingFunction_refusesTheRequest() {
    for (var contract : List.of(CHARGE, PLAIN.amount(payload -> null))) {
      assertThatThrownBy(() -> store.queue().enqueueAndCommit(contract.request("a", "ten")))
          .hasMessageContainingAll("DUR100", "amount function of charge/1");
    }
    assertThat(store.operator().list(WorkFilter.all(), 10)).isEmpty();
  }

  @Test
  void amount_survivesEncryptionAndRotation_andEqualOnesLookDifferent() throws Exception {
    store
        .queue()
        .enqueueAllAndCommit(List.of(CHARGE.request("a", "1999"), CHARGE.request("b", "1999")));

    store.workStore().encrypt(keys.original(), AUDIT);
    store.workStore().encrypt(keys.rotated(), AUDIT);

    assertThat(store.workStore().encrypt(keys.rotated(), AUDIT)).isZero();
    assertThat(amounts(store.operator().encryption(keys.withoutOldKey())).values())
        .containsExactly(euros(1999), euros(1999));
    assertThat(
            store.database.queryValue(
                "SELECT count(DISTINCT value) FROM durable.label WHERE value NOT LIKE '%19.99%'"))
        .isEqualTo("2");
    assertThatThrownBy(() -> amounts(store.operator())).hasMessageContaining("DUR435");
  }

  @Test
  void erasure_removesTheAmount() {
    store.queue().scope("shop").enqueueAndCommit(CHARGE.request("a", "1999"));
    store.worker(CHARGE, work -> Outcome.applied("ok")).runOnce(1, Duration.ofMinutes(5));

    store.workStore().eraseWork("shop", "charge", "a", AUDIT);

    assertThat(store.database.queryValue("SELECT count(*) FROM durable.label")).isEqualTo("0");
  }

  private static Map<UUID, Amount> amounts(WorkOperator operator) {
    return operator.amounts(operator.list(WorkFilter.all(), 10));
  }

  private static Amount euros(long cents) {
    return Amount.ofMinorUnits(cents, "EUR");
  }
}

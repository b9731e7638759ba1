package dev.handofffence.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.Amount;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.Store;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.Settlement;
import dev.handofffence.operator.SettlementFormat;
import dev.handofffence.operator.SettlementFormat.Column;
import dev.handofffence.operator.SettlementFormat.Status;
import dev.handofffence.operator.SettlementResult;
import dev.handofffence.operator.WorkOperator;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Runs the examples of docs/guides/settlement.md. */
class SettlementGuideTest {

  record Payout(long cents, String currency) {}

  static final WorkContract<Payout, String> PAYOUT =
      WorkContract.of("send-payout", Payout.class, String.class, ProviderSafety.MANUAL_RESOLUTION)
          .amount(payout -> Amount.ofMinorUnits(payout.cents(), payout.currency()));

  static final SettlementFormat BANK =
      SettlementFormat.csv()
          .column(Column.PROVIDER_KEY, "Text")
          .column(Column.REFERENCE, "Booking")
          .column(Column.STATUS, "Info")
          .status("Booked", Status.APPLIED)
          .status("Not yet booked", Status.PENDING)
          .column(Column.AMOUNT, "Amount")
          .decimalMark(',')
          .currency("EUR")
          .paymentSign('-');

  SettlementResult check(InputStream csv, Instant from, Instant to) throws IOException {
    Settlement period = Settlement.of("send-payout", from, to);
    return operator
        .settlements()
        .applyReport(period, BANK.read(csv).lines(), AuditInfo.reason("daily report"));
  }

  @AutoClose private final Store store = new Store();
  private final WorkOperator operator = store.operator();

  @Test
  void statement_resolvesThePayout_andConfirmsItsAmount() throws IOException {
    store.queue().enqueueAndCommit(PAYOUT.request("week-1", new Payout(125_000, "EUR")));
    store
        .builder()
        .register(
            WorkDefinition.of(PAYOUT).alwaysAuthorized().send(job -> WorkExit.ambiguous("timeout")))
        .runOnce(1, Duration.ofMinutes(5));
    String csv =
        """
        Date;Booking;Text;Amount;Info
        05.01.27;B-1;EREF+%s SVWZ+Payout;-1.250,00;Booked
        05.01.27;;Office rent;-900,00;Booked
        """
            .formatted(store.queue().find(PAYOUT, "week-1").orElseThrow().providerKey());

    SettlementResult result =
        check(new ByteArrayInputStream(csv.getBytes(UTF_8)), Instant.EPOCH, Instant.now());

    assertThat(result.agrees()).isTrue();
    assertThat(result.resolved()).isOne();
    assertThat(result.compared()).isOne();
  }
}

package dev.handofffence.test;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkState;
import dev.handofffence.testing.NextSchema;
import java.time.Duration;
import java.util.UUID;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Uses this release's test kit on the schema of the next release. */
@FenceTest
@Tag("slow")
final class NextSchemaTest {

  @Test
  void kit_verifiesAdvancesAndResets(TestWorker worker, DataSource owner, DSLContext db) {
    for (NextSchema migration : NextSchema.values()) {
      if (migration != NextSchema.REMOVAL) { // the kit uses that table
        migration.apply(owner);
      }
    }
    db.execute("alter table durable.scope add name text"); // also a column of durable.contract
    FakeProvider<String> bank = FakeProvider.returning(() -> "ch_1");
    worker.register(ChargeCard.definition((key, charge) -> bank.call(key)));
    var payload = new ChargeCard.Charge(UUID.randomUUID(), 4711, 1999);

    worker.verifyFailureModes(ChargeCard.CONTRACT.request("order-1", payload), bank);
    assertThat(worker.run(ChargeCard.CONTRACT.request("order-2", payload)).state())
        .isEqualTo(WorkState.SUCCEEDED);
    worker.advance(Duration.ofDays(1));
    assertThat(db.fetch("select 1 from durable.next_reminder")).isNotEmpty();

    worker.reset();

    assertThat(worker.enqueued(ChargeCard.CONTRACT)).isEmpty();
    assertThat(db.fetch("select 1 from durable.next_reminder")).isEmpty();
  }
}

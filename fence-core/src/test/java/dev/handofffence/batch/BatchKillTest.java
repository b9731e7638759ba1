package dev.handofffence.batch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkQueue;
import dev.handofffence.batch.Bank.Transfer;
import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Kills the process of a worker that sends a file. The file reaches the bank through a pipe. */
@Tag("slow")
class BatchKillTest extends BatchFixture {

  private static final String STOPPED = "stopped";

  /** Where the worker is killed, with the number of jobs that may have been sent. */
  enum Point {
    DURING_THE_HANDOFFS(0),
    BEFORE_THE_UPLOAD(20),
    DURING_THE_UPLOAD(20),
    AFTER_THE_BOOKING(20);

    final int inFile;

    Point(int inFile) {
      this.inFile = inFile;
    }
  }

  @ParameterizedTest
  @EnumSource
  void membersOfAKilledWorker_arePaidOnce_andLookedUpOnlyIfInAFile(Point point) throws Exception {
    enqueue(20);
    try (ChildJvm child = ChildJvm.start(Sender.class, store.database.jdbcUrl(), point.name())) {
      List<Transfer> file = new ArrayList<>();
      for (String line = child.next(); !line.equals(STOPPED); line = child.next()) {
        String[] fields = line.split(" ", -1);
        file.add(new Transfer(UUID.fromString(fields[0]), fields[1], fields[2]));
      }
      if (point == Point.AFTER_THE_BOOKING) {
        bank.receive(file);
      }
    }
    store.database.executeWithoutTriggers(
        "UPDATE durable.dispatch SET lease_expires_at = now() WHERE state = 'leased'");

    settle();

    assertAllPaid(20);
    assertThat(bank.lookups.get()).isBetween(point.inFile, 3 * point.inFile);
  }

  /** The worker's process. Its arguments are the database's URL and the point at which it stops. */
  static final class Sender {

    private Sender() {}

    public static void main(String[] arguments) {
      ChildJvm.exitWithParent(() -> {});
      Payouts payouts = new Payouts();
      Runnable stop =
          () -> {
            ChildJvm.print(STOPPED);
            new CompletableFuture<Void>().join();
          };
      switch (Point.valueOf(arguments[1])) {
        case DURING_THE_HANDOFFS -> payouts.atAuthorization(11, key -> stop.run());
        case BEFORE_THE_UPLOAD -> payouts.bank.beforeSendCheck = stop::run;
        case DURING_THE_UPLOAD -> payouts.bank.duringUpload = stop::run;
        case AFTER_THE_BOOKING ->
            payouts.bank.afterBooking =
                () -> {
                  payouts.bank.books.stream()
                      .map(Bank.Booking::transfer)
                      .forEach(
                          t -> ChildJvm.print(t.endToEndId() + " " + t.key() + " " + t.iban()));
                  stop.run();
                };
      }
      DataSource runtime = connect(arguments[0], DurableDatabase.RUNTIME);
      Worker.builder(WorkQueue.of(DSL.using(runtime, SQLDialect.POSTGRES)))
          .dispatcher(connect(arguments[0], DurableDatabase.DISPATCHER))
          .register(payouts.definition())
          .runOnce(20, Duration.ofMinutes(5));
    }

    private static DataSource connect(String url, String role) {
      PGSimpleDataSource source = new PGSimpleDataSource();
      source.setUrl(url);
      source.setUser(role);
      source.setPassword(DurableDatabase.PASSWORD);
      return source;
    }
  }
}

package dev.handofffence.okhttp;

import dev.handofffence.WorkQueue;
import dev.handofffence.worker.Worker;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.postgresql.ds.PGSimpleDataSource;

/** A worker process that stops each attempt at the point that its order is named after. */
final class StoppedWorkerMain {

  static final String NAME = "stopped-worker";
  static final String REACHED = "reached ";
  static final Duration TIME_LIMIT = Duration.ofSeconds(1);

  private StoppedWorkerMain() {}

  /**
   * Runs until a byte arrives on standard input, and then lets the attempts finish.
   *
   * @param args the JDBC URL and the provider's URL
   */
  public static void main(String[] args) throws IOException {
    PGSimpleDataSource database = new PGSimpleDataSource();
    database.setUrl(args[0]);
    database.setApplicationName(NAME);
    CompletableFuture<Void> resumed = new CompletableFuture<>();
    ChargeCard.Observer stop =
        (order, point) -> {
          boolean stops = order.startsWith(point + "-") && !resumed.isDone();
          if (stops) {
            System.out.println(REACHED + order);
            resumed.join();
          }
          return stops;
        };
    Worker worker =
        Worker.builder(WorkQueue.of(DSL.using(database, SQLDialect.POSTGRES)))
            .name(NAME)
            .concurrency(20)
            .register(
                new ChargeCard(ChargeCard.CONTRACT.sendTimeLimit(TIME_LIMIT), args[1], stop)
                    .definition())
            .start();
    if (System.in.read() != -1) {
      worker.drain(Duration.ZERO); // stops claiming, but cancels no attempt
      resumed.complete(null);
      if (!worker.drain(Duration.ofMinutes(5))) {
        Runtime.getRuntime().halt(1);
      }
    }
    Runtime.getRuntime().halt(0);
  }
}

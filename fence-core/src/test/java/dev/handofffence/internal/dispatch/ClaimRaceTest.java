package dev.handofffence.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.fixture.Store;
import dev.handofffence.fixture.WorkRows;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Many workers take from the same lanes at the same time. */
class ClaimRaceTest {

  private static final int WORKERS = 8;
  private static final int WORKS = 240;

  @Test
  void everyWork_hasExactlyOneWinner_andUsesItsLeaseGenerationOnce() throws Exception {
    try (Store store = new Store()) {
      WorkContract<String, String> definition = Store.definition(ProviderSafety.IDEMPOTENT);
      WorkRows.of(store.database, definition).inScopes("'tenant-' || n % 3").write(WORKS);

      List<Claim> claims = race(store, Partitions.of(store.database));

      assertThat(claims).hasSize(WORKS);
      assertThat(claims).extracting(Claim::workId).doesNotHaveDuplicates();
      assertThat(claims).extracting(Claim::leaseGeneration).containsOnly(1);
      assertThat(claims).extracting(Claim::attempt).containsOnly(1);
      assertThat(store.database.queryValue("SELECT count(*) FROM durable.permit"))
          .isEqualTo(String.valueOf(WORKS));
    }
  }

  private static List<Claim> race(Store store, List<PartitionCursor> lanes) throws Exception {
    CyclicBarrier start = new CyclicBarrier(WORKERS);
    ExecutorService threads = Executors.newFixedThreadPool(WORKERS);
    try {
      Callable<List<Claim>> taking =
          () -> {
            start.await();
            return takeAll(store, lanes);
          };
      List<Claim> claims = new ArrayList<>();
      for (Future<List<Claim>> worker :
          threads.invokeAll(IntStream.range(0, WORKERS).mapToObj(n -> taking).toList())) {
        claims.addAll(worker.get());
      }
      return claims;
    } finally {
      threads.shutdownNow();
    }
  }

  /** Until nothing is ready any more: an empty answer may only mean that others were faster. */
  private static List<Claim> takeAll(Store store, List<PartitionCursor> lanes) throws SQLException {
    List<Claim> claims = new ArrayList<>();
    try (SteppedWorker worker = new SteppedWorker(store)) {
      while (!store
          .database
          .queryValue("SELECT count(*) FROM durable.dispatch WHERE state = 'ready'")
          .equals("0")) {
        worker.claim(lanes, 7, 3).stream().map(ClaimedWork::claim).forEach(claims::add);
      }
    }
    return claims;
  }
}

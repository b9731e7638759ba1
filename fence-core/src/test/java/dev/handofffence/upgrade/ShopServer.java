package dev.handofffence.upgrade;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;

import dev.handofffence.Work;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.upgrade.Shop.Order;
import dev.handofffence.upgrade.Shop.Receipt;
import dev.handofffence.worker.Worker;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * One instance of the {@link Shop}. It deploys at startup, runs a worker, and takes ten checkouts a
 * second, whose transactions stay open for half a second. An order's number is its time, so
 * instances that run together repeat each other's requests. A line of input stops it.
 */
public final class ShopServer {
  private final Shop shop;
  private final AtomicInteger payments = new AtomicInteger();
  private final AtomicInteger failures = new AtomicInteger();

  private ShopServer(Shop shop) {
    this.shop = shop;
  }

  /** Takes a URL, whether the store is encrypted, and whether to create it. */
  public static void main(String[] arguments) throws InterruptedException {
    boolean isEncrypted = Boolean.parseBoolean(arguments[1]);
    if (Boolean.parseBoolean(arguments[2])) {
      Shop.install(arguments[0], isEncrypted);
    }
    Shop.store(arguments[0]).deploy();
    try (Shop shop = new Shop(arguments[0], isEncrypted)) {
      new ShopServer(shop).serve();
    }
  }

  private void serve() throws InterruptedException {
    CountDownLatch stop = new CountDownLatch(1);
    ChildJvm.exitWithParent(stop::countDown);
    ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();
    ExecutorService tills = Executors.newFixedThreadPool(10);
    String problems;
    try (Worker worker = shop.worker(this::pay, shop::record).start()) {
      var ticks =
          clock.scheduleAtFixedRate(() -> tills.execute(this::checkOut), 0, 100, MILLISECONDS);
      stop.await();
      problems = worker.health().isHealthy() ? "healthy" : worker.health().toString();
      ticks.cancel(false);
      clock.shutdown();
      clock.awaitTermination(1, MINUTES);
      tills.shutdown();
      tills.awaitTermination(2, MINUTES);
    }
    ChildJvm.print(problems + ", " + failures + " failed checkouts");
  }

  private WorkExit<Receipt> pay(Work<Order, Receipt> job) {
    if (payments.incrementAndGet() == 20) {
      ChildJvm.print("paying");
    }
    return shop.pay(job);
  }

  private void checkOut() {
    long number = System.currentTimeMillis() / 100;
    var contract = Shop.CONTRACTS.get((int) (number % Shop.CONTRACTS.size()));
    try {
      shop.db.transaction(tx -> {
        shop.queue.in(tx).enqueue(Shop.request(contract, contract.name() + "-" + number));
        tx.dsl().execute("SELECT pg_sleep(0.5)");
      });
    } catch (RuntimeException e) {
      failures.incrementAndGet();
      System.out.println("A checkout failed: " + e);
    }
  }
}

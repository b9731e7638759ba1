package dev.handofffence.upgrade;

import dev.handofffence.Effect;
import dev.handofffence.Evidence;
import dev.handofffence.LookupDelay;
import dev.handofffence.Outcome;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkState;
import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import dev.handofffence.upgrade.Shop.Order;
import dev.handofffence.upgrade.Shop.Receipt;
import dev.handofffence.worker.Worker;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;

/** Runs on the previous release, and works on orders that the bank has accepted without an ID. */
public final class AcceptedOrders {
  static final List<String> FATES = List.of("waiting", "paid", "declined", "returned");

  private final AtomicInteger lookups = new AtomicInteger();
  private final AtomicInteger sends = new AtomicInteger();
  private final Shop shop;

  private AcceptedOrders(Shop shop) {
    this.shop = shop;
  }

  /** Takes a URL. */
  public static void main(String[] arguments) {
    try (Shop shop = new Shop(arguments[0], false)) {
      new AcceptedOrders(shop).run();
    }
    ChildJvm.print("end");
  }

  private void run() {
    int pending = shop.operator.list(WorkFilter.byState(WorkState.PENDING), 100).size();
    runWorker();
    for (var contract : Shop.CONTRACTS) {
      for (String fate : FATES) {
        String key = contract.name() + "-" + fate;
        UUID providerKey = shop.queue.find(contract, key).orElseThrow().providerKey();
        for (Outcome<Receipt> event : events(fate, key)) {
          shop.queue.reportOutcome(contract, providerKey, "ref-" + key, event);
        }
      }
    }
    for (var contract : Shop.CONTRACTS) {
      shop.operator.retry(WorkFilter.byKey(contract.name() + "-waiting"), Shop.AUDIT);
    }
    runWorker();
    ChildJvm.print(
        pending + " pending, " + Math.min(lookups.get(), 4) + " lookups, " + sends + " sends");
    for (String fate : FATES) {
      Set<Effect> effects = new TreeSet<>();
      for (WorkView job : shop.operator.list(WorkFilter.all(), 100)) {
        if (job.key().endsWith(fate)) {
          effects.add(AnyRelease.current(shop.operator, job).effect());
        }
      }
      ChildJvm.print(fate + " " + effects);
    }
  }

  private static List<Outcome<Receipt>> events(String fate, String key) {
    return switch (fate) {
      case "paid" -> List.of(Shop.paid(key));
      case "declined" -> List.of(Outcome.rejected("closed"));
      case "returned" -> List.of(Shop.paid(key), Outcome.reversed("closed"));
      default -> List.of();
    };
  }

  private void runWorker() {
    Worker.Builder worker = shop.workerWithoutJobs();
    for (var contract : Shop.CONTRACTS) {
      WorkDefinition<Order, Receipt> definition =
          WorkDefinition.of(contract)
              .authorize((tx, job) -> true)
              .send(job -> {
                sends.incrementAndGet();
                return shop.pay(job);
              });
      worker.register(
          contract.equals(Shop.DEBIT)
              ? definition.reconcile(
                  LookupDelay.atMost(Duration.ofMinutes(5)),
                  (job, token) -> {
                    lookups.incrementAndGet();
                    return Evidence.ruledOut();
                  })
              : definition);
    }
    worker.runOnce(100, Duration.ofMinutes(1));
  }
}

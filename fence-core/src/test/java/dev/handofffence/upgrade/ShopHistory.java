package dev.handofffence.upgrade;

import static dev.handofffence.upgrade.Shop.AUDIT;
import static dev.handofffence.upgrade.Shop.CHARGE;
import static dev.handofffence.upgrade.Shop.CONTRACTS;
import static dev.handofffence.upgrade.Shop.DEBIT;
import static dev.handofffence.upgrade.Shop.ORDER;
import static dev.handofffence.upgrade.Shop.PAYOUT;

import dev.handofffence.Evidence;
import dev.handofffence.Limit;
import dev.handofffence.Outcome;
import dev.handofffence.Schedule;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.operator.FlowTarget;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import dev.handofffence.upgrade.Shop.Order;
import dev.handofffence.upgrade.Shop.Receipt;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/** Fills a store with one of everything, and describes a store through the public API. */
public final class ShopHistory {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** The end of a job's key says what happens to it. */
  private static final List<String> STORIES =
      List.of(
          "paid",
          "declined",
          "pending",
          "timeout",
          "unavailable",
          "denied",
          "callback",
          "doubled",
          "returned",
          "erased",
          "future",
          "future-canceled");

  private final Shop shop;
  private final Semaphore hanging = new Semaphore(0);

  private ShopHistory(Shop shop) {
    this.shop = shop;
  }

  /** Takes a URL, and whether to encrypt. Prints the description, and waits to be killed. */
  public static void main(String[] arguments) {
    ChildJvm.exitWithParent(() -> {});
    boolean isEncrypted = Boolean.parseBoolean(arguments[1]);
    Shop.install(arguments[0], isEncrypted);
    Shop shop = new Shop(arguments[0], isEncrypted);
    new ShopHistory(shop).fill(/* failsOver= */ !isEncrypted);
    describe(shop).forEach(ChildJvm::print);
    ChildJvm.print("end");
    new Semaphore(0).acquireUninterruptibly();
  }

  /** Only one of the stores has a failover, because that leaves no job with the effect NO. */
  private void fill(boolean failsOver) {
    for (WorkContract<Order, Receipt> contract : CONTRACTS) {
      STORIES.forEach(story -> enqueue("default", contract, story));
      enqueue("acme", contract, "acme-paid");
      shop.queue.cancel(contract, contract.name() + "-future-canceled");
    }
    enqueue("default", PAYOUT, "resolved-timeout");
    run();
    UUID doubled = shop.queue.find(PAYOUT, "payout-doubled").orElseThrow().providerKey();
    shop.queue.reportOutcome(PAYOUT, doubled, "ref-second", Shop.paid("second"));
    shop.queue.reportOutcome(CHARGE, "ref-charge-returned", Outcome.reversed("returned"));
    shop.queue.reportOutcome(PAYOUT, "ref-of-no-job", Shop.paid("of-no-job"));
    shop.operator.resolve(
        WorkFilter.byKey("payout-resolved-timeout").scope("default").contract("payout"),
        Evidence.ruledOut(),
        AUDIT);
    Shop.store(shop.url).eraseWork("default", "debit", "debit-erased", AUDIT);
    shop.operator.flow().overrideLimit(FlowTarget.ofProvider("cards"), Limit.concurrency(7), AUDIT);
    shop.queue
        .scope("acme")
        .schedule(Schedule.every(Duration.ofDays(1), CHARGE.request("charge-daily", ORDER)));

    if (failsOver) {
      // Looks like the promotion of a standby.
      DSL.using(Shop.superuser(shop.url), SQLDialect.POSTGRES)
          .execute("UPDATE durable.server SET timeline = timeline - 1");
      run();
    }

    enqueue("default", CHARGE, "crashed");
    new Thread(() -> shop.worker(this::answer, this::record).runOnce(100, TIMEOUT)).start();
    hanging.acquireUninterruptibly();
    enqueue("paused", PAYOUT, "other-future");
    shop.operator.flow().pause(FlowTarget.ofScope("paused"), AUDIT);
    for (WorkContract<Order, Receipt> contract : CONTRACTS) {
      enqueue("paused", contract, "waiting");
    }
    enqueue("paused", DEBIT, "ordered-1");
    enqueue("paused", DEBIT, "ordered-2");
  }

  private void enqueue(String scope, WorkContract<Order, Receipt> contract, String story) {
    shop.queue.scope(scope).enqueueAndCommit(Shop.request(contract, contract.name() + "-" + story));
  }

  private void run() {
    shop.worker(this::answer, this::record).runOnce(100, TIMEOUT);
  }

  private WorkExit<Receipt> answer(Work<Order, Receipt> job) {
    return switch (job.key().substring(job.key().lastIndexOf('-') + 1)) {
      case "declined" -> Outcome.rejected("declined", "ref-" + job.key());
      case "pending" -> Outcome.pending("ref-" + job.key(), Duration.ofDays(14));
      case "unavailable" -> WorkExit.retryBeforeEffect("unavailable");
      case "timeout" -> {
        if (!job.key().contains("resolved")) {
          shop.pay(job);
        }
        yield WorkExit.ambiguous("timeout");
      }
      case "crashed" -> {
        shop.pay(job);
        hanging.release();
        new Semaphore(0).acquireUninterruptibly();
        throw new AssertionError("The process is killed first");
      }
      default -> shop.pay(job);
    };
  }

  private void record(DSLContext tx, Work<Order, Receipt> job) {
    if (job.key().endsWith("callback")) {
      throw new IllegalStateException("The callback fails");
    }
    shop.record(tx, job);
  }

  /** Returns a sorted line for each thing in the store. It omits times, which the test moves. */
  static List<String> describe(Shop shop) {
    List<String> lines = new ArrayList<>(describeAllButJobs(shop));
    for (WorkView view : shop.operator.list(WorkFilter.all(), 1000)) {
      Work<Order, Receipt> work =
          shop.queue.scope(view.scope()).find(contractOf(view), view.key()).orElseThrow();
      lines.addAll(describe(shop, view, work, ORDER));
    }
    return lines.stream().sorted().toList();
  }

  static <P> List<String> describe(Shop shop, WorkView view, Work<P, ?> work, P payload) {
    List<String> lines = new ArrayList<>();
    String job = "job " + view.scope() + " " + view.key();
    add(
        lines,
        job + " is",
        work.state(),
        work.effect(),
        work.code(),
        work.reference(),
        work.result());
    add(lines, job + " has", work.workId(), view.revision(), view.attempt(), view.orderingKey());
    add(lines, job + " history", AnyRelease.events(shop.operator, view));
    if (!work.isPurged()) {
      add(
          lines,
          job + " sends",
          work.providerKey(),
          work.payload().equals(payload),
          new TreeMap<>(work.headers()));
      add(lines, job + " shows", AnyRelease.descriptions(shop.operator, view).values());
    }
    return lines;
  }

  static List<String> describeAllButJobs(Shop shop) {
    List<String> lines = new ArrayList<>();
    shop.operator
        .conflicts()
        .forEach(each -> add(lines, "conflict", each.kind(), each.work().key(), each.reference()));
    shop.operator
        .failingCallCounts()
        .forEach(each -> add(lines, "failing", each.contract(), each.count()));
    shop.operator
        .flow()
        .pauses()
        .forEach(each -> add(lines, "pause", each.target().scope(), each.reason()));
    shop.operator
        .flow()
        .providers()
        .forEach(each -> add(lines, "provider", each.name(), each.limit(), each.isOverridden()));
    shop.operator
        .schedules()
        .list("", 100)
        .forEach(each ->
            add(lines, "schedule", each.scope(), each.name(), each.timing(), each.isDeclared()));
    shop.operator
        .failovers()
        .list()
        .forEach(each ->
            add(
                lines,
                "failover",
                each.id(),
                each.kind(),
                each.isLossless(),
                each.acknowledgedAt()));
    return lines;
  }

  static WorkContract<Order, Receipt> contractOf(WorkView job) {
    return CONTRACTS.stream()
        .filter(each -> each.name().equals(job.contract()))
        .findFirst()
        .orElseThrow();
  }

  /** Escapes what is not ASCII, because a child's output has the encoding of its platform. */
  private static void add(List<String> lines, String subject, Object... values) {
    lines.add((subject + " " + Arrays.toString(values)).replace("ë", "\\u00eb"));
  }

  /** Returns a description without the false "no" that formats 0 and 1 gave spared jobs. */
  static List<String> corrected(List<String> description) {
    boolean hasFailedOver = description.stream().anyMatch(line -> line.startsWith("failover "));
    String spared = "-future is [READY, ";
    return description.stream()
        .map(line -> hasFailedOver ? line.replace(spared + "NO", spared + "UNKNOWN") : line)
        .toList();
  }
}

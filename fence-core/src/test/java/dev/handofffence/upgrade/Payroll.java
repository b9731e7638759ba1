package dev.handofffence.upgrade;

import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;
import static dev.handofffence.upgrade.Shop.AUDIT;

import com.fasterxml.jackson.annotation.JsonFormat;
import dev.handofffence.Amount;
import dev.handofffence.Evidence;
import dev.handofffence.LookupDelay;
import dev.handofffence.Outcome;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExit;
import dev.handofffence.WorkRequest;
import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.operator.Settlement;
import dev.handofffence.operator.SettlementLine;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.YearMonth;
import java.util.ArrayList;
import java.util.Currency;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/** Pays the staff of the {@link Shop} by file. Like it, this runs on the previous release too. */
final class Payroll {

  /** Has values that Jackson 2 and Jackson 3 write differently by default. */
  record Salary(
      String employee,
      BigDecimal net,
      Currency currency,
      YearMonth month,
      @JsonFormat(pattern = "dd.MM.yyyy") LocalDate hiredOn,
      Instant approvedAt,
      Duration overtime,
      DayOfWeek dayOff,
      Locale language,
      Optional<String> note,
      Map<LocalDate, Double> hours,
      Map<Locale, String> purposes) {}

  private static final Salary MARCH =
      new Salary(
          "Zoë",
          new BigDecimal("2500.10"),
          Currency.getInstance("EUR"),
          YearMonth.of(2026, 3),
          LocalDate.of(2020, 2, 29),
          Instant.parse("2026-03-27T09:30:00.120Z"),
          Duration.ofMinutes(90),
          DayOfWeek.FRIDAY,
          Locale.GERMANY,
          Optional.of("bonus"),
          Map.of(LocalDate.of(2026, 3, 2), 7.5, LocalDate.of(2026, 3, 1), 1e-7),
          Map.of(Locale.US, "Salary", Locale.GERMANY, "Gehalt"));

  private static final Amount NET = Amount.of(MARCH.net(), "EUR");

  static final WorkContract<Salary, Void> SALARY =
      WorkContract.of("salary", Salary.class, Void.class, RECONCILE_BEFORE_RETRY)
          .retryPolicy(Shop.RETRIES)
          .amount(salary -> Amount.of(salary.net(), salary.currency().getCurrencyCode()));

  private final Shop shop;

  Payroll(Shop shop) {
    this.shop = shop;
  }

  /** Takes the URL of an empty, encrypted store. Fills it, and prints its description. */
  public static void main(String[] arguments) {
    try (Shop shop = new Shop(arguments[0], /* isEncrypted= */ true)) {
      Payroll payroll = new Payroll(shop);
      payroll.fill();
      payroll.describe().forEach(ChildJvm::print);
    }
    ChildJvm.print("end");
  }

  static WorkRequest<Salary, Void> request(String key) {
    WorkRequest<Salary, Void> request = SALARY.request(key, MARCH);
    return key.equals("future") ? request.runAt(Instant.parse("2099-01-01T00:00:00Z")) : request;
  }

  /** A job's key says what happens to it. */
  private void fill() {
    enqueue("accepted", "paid", "declined", "returned", "short", "doubled", "future");
    run();
    report(
        applied("paid"),
        lineOf("declined", SettlementLine.rejected("closed", "ref-declined")),
        applied("returned"),
        applied("short").amount(Amount.ofMinorUnits(250_000, "EUR")),
        applied("doubled"),
        lineOf("doubled", SettlementLine.applied("ref-second")));
    report(lineOf("returned", SettlementLine.reversed("closed", "ref-returned")));

    enqueue("lost-1", "lost-2");
    run(file -> {
      throw new IOException("The file does not arrive");
    });
    enqueue("unanswered-1", "unanswered-2");
    run(file -> {
      book(file);
      throw new IOException("The response does not arrive");
    });

    enqueue("waiting");
    // Looks like a restored dump.
    DSL.using(Shop.superuser(shop.url), SQLDialect.POSTGRES)
        .execute("UPDATE durable.server SET table_oid = 0");
    run();
  }

  private void enqueue(String... keys) {
    Stream.of(keys).forEach(key -> shop.queue.enqueueAndCommit(request(key)));
  }

  /** Runs a worker whose bank accepts every file. */
  void run() {
    run(this::book);
  }

  private void run(WorkDefinition.BatchCall<Set<Work<Salary, Void>>, Salary, Void> upload) {
    shop.workerWithoutJobs()
        .register(
            WorkDefinition.of(SALARY)
                .authorize((tx, job) -> true)
                .sendBatch(100, Duration.ofSeconds(1), upload)
                .reconcile(LookupDelay.atMost(Duration.ofHours(12)), (job, token) -> lookUp(job)))
        .runOnce(100, Duration.ofMinutes(2));
  }

  private Function<Work<Salary, Void>, WorkExit<Void>> book(Set<Work<Salary, Void>> file) {
    for (Work<Salary, Void> job : file) {
      shop.db.execute("INSERT INTO books VALUES (?, ?)", job.key(), job.providerKey());
    }
    return job -> Outcome.accepted(Duration.ofDays(5));
  }

  private Evidence<Void> lookUp(Work<Salary, Void> job) {
    if (shop.db.fetch("SELECT 1 FROM books WHERE provider_key = ?", job.providerKey()).isEmpty()) {
      return Evidence.ruledOut();
    }
    return Outcome.applied(null, "ref-" + job.key());
  }

  private SettlementLine applied(String key) {
    return lineOf(key, SettlementLine.applied("ref-" + key));
  }

  private SettlementLine lineOf(String key, SettlementLine line) {
    return line.providerKey(job(key).providerKey()).amount(NET);
  }

  private void report(SettlementLine... lines) {
    shop.operator
        .settlements()
        .applyReport(Settlement.ofStatuses(SALARY.name()), Stream.of(lines), AUDIT);
  }

  Work<Salary, Void> job(String key) {
    return shop.queue.find(SALARY, key).orElseThrow();
  }

  /** Like {@link ShopHistory#describe}, for a store with salaries. */
  List<String> describe() {
    List<String> lines = new ArrayList<>(ShopHistory.describeAllButJobs(shop));
    for (WorkView view : shop.operator.list(WorkFilter.all(), 1000)) {
      Work<Salary, Void> work = job(view.key());
      lines.addAll(ShopHistory.describe(shop, view, work, MARCH));
      lines.add("amount " + view.key() + " " + shop.operator.amounts(List.of(view)).values());
    }
    return lines.stream().sorted().toList();
  }
}

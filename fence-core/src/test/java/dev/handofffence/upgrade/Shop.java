package dev.handofffence.upgrade;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.ProviderSafety.RECONCILE_BEFORE_RETRY;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.Encryption;
import dev.handofffence.Evidence;
import dev.handofffence.Limit;
import dev.handofffence.LookupDelay;
import dev.handofffence.Outcome;
import dev.handofffence.Provider;
import dev.handofffence.RetryPolicy;
import dev.handofffence.Schedule;
import dev.handofffence.TinkEncryption;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkRequest;
import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.operator.AuditInfo;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.store.WorkStore;
import dev.handofffence.worker.Worker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/**
 * An application with restricted roles that runs on this library and on the previous release, so it
 * uses only the API of both. The provider's books are the table {@code books}.
 */
final class Shop implements AutoCloseable {

  /** Has one value of each kind whose encoding could change. */
  record Order(String customer, long cents, List<String> items, Map<String, Integer> taxes) {}

  record Receipt(String id, long cents) {}

  static final Order ORDER =
      new Order("Zoë \"Z\" 山田 🙂", 1999, List.of("tea", "cup"), Map.of("vat", 19, "duty", 2));

  static final RetryPolicy RETRIES =
      RetryPolicy.maxAttempts(5).backoff(Duration.ofMinutes(20), Duration.ofMinutes(30));
  static final WorkContract<Order, Receipt> CHARGE =
      WorkContract.of("charge", Order.class, Receipt.class, PROVIDER_KEYED)
          .idempotencyWindow(Duration.ofHours(24))
          .retryPolicy(RETRIES)
          .provider(Provider.named("cards").limit(Limit.concurrency(20)));
  static final WorkContract<Order, Receipt> DEBIT =
      WorkContract.of("debit", Order.class, Receipt.class, RECONCILE_BEFORE_RETRY)
          .retryPolicy(RETRIES);
  static final WorkContract<Order, Receipt> PAYOUT =
      WorkContract.of("payout", Order.class, Receipt.class, MANUAL_RESOLUTION).retryPolicy(RETRIES);
  static final List<WorkContract<Order, Receipt>> CONTRACTS = List.of(CHARGE, DEBIT, PAYOUT);
  static final AuditInfo AUDIT = AuditInfo.reason("upgrade test");

  final String url;
  final DSLContext db;
  final WorkQueue queue;
  final WorkOperator operator;

  private final List<HikariDataSource> pools = new ArrayList<>();

  /** The URL logs in as a superuser. */
  Shop(String url, boolean isEncrypted) {
    this.url = url;
    db = DSL.using(pool(DurableDatabase.RUNTIME), SQLDialect.POSTGRES);
    WorkOperator plain = WorkOperator.of(pool(DurableDatabase.OPERATOR));
    queue = isEncrypted ? WorkQueue.builder(db).encryption(keys()).build() : WorkQueue.of(db);
    operator = isEncrypted ? plain.encryption(keys()) : plain;
  }

  static DataSource superuser(String url) {
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setUrl(url);
    return source;
  }

  static WorkStore store(String url) {
    return WorkStore.of(
        new DelegatingDataSource(superuser(url)) {
          @Override
          public Connection getConnection() throws SQLException {
            Connection connection = super.getConnection();
            DSL.using(connection).execute("SET ROLE " + DurableDatabase.OWNER);
            return connection;
          }
        });
  }

  /** Takes the arguments of {@link #install}. */
  public static void main(String[] arguments) {
    install(arguments[0], Boolean.parseBoolean(arguments[1]));
    ChildJvm.print("end");
  }

  /** Creates the store and the shop's tables. The roles must exist. */
  static void install(String url, boolean isEncrypted) {
    store(url).roles(DurableDatabase.ROLES).deploy();
    if (isEncrypted) {
      store(url).encrypt(keys(), AUDIT);
    }
    DSL.using(superuser(url), SQLDialect.POSTGRES)
        .execute(
            """
            CREATE TABLE public.books (job_key text, provider_key uuid, cents bigint);
            CREATE TABLE public.callbacks (job_key text, effect text);
            GRANT SELECT, INSERT ON public.books, public.callbacks TO PUBLIC
            """);
  }

  /** Has every option, because they all enter the fingerprint. */
  static WorkRequest<Order, Receipt> request(WorkContract<Order, Receipt> contract, String key) {
    WorkRequest<Order, Receipt> request =
        contract
            .request(key, ORDER)
            .header("trace", "t-1")
            .label("order", key)
            .description("Order of Zoë")
            .priority(1);
    if (key.contains("future")) {
      return request.runAt(Instant.parse("2099-01-01T00:00:00Z"));
    }
    return key.contains("ordered") ? request.orderingKey("account-1") : request;
  }

  /** Returns a worker whose provider pays every request. */
  Worker.Builder worker() {
    return worker(this::pay, this::record);
  }

  Worker.Builder worker(WorkDefinition.Call<Order, Receipt> call, Callback callback) {
    Worker.Builder worker =
        workerWithoutJobs()
            .schedule(Schedule.cron("0 0 29 2 *", "Europe/Berlin", CHARGE.request("leap", ORDER)));
    for (WorkContract<Order, Receipt> contract : CONTRACTS) {
      WorkDefinition<Order, Receipt> definition =
          WorkDefinition.of(contract)
              .authorize((tx, job) -> !job.key().contains("denied"))
              .send(call)
              .onCompletion(callback::run);
      worker.register(
          contract.equals(DEBIT)
              ? definition.reconcile(
                  LookupDelay.atMost(Duration.ofMinutes(5)), (job, token) -> lookUp(job))
              : definition);
    }
    return worker;
  }

  Worker.Builder workerWithoutJobs() {
    return Worker.builder(queue).dispatcher(pool(DurableDatabase.DISPATCHER));
  }

  interface Callback {
    void run(DSLContext tx, Work<Order, Receipt> job);
  }

  /** Books a payment. Only the card provider recognizes a repeated key. */
  Outcome<Receipt> pay(Work<Order, Receipt> job) {
    if (!job.key().startsWith("charge") || !isBooked(job)) {
      db.execute(
          "INSERT INTO books VALUES (?, ?, ?)",
          job.key(),
          job.providerKey(),
          job.payload().cents());
    }
    return paid(job.key());
  }

  void record(DSLContext tx, Work<Order, Receipt> job) {
    tx.execute("INSERT INTO callbacks VALUES (?, ?)", job.key(), job.effect().name());
  }

  static Outcome<Receipt> paid(String key) {
    return Outcome.applied(new Receipt("ref-" + key, ORDER.cents()), "ref-" + key);
  }

  private Evidence<Receipt> lookUp(Work<Order, Receipt> job) {
    return Evidence.of(isBooked(job) ? Optional.of(paid(job.key())) : Optional.empty());
  }

  private boolean isBooked(Work<Order, Receipt> job) {
    return db.fetch("SELECT 1 FROM books WHERE provider_key = ?", job.providerKey()).isNotEmpty();
  }

  private static Encryption keys() {
    try {
      return TinkEncryption.parse(
          Files.readString(Path.of("src/test/resources/released/test-data-keys.json")),
          Files.readString(Path.of("src/test/resources/released/test-digest-key.json")));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private DataSource pool(String role) {
    PGSimpleDataSource source = (PGSimpleDataSource) superuser(url);
    source.setUser(role);
    source.setPassword(DurableDatabase.PASSWORD);
    HikariDataSource pool = new HikariDataSource();
    pool.setDataSource(source);
    pool.setMinimumIdle(0);
    pool.setMaximumPoolSize(30);
    pools.add(pool);
    return pool;
  }

  @Override
  public void close() {
    pools.forEach(HikariDataSource::close);
  }
}

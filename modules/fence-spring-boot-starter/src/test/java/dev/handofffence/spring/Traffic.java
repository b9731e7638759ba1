package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.spring.Deployments.Instance;
import dev.handofffence.test.FakeStripe;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * The customers of {@link DeployedShop}, and Stripe's delivery of events. Requests go to the
 * running processes in turn, and are repeated until one succeeds. Every third order is a bank
 * debit, which only its event completes.
 */
final class Traffic implements AutoCloseable {

  private static final List<String> TENANTS =
      DeployedShop.STORE_OF_TENANT.keySet().stream().sorted().toList();

  private final Deployments deployments;
  private final ScheduledExecutorService threads =
      Executors.newScheduledThreadPool(2 * TENANTS.size());
  private final List<Future<?>> clients = new ArrayList<>();
  private final Map<String, Integer> accepted = new ConcurrentHashMap<>();
  private final Set<String> delivered = ConcurrentHashMap.newKeySet();
  private final Set<String> tenantsWithFailedEvents = ConcurrentHashMap.newKeySet();
  private final AtomicInteger turn = new AtomicInteger();
  private volatile int lastOrder;
  private volatile Duration delay = Duration.ZERO;
  private volatile boolean settlesDebits = true;

  Traffic(Deployments deployments) {
    this.deployments = deployments;
    for (String tenant : TENANTS) {
      repeat(() -> placeNextOrder(tenant));
      repeat(() -> deliverNextEvent(tenant));
    }
  }

  private void repeat(Runnable request) {
    clients.add(threads.scheduleWithFixedDelay(request, 0, 50, TimeUnit.MILLISECONDS));
  }

  /** Lets each tenant place its orders up to this number, in the background. */
  void orderUpTo(int order) {
    lastOrder = order;
  }

  /** Sets how long the charges of further orders wait. */
  void chargeAfter(Duration time) {
    delay = time;
  }

  void settleDebits(boolean settles) {
    settlesDebits = settles;
  }

  /** Submits all orders again, as customers do who repeat a request. */
  void repeatOrders() {
    accepted.clear();
  }

  private void placeNextOrder(String tenant) {
    int order = accepted.getOrDefault(tenant, 0) + 1;
    String method = order % 3 == 0 ? "pm_usBankAccount_success" : "pm_card_visa";
    if (order <= lastOrder
        && post(
                "/%s/orders/%d/%d/%s/%s"
                    .formatted(tenant, order, cents(tenant, order), method, delay),
                "",
                "none")
            == 200) {
      accepted.put(tenant, order);
    }
  }

  private void deliverNextEvent(String tenant) {
    paymentsOf(tenant).stream()
        .filter(payment -> !"pm_card_visa".equals(payment.params().get("payment_method")))
        .filter(payment -> settlesDebits && !delivered.contains(payment.id()))
        .findFirst()
        .ifPresent(payment -> {
          FakeStripe.Event event = deployments.stripe.update(payment.id(), "succeeded");
          int status = post("/stripe/webhook", event.body(), event.signature());
          if (status == 200) {
            delivered.add(payment.id());
          } else if (status == 500) {
            tenantsWithFailedEvents.add(tenant);
          }
        });
  }

  private int post(String path, String body, String signature) {
    List<Instance> serving = deployments.serving();
    try {
      return serving.isEmpty()
          ? 0
          : serving.get(turn.getAndIncrement() % serving.size()).post(path, body, signature);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return 0;
    }
  }

  /** Each order of each tenant has its own amount. */
  private static long cents(String tenant, int order) {
    return 10_000L * (TENANTS.indexOf(tenant) + 1) + order;
  }

  List<FakeStripe.Created> paymentsOf(String tenant) {
    return deployments.stripe.payments().stream()
        .filter(payment -> ("cus_" + tenant).equals(payment.params().get("customer")))
        .toList();
  }

  void awaitAcceptedOrders() {
    await(() -> assertThat(TENANTS).allMatch(each -> accepted.getOrDefault(each, 0) == lastOrder));
  }

  /** Waits until an event of one of the store's tenants has been answered with HTTP 500. */
  void awaitFailedEvent(String store) {
    await(() ->
        assertThat(tenantsWithFailedEvents).containsAnyElementsOf(Deployments.tenantsOf(store)));
  }

  void awaitBookings(String store) {
    JdbcTemplate db = new JdbcTemplate(deployments.owner(store));
    await(() ->
        assertThat(db.queryForObject("SELECT count(*) FROM orders WHERE bookings > 0", int.class))
            .as("booked orders in %s", store)
            .isEqualTo(lastOrder * Deployments.tenantsOf(store).size()));
  }

  /** Polls slowly, because each query opens a connection. */
  private void await(Runnable assertion) {
    Eventually.that(
        Duration.ofMillis(250),
        () -> {
          if (clients.stream().anyMatch(Future::isDone)) {
            throw new IllegalStateException("A client has failed");
          }
          assertion.run();
        });
  }

  /**
   * Verifies that Stripe has exactly one payment for each order, and that each database has booked
   * exactly the payments of its own tenants, once.
   */
  void verifyAgainstStripe() {
    assertThat(deployments.stripe.payments())
        .hasSize(lastOrder * TENANTS.size())
        .allMatch(payment -> payment.status().equals("succeeded"));
    for (String store : DeployedShop.STORES) {
      List<Booking> charged = new ArrayList<>();
      for (String tenant : Deployments.tenantsOf(store)) {
        List<Booking> own = paymentsOf(tenant).stream().map(each -> booking(tenant, each)).toList();
        assertThat(own)
            .allMatch(each -> each.cents() == cents(tenant, each.order()))
            .map(Booking::order)
            .containsExactlyInAnyOrderElementsOf(
                IntStream.rangeClosed(1, lastOrder).boxed().toList());
        charged.addAll(own);
      }
      assertThat(
              new JdbcTemplate(deployments.owner(store))
                  .query(
                      "SELECT tenant, id, cents, payment, bookings FROM orders",
                      (row, number) ->
                          new Booking(
                              row.getString(1),
                              row.getInt(2),
                              row.getLong(3),
                              row.getString(4),
                              row.getInt(5))))
          .containsExactlyInAnyOrderElementsOf(charged);
    }
  }

  private record Booking(String tenant, int order, long cents, String payment, int times) {}

  private static Booking booking(String tenant, FakeStripe.Created payment) {
    int order = Integer.parseInt(Objects.requireNonNull(payment.params().get("description")));
    return new Booking(tenant, order, payment.amount(), payment.id(), 1);
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}

package dev.handofffence.spring;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.springframework.transaction.support.TransactionSynchronizationManager.isActualTransactionActive;

import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.web.client.RestClient;

/** Runs a bean with {@code sendBatch} on the starter's own worker. */
@Tag("slow")
class BatchBeanTest {

  private static final int SELLERS = 20;
  private static final WorkContract<Integer, Void> PAYOUT =
      WorkContract.of("payout", Integer.class, Void.class, ProviderSafety.MANUAL_RESOLUTION)
          .sendTimeLimit(Duration.ofMinutes(5));

  @EnableAutoConfiguration
  static class Marketplace {

    final List<List<String>> files = new CopyOnWriteArrayList<>();
    final CountDownLatch acknowledged = new CountDownLatch(1);

    /** The callbacks ignore their {@code tx}, so they depend on Spring's transaction. */
    @Bean
    WorkDefinition<Integer, Void> payout(JdbcTemplate db) {
      return WorkDefinition.of(PAYOUT)
          .authorizeWith((tx, job) -> iban(db, job.payload()))
          .sendBatch(
              100,
              Duration.ofMillis(200),
              ibans -> {
                assertThat(isActualTransactionActive()).isFalse();
                files.add(List.copyOf(ibans.values()));
                assertThat(acknowledged.await(5, MINUTES)).isTrue();
                return job -> Outcome.applied(null, "tr_" + job.key());
              })
          .onCompletion((tx, job) ->
              db.update(
                  "update seller set paid = ? where id = ?", job.effect().name(), job.payload()));
    }

    private static Optional<String> iban(JdbcTemplate db, int seller) {
      assertThat(isActualTransactionActive()).isTrue();
      String query = "select 'iban-' || id from seller where id = ? and id > 0 for no key update";
      return db.queryForList(query, String.class, seller).stream().findAny();
    }
  }

  @Test
  void batch_takesOneSlotOfAHealthyWorker_andEachJobIsCounted() {
    try (var application = start("--fence.worker.concurrency=2")) {
      Marketplace marketplace = application.getBean(Marketplace.class);
      MeterRegistry meters = application.getBean(MeterRegistry.class);
      JdbcTemplate db = application.getBean(JdbcTemplate.class);
      db.execute("create table seller (id int primary key, paid text)");
      db.update("insert into seller select generate_series(0, ?)", SELLERS);

      application
          .getBean(WorkQueue.class)
          .enqueueAllAndCommit(
              IntStream.rangeClosed(0, SELLERS).mapToObj(i -> PAYOUT.request("p" + i, i)).toList());

      Eventually.that(() -> assertThat(marketplace.files).isNotEmpty());
      try {
        assertThat(health(application)).contains("\"state\":\"HEALTHY\"");
        assertThat(meters.get("fence.worker.utilization").gauge().value()).isEqualTo(0.5);
      } finally {
        marketplace.acknowledged.countDown();
      }
      String paid = "select id from seller where paid = ?";
      Eventually.that(() -> {
        assertThat(db.queryForList(paid, Integer.class, "YES")).hasSize(SELLERS);
        assertThat(db.queryForList(paid, Integer.class, "NO")).containsExactly(0);
        assertThat(count(meters, "fence.attempts")).isEqualTo(SELLERS + 1);
      });
      assertThat(marketplace.files).hasSize(1);
      assertThat(marketplace.files.get(0)).hasSize(SELLERS).doesNotContain("iban-0");
      assertThat(count(meters, "fence.attempts", "outcome", "succeeded")).isEqualTo(SELLERS);
      assertThat(count(meters, "fence.handoffs")).isEqualTo(SELLERS + 1);
    }
  }

  @Test
  void limitInAProperty_isRefusedAtStartup() {
    assertThatThrownBy(() -> start("--fence.providers.payout.limit.concurrency=5").close())
        .hasStackTraceContaining("contract payout uses sendBatch");
  }

  private static ConfigurableApplicationContext start(String property) {
    return SpringApplication.run(
        Marketplace.class,
        TestDatabase.deployed()
            .settings(
                property, "--server.port=0", "--management.endpoint.health.show-details=always"));
  }

  private static String health(ConfigurableApplicationContext application) {
    String port = application.getEnvironment().getProperty("local.server.port");
    return RestClient.create("http://localhost:" + port + "/actuator/health")
        .get()
        .retrieve()
        .body(String.class);
  }

  private static double count(MeterRegistry meters, String name, String... tags) {
    return meters.find(name).tags(tags).counters().stream().mapToDouble(Counter::count).sum();
  }
}

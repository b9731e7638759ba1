package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.spring.ShopApplication.ChargeCard;
import dev.handofffence.spring.ShopApplication.Orders;
import dev.handofffence.worker.Worker;
import dev.handofffence.worker.WorkerHealth;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.dao.DataIntegrityViolationException;

/**
 * Tests the starter with minimal configuration. In the test data, customer 1 has authorized
 * charges, customer 2 has not, and no other customer exists.
 */
class StarterTest {

  private static final TestDatabase DATABASE = TestDatabase.empty();
  private static ConfigurableApplicationContext application;

  @BeforeAll
  static void start() {
    application =
        SpringApplication.run(
            ShopApplication.class,
            DATABASE.settings(
                "--spring.main.web-application-type=none", "--fence.schema.mode=deploy"));
  }

  @AfterAll
  static void stop() {
    Worker worker = bean(Worker.class);
    application.close();
    assertThat(worker.health().state()).isEqualTo(WorkerHealth.State.STOPPED);
  }

  private static <T> T bean(Class<T> type) {
    return application.getBean(type);
  }

  @Test
  void order_isChargedAndUpdated() {
    bean(Orders.class).create("order-1", 1);
    Eventually.that(() -> assertThat(bean(Orders.class).payment("order-1")).isEqualTo("ch_1"));
  }

  @Test
  void unauthorizedCustomer_isNotCharged() {
    bean(Orders.class).create("order-2", 2);
    Eventually.that(
        () -> assertThat(bean(Orders.class).payment("order-2")).isEqualTo("not_authorized"));
    assertThat(bean(WorkQueue.class).find(ChargeCard.CONTRACT, "order-2").orElseThrow().state())
        .isEqualTo(WorkState.FAILED);
  }

  @Test
  void rolledBackOrder_leavesNoJob() {
    assertThatThrownBy(() -> bean(Orders.class).create("order-3", 99))
        .isInstanceOf(DataIntegrityViolationException.class);
    assertThat(bean(WorkQueue.class).find(ChargeCard.CONTRACT, "order-3")).isEmpty();
  }

  @Test
  void enqueueWithoutTransaction_isRejected() {
    assertThatThrownBy(() -> bean(Orders.class).createWithoutTransaction("order-4"))
        .isInstanceOfSatisfying(
            FenceException.class,
            e -> assertThat(e.problem()).isEqualTo(Problem.TRANSACTION_REQUIRED));
  }

  @Test
  void starter_addsNoDataSourceBean() {
    assertThat(application.getBeanNamesForType(DataSource.class)).hasSize(1);
  }

  /** Defines a bean that the starter would otherwise provide. */
  static class CustomOperator {
    @Bean
    WorkOperator customOperator(DataSource dataSource) {
      return WorkOperator.of(dataSource);
    }
  }

  @Test
  void applicationBeans_areNotReplaced() {
    try (ConfigurableApplicationContext customized =
        new SpringApplication(ShopApplication.class, CustomOperator.class)
            .run(
                DATABASE.settings(
                    "--spring.main.web-application-type=none", "--fence.worker.enabled=false"))) {
      assertThat(customized.getBeanNamesForType(WorkOperator.class))
          .containsExactly("customOperator");
    }
    assertThat(application.getBeanNamesForType(WorkOperator.class)).containsExactly("workOperator");
  }
}

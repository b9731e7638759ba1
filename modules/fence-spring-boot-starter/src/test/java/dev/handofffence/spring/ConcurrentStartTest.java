package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;

/** Starts two application instances concurrently on an empty database. */
@Tag("slow")
class ConcurrentStartTest {

  /**
   * How often the test repeats the concurrent start. For a stress test, pass {@code
   * -Dfence.test.rounds=20}.
   */
  private static final int ROUNDS = Integer.getInteger("fence.test.rounds", 1);

  /** Two applications in one JVM must not configure Logback at the same time. */
  private final Semaphore loggingSetup = new Semaphore(1);

  @Test
  void emptyDatabase_bothInstancesStart() {
    for (int round = 0; round < ROUNDS; round++) {
      TestDatabase database = TestDatabase.empty();
      CyclicBarrier barrier = new CyclicBarrier(2);
      List<CompletableFuture<ConfigurableApplicationContext>> instances =
          Stream.of(1, 2)
              .map(i ->
                  CompletableFuture.supplyAsync(
                      () -> start(database, barrier), Thread.ofPlatform()::start))
              .toList();
      for (CompletableFuture<ConfigurableApplicationContext> instance : instances) {
        try (ConfigurableApplicationContext application = instance.join()) {
          assertThat(application.isRunning()).isTrue();
        }
      }
    }
  }

  private ConfigurableApplicationContext start(TestDatabase database, CyclicBarrier barrier) {
    SpringApplication application = new SpringApplication(ShopApplication.class);
    application.addInitializers(context -> {
      loggingSetup.release();
      try {
        barrier.await(5, TimeUnit.MINUTES);
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    });
    loggingSetup.acquireUninterruptibly();
    return application.run(
        database.settings("--spring.main.web-application-type=none", "--fence.schema.mode=deploy"));
  }
}

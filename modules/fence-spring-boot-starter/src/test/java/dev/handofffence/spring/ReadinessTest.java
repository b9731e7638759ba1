package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Work;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.worker.Worker;
import dev.handofffence.worker.WorkerHealth;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;

/** Tests that nothing irreversible begins before the application is ready. */
class ReadinessTest {

  private final TestDatabase database = TestDatabase.empty();

  @EnableAutoConfiguration
  static class Application {}

  @Tag("slow")
  @Test
  void failedStartup_runsNoJobAndPurgesNothing() {
    List<Integer> slots = new ArrayList<>();
    List<Thread> earlier = retentionThreads();

    assertThatThrownBy(() ->
            start(context -> {
              enqueue(context);
              slots.add(context.getBean(Worker.class).health().concurrency());
              assertThat(retentionThreads()).isSubsetOf(earlier);
              throw new IllegalStateException("the configuration is wrong");
            }))
        .hasMessage("the configuration is wrong");

    assertThat(slots).as("the worker was never started").containsExactly(0);
  }

  @Test
  void readyApplication_runsJobsAlsoAfterARestart() {
    try (var context = start(ReadinessTest::enqueue)) {
      Eventually.that(() ->
          assertThat(context.getBean(WorkQueue.class).find(Ping.CONTRACT, "1").map(Work::state))
              .contains(WorkState.SUCCEEDED));
      Worker worker = context.getBean(Worker.class);

      context.stop();
      assertThat(worker.health().state()).isEqualTo(WorkerHealth.State.STOPPED);
      context.start();

      Eventually.that(() -> assertThat(worker.health().isHealthy()).isTrue());
    }
  }

  private static void enqueue(ConfigurableApplicationContext context) {
    context.getBean(WorkQueue.class).enqueueAndCommit(Ping.CONTRACT.request("1", "a note"));
  }

  private static List<Thread> retentionThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().equals("handoff-fence-retention"))
        .toList();
  }

  /**
   * Runs the action as the last step that can fail the startup, after the application's runners.
   */
  private ConfigurableApplicationContext start(Consumer<ConfigurableApplicationContext> lastStep) {
    SpringApplication application = new SpringApplication(Application.class, Ping.class);
    application.addListeners(
        new ApplicationListener<ApplicationReadyEvent>() {
          @Override
          public void onApplicationEvent(ApplicationReadyEvent event) {
            lastStep.accept(event.getApplicationContext());
          }
        });
    return application.run(
        database.settings(
            "--spring.main.web-application-type=none",
            "--spring.flyway.enabled=false",
            "--fence.schema.mode=deploy",
            "--fence.retention.work-ttl=30d"));
  }
}

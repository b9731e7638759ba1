package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.worker.Worker;
import dev.handofffence.worker.WorkerHealth;
import dev.handofffence.worker.WorkerHealth.State;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** Tests the liveness probe of docs/integrations/spring.md, and the health of several workers. */
class LivenessTest {

  private static final AtomicReference<State> STATE = new AtomicReference<>(State.HEALTHY);

  @EnableAutoConfiguration
  static class Application {}

  static class WorkerInAnyState {
    @Bean(destroyMethod = "")
    Worker worker() {
      return workerIn(STATE::get);
    }
  }

  static class TwoWorkers {

    @Bean(destroyMethod = "")
    Worker mail() {
      return workerIn(() -> State.HEALTHY);
    }

    @Bean(destroyMethod = "")
    Worker payments() {
      return workerIn(STATE::get);
    }
  }

  @Tag("slow")
  @Test
  void withSeveralWorkers_healthAndGaugesReportTheWorst() throws Exception {
    STATE.set(State.HEALTHY);
    try (var context = start(TwoWorkers.class, true)) {
      Gauge healthy = context.getBean(MeterRegistry.class).get("fence.worker.healthy").gauge();
      for (State state : State.values()) {
        STATE.set(state);
        boolean isUp = state == State.HEALTHY || state == State.DRAINING;

        assertThat(get(context, "health/fence").statusCode()).isEqualTo(isUp ? 200 : 503);
        assertThat(get(context, "fence").body()).contains(isUp ? "HEALTHY" : state.name());
        assertThat(healthy.value()).isEqualTo(isUp ? 1 : 0);
        assertThat(probe(context)).isEqualTo(state == State.STALLED ? 503 : 200);
      }
    }
  }

  @Test
  void probe_failsOnlyForAStalledWorker() throws Exception {
    try (var context = start(WorkerInAnyState.class, true)) {
      for (State state : State.values()) {
        STATE.set(state);
        assertThat(probe(context)).as(state.name()).isEqualTo(state == State.STALLED ? 503 : 200);
      }
    }
  }

  @Tag("slow")
  @Test
  void probe_passesInAProcessWithoutAWorker() throws Exception {
    try (var context = start(Application.class, true)) {
      assertThat(probe(context)).isEqualTo(200);
    }
  }

  @Tag("slow")
  @Test
  void probe_passesIfTheLibraryIsDisabled() throws Exception {
    try (var context = start(Application.class, false)) {
      assertThat(probe(context)).isEqualTo(200);
    }
  }

  private static ConfigurableApplicationContext start(Class<?> beans, boolean enabled) {
    return new SpringApplication(Application.class, beans)
        .run(
            TestDatabase.deployed()
                .settings(
                    "--server.port=0",
                    "--fence.enabled=" + enabled,
                    "--spring.flyway.enabled=false",
                    "--fence.schema.mode=deploy",
                    "--management.endpoints.web.exposure.include=health,fence",
                    "--management.endpoint.health.show-components=always",
                    "--management.endpoint.health.probes.enabled=true",
                    "--management.endpoint.health.group.liveness.include=livenessState,fenceLiveness"));
  }

  private static int probe(ConfigurableApplicationContext context) throws Exception {
    return get(context, "health/liveness").statusCode();
  }

  private static HttpResponse<String> get(ConfigurableApplicationContext context, String endpoint)
      throws Exception {
    String port = context.getEnvironment().getProperty("local.server.port");
    URI address = URI.create("http://localhost:" + port + "/actuator/" + endpoint);
    return HttpClient.newHttpClient()
        .send(HttpRequest.newBuilder(address).build(), BodyHandlers.ofString());
  }

  private static Worker workerIn(Supplier<State> state) {
    WorkerHealth health =
        proxy(
            WorkerHealth.class,
            method ->
                switch (method) {
                  case "state" -> state.get();
                  case "isHealthy" -> false;
                  case "problem", "detail" -> Optional.empty();
                  default -> 0;
                });
    return proxy(Worker.class, method -> method.equals("health") ? health : 0);
  }

  @SuppressWarnings("ReferenceEquality")
  private static <T> T proxy(Class<T> type, Function<String, Object> answers) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) ->
                method.getName().equals("equals")
                    ? proxy == arguments[0]
                    : answers.apply(method.getName())));
  }
}

package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.spring.SmallContext.OneDatabase;
import dev.handofffence.worker.Worker;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.context.annotation.Bean;
import org.springframework.core.annotation.Order;

/** Keeps the {@code fence.worker.*} properties in step with {@link Worker.Builder}. */
class WorkerPropertiesTest {

  /** The options that take objects, and the bean or property that the page names for each. */
  private static final Map<String, String> CONFIGURED_OTHERWISE =
      Map.of(
          "register", "WorkDefinition",
          "schedule", "Schedule",
          "mergeProvider", "fence.providers",
          "dispatcher", "fence.dispatcher",
          "threadPool", "fence.worker.virtual-threads");

  /** The suffixes of the properties of an option with several parameters. */
  private static final Map<String, List<String>> PARAMETERS =
      Map.of("pollInterval", List.of(".min", ".max"));

  static Stream<Method> options() {
    return Stream.of(Worker.Builder.class.getMethods())
        .filter(method -> method.getReturnType() == Worker.Builder.class)
        .sorted(Comparator.comparing(Method::toString));
  }

  @ParameterizedTest
  @MethodSource("options")
  void everyOption_hasADocumentedProperty(Method option) throws IOException {
    String page = Files.readString(Path.of("../../docs/reference/configuration.md"));
    if (CONFIGURED_OTHERWISE.containsKey(option.getName())) {
      assertThat(page).contains(CONFIGURED_OTHERWISE.get(option.getName()));
      return;
    }
    String property =
        "fence.worker." + option.getName().replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT);
    List<String> suffixes = PARAMETERS.getOrDefault(option.getName(), List.of(""));
    Map<String, Object> properties = new HashMap<>();
    List<Object> values = new ArrayList<>();
    for (int i = 0; i < option.getParameterCount(); i++) {
      values.add(sample(option.getParameterTypes()[i], 7 + i));
      properties.put(property + suffixes.get(i), values.get(i).toString());
    }

    assertThat(optionsSetBy(properties)).as(property).containsEntry(option.getName(), values);
    assertThat(page).as("docs/reference/configuration.md").contains("`" + property);
  }

  private static Object sample(Class<?> type, int number) {
    Map<Class<?>, Object> samples =
        Map.of(
            int.class,
            number,
            boolean.class,
            false,
            String.class,
            "worker-" + number,
            Duration.class,
            Duration.ofSeconds(number));
    return Objects.requireNonNull(samples.get(type), "No sample value of " + type);
  }

  @Test
  void noProperties_keepTheBuildersDefaults() {
    assertThat(optionsSetBy(Map.of())).containsOnlyKeys("drainTimeout", "stopTimeout");
  }

  @ParameterizedTest
  @CsvSource({"name, a, 18, 9", "drain-timeout, 25s, 25, 2", "stop-timeout, 20s, 7, 20"})
  void shutdownTimeouts_shareSpringsTimeout(String property, String value, int drain, int stop) {
    assertThat(optionsSetBy(Map.of("fence.worker." + property, value)))
        .containsEntry("drainTimeout", List.of(Duration.ofSeconds(drain)))
        .containsEntry("stopTimeout", List.of(Duration.ofSeconds(stop)));
  }

  @Test
  void drainTimeoutBeyondSpringsTimeout_isRejected() {
    assertThatThrownBy(() -> optionsSetBy(Map.of("fence.worker.drain-timeout", "31s")))
        .isInstanceOf(SetupException.class)
        .hasMessageContaining("closes the connection pool after PT30S");
  }

  @Test
  void virtualThreads_runTheExecutors() {
    Map<String, Object> properties = Map.of("fence.worker.virtual-threads", "true");
    var threads =
        (Executor) optionsSetBy(properties).getOrDefault("threadPool", List.of()).getFirst();
    assertThat(CompletableFuture.supplyAsync(Thread::currentThread, threads).join().isVirtual())
        .isTrue();
  }

  /** Returns the arguments of each builder method that the starter calls for these properties. */
  private static Map<String, List<Object>> optionsSetBy(Map<String, Object> properties) {
    Map<String, List<Object>> calls = new HashMap<>();
    Object builder =
        Proxy.newProxyInstance(
            Worker.class.getClassLoader(),
            new Class<?>[] {Worker.Builder.class},
            (proxy, method, arguments) -> {
              calls.put(method.getName(), List.of(arguments));
              return proxy;
            });
    new Binder(new MapConfigurationPropertySource(properties))
        .bindOrCreate("fence", FenceProperties.class)
        .worker()
        .applyTo((Worker.Builder) builder, Duration.ofSeconds(30));
    return calls;
  }

  static class Customizers {

    @Bean
    @Order(2)
    WorkerCustomizer second() {
      return worker -> worker.concurrency(6);
    }

    @Bean
    @Order(1)
    WorkerCustomizer first() {
      return worker -> worker.concurrency(5);
    }
  }

  @Test
  void customizers_runInOrderAfterTheProperties() {
    Map<String, Object> properties =
        Map.of("fence.schema.mode", "deploy", "fence.worker.concurrency", 2);
    try (var context =
        SmallContext.start(
            TestDatabase.deployed(),
            properties,
            OneDatabase.class,
            Ping.class,
            Customizers.class)) {
      assertThat(context.getBean(Worker.class).health().concurrency()).isEqualTo(6);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "fence.workers.concurrency",
        "fence.worker.use-notification",
        "fence.worker.poll-interval.maximum",
        "fence.providers.stripe.limit.concurency"
      })
  void unknownProperty_failsStartup(String key) {
    assertThatThrownBy(
            () -> SmallContext.start(TestDatabase.deployed(), Map.of(key, "1"), OneDatabase.class))
        .rootCause()
        .isInstanceOf(UnboundConfigurationPropertiesException.class)
        .hasMessageContaining(key);
  }
}

package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.context.LifecycleProperties;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.ResolvableType;
import org.springframework.core.io.DefaultResourceLoader;

/** Tests what a failed startup reports about a wrong property. */
@ExtendWith(OutputCaptureExtension.class)
class PropertyMistakesTest {

  private static final String SECRET = "sk_live_51Hidden";

  @ParameterizedTest
  @ValueSource(
      strings = {
        "fence.stripe.secret-key",
        "fence.stripe.api-key.live",
        "fence.owner.pasword",
        "fence.stripe",
        "fence.owner",
        "fence.providers",
        "fence.providers.stripe",
        "fence.providers.stripe.api-key"
      })
  void misnamedProperty_isReportedWithoutItsValue(String key, CapturedOutput output) {
    assertOnlyTheNameIsReported(key, "--" + key + "=" + SECRET, output);
  }

  @Test
  void misnamedSecretFile_isReportedWithoutItsContent(@TempDir Path secrets, CapturedOutput output)
      throws IOException {
    String key = "fence.stripe.secret-key";
    Files.writeString(secrets.resolve(key), SECRET);

    assertOnlyTheNameIsReported(key, "--spring.config.import=configtree:" + secrets + "/", output);
  }

  private static void assertOnlyTheNameIsReported(
      String key, String argument, CapturedOutput output) {
    SpringApplicationBuilder application =
        new SpringApplicationBuilder(StripeAutoConfiguration.class)
            .web(WebApplicationType.NONE)
            .resourceLoader(new DefaultResourceLoader(StarterPosition.LAST.classLoader()));

    Throwable failure = catchThrowable(() -> application.run(argument).close());

    StringWriter trace = new StringWriter();
    failure.printStackTrace(new PrintWriter(trace));
    assertThat(trace.toString()).contains(key).doesNotContain(SECRET);
    assertThat(output.getAll()).contains("FAILED TO START", key).doesNotContain(SECRET);
  }

  static Stream<String> durations() {
    return durationsIn("fence", ResolvableType.forClass(FenceProperties.class));
  }

  private static Stream<String> durationsIn(String key, ResolvableType type) {
    if (type.toClass() == Map.class) {
      return durationsIn(key + ".name", type.getGeneric(1));
    } else if (type.toClass().isRecord()) {
      return Stream.of(type.toClass().getRecordComponents())
          .flatMap(part ->
              durationsIn(key + "." + dashed(part), ResolvableType.forType(part.getGenericType())));
    }
    return type.toClass() == Duration.class ? Stream.of(key) : Stream.empty();
  }

  private static String dashed(RecordComponent part) {
    return part.getName().replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT);
  }

  @ParameterizedTest
  @MethodSource("durations")
  void durationWithoutAUnit_isRefused(String key) {
    assertThatThrownBy(() -> bind(Map.of(key, 20)))
        .rootCause()
        .hasMessageContainingAll(key, "no unit", "20s");
  }

  @ParameterizedTest
  @ValueSource(strings = {"20", "+20", "020", "${undefined:20}"})
  void numberInAnyForm_isRefusedWithoutStripe(String value) {
    assertThatThrownBy(() ->
            SmallContext.start(
                context -> context.registerBean(DataSource.class, () -> new PGSimpleDataSource()),
                Map.of("fence.worker.drain-timeout", value)))
        .rootCause()
        .hasMessageContaining("no unit");
  }

  @ParameterizedTest
  @CsvSource({"20s, PT20S", "20ms, PT0.02S", "PT1M, PT1M", "${undefined:20}s, PT20S", "0, PT0S"})
  void unambiguousDuration_isAccepted(String value, Duration expected) {
    Map<String, Object> settings =
        Map.of(
            "fence.worker.drain-timeout",
            value,
            "spring.lifecycle.timeout-per-shutdown-phase",
            30_000);

    assertThat(bind(settings).worker().drainTimeout()).isEqualTo(expected);
  }

  private static FenceProperties bind(Map<String, Object> settings) {
    try (var context =
        SmallContext.start(
            _ -> {}, settings, StripeAutoConfiguration.class, LifecycleProperties.class)) {
      return context.getBean(FenceProperties.class);
    }
  }
}

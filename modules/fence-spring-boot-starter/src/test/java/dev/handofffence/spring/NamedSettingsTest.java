package dev.handofffence.spring;

import static java.time.Duration.ofDays;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Limit;
import dev.handofffence.Outcome;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.operator.ProviderView;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.spring.FenceProperties.ContractRetention;
import dev.handofffence.spring.ProviderSettings.LimitSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** Sets the properties under a provider's or contract's name by environment variables. */
class NamedSettingsTest {

  static class Charge {
    @Bean
    WorkDefinition<String, String> chargeCard() {
      return WorkDefinition.of(
              WorkContract.of("charge-card", String.class, String.class, ProviderSafety.IDEMPOTENT))
          .alwaysAuthorized()
          .send(job -> Outcome.applied("paid"));
    }
  }

  @ParameterizedTest
  @CsvSource({"CHARGE_CARD", "CHARGECARD"})
  void variable_limitsTheProvider(String name) {
    try (var context =
        start(
            Map.of(
                "FENCE_PROVIDERS_" + name + "_LIMIT_CONCURRENCY", "2",
                "FENCE_RETENTION_CONTRACTS_" + name + "_KEY_TTL", "3650d"))) {
      WorkOperator operator = context.getBean(WorkOperator.class);
      Eventually.that(() ->
          assertThat(operator.flow().providers())
              .extracting(ProviderView::limit)
              .containsExactly(Limit.concurrency(2)));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "FENCE_PROVIDERS_CHARGE_CRAD_LIMIT_CONCURRENCY, 2, charge-card",
    "FENCE_PROVIDERS_CHARGE_CARD_LIMIT_CONCURENCY, 2, CONCURENCY",
    "FENCE_PROVIDERS_CHARGE_CARD_API_KEY, sk_live_1, API_KEY",
    "FENCE_PROVIDERS_LIMIT_CONCURRENCY, 2, unknown",
    "FENCE_PROVIDERS_CHARGE_CARD_LIMIT_PERIOD, 20, no unit",
    "FENCE_RETENTION_CONTRACTS_CHARGE_CRAD_KEY_TTL, 3650d, [charge-card]",
    "FENCE_RETENTION_CONTRACTS_CHARGE_KEY_TTL, 3650d, [charge-card]",
    "FENCE_RETENTION_CONTRACTS_CHARGE_CARD_KEYS_TTL, 3650d, KEYS_TTL",
    "FENCE_RETENTION_CONTRACTS_CHARGE_CARD_KEY_TTL, 1h, key" // shorter than the jobs are kept
  })
  void variableThatCannotBeApplied_failsStartup(String variable, String value, String message) {
    assertThatThrownBy(() -> start(Map.of(variable, value)).close())
        .rootCause()
        .hasMessageContaining(message)
        .hasMessageNotContaining("sk_live_1");
  }

  @ParameterizedTest
  @CsvSource({
    "charge-card, FENCE_RETENTION_CONTRACTS_CHARGE_CARD_KEY_TTL",
    "charge-card, FENCE_RETENTION_CONTRACTS_CHARGECARD_KEYTTL",
    "charge-card, FENCE_RETENTION_CONTRACTS_CHARGE_CARD_KEYTTL",
    "charge-card, fence.retention.contracts.charge-card.key-ttl",
    "billing.charge:2, FENCE_RETENTION_CONTRACTS_BILLING_CHARGE_2_KEY_TTL",
    "ChargeCard_v2, FENCE_RETENTION_CONTRACTS_CHARGECARD_V2_KEY_TTL",
    "rotate-key, FENCE_RETENTION_CONTRACTS_ROTATE_KEY_KEY_TTL"
  })
  void everyName_canBeSpelled(String name, String variable) {
    var environment = withVariables(new StandardEnvironment(), Map.of(variable, "3650d"));

    assertThat(NamedSettings.RETENTION.bind(environment, List.of(name, "charge")))
        .isEqualTo(Map.of(name, new ContractRetention(null, ofDays(3650))));
  }

  @ParameterizedTest
  @CsvSource({
    "fence.providers.pay-pal, pay-pal",
    "fence.providers[pay-pal], pay-pal",
    "fence.providers.PayPal, PayPal",
    "fence.providers[pay.pal], pay.pal"
  })
  void variables_overrideFiles_andYieldToArguments(String group, String name) {
    var environment =
        withVariables(
            new StandardEnvironment(),
            Map.of(
                "FENCE_PROVIDERS_PAY_PAL_LIMIT_CONCURRENCY", "1",
                "FENCE_PROVIDERS_PAY_PAL_LIMIT_RATE", "${undefined:2}",
                "FENCE_PROVIDERS_PAY_PAL_LIMIT_PER_SCOPE_CONCURRENCY", "3",
                "FENCE_PROVIDERS_PAY_PAL_LIMITPERSCOPE_RATE", "4",
                "FENCE_PROVIDERS_PAYPAL_LIMIT_PER_SCOPE_PERIOD", "5d"));
    var sources = environment.getPropertySources();
    sources.addFirst(new MapPropertySource("arguments", Map.of(group + ".limit.concurrency", 7)));
    sources.addLast(
        new MapPropertySource(
            "file", Map.of(group + ".limit.rate", 8, group + ".limit.period", "9s")));

    assertThat(NamedSettings.PROVIDERS.bind(environment, List.of()))
        .isEqualTo(
            Map.of(
                name,
                new ProviderSettings(
                    new LimitSettings(7, 2, Duration.ofSeconds(9)),
                    new LimitSettings(3, 4, ofDays(5)))));
  }

  @Test
  void ambiguousVariables_areRefused() {
    var environment =
        withVariables(
            new StandardEnvironment(),
            Map.of(
                "FENCE_PROVIDERS_PAY_PAL_LIMIT_RATE", "1",
                "FENCE_PROVIDERS_PAYPAL_LIMIT_RATE", "2"));

    assertThatThrownBy(
            () -> NamedSettings.PROVIDERS.bind(environment, List.of("pay-pal", "pay.pal")))
        .hasMessageContaining("[pay-pal, pay.pal]");
    assertThatThrownBy(() -> NamedSettings.PROVIDERS.bind(environment, List.of("pay-pal")))
        .hasMessageContaining("different values");
  }

  @Test
  void systemPropertyThatLacksItsBrackets_isRefused() {
    var environment = new StandardEnvironment();
    String key = "fence.retention.contracts.billing.charge.key-ttl";
    environment
        .getPropertySources()
        .addFirst(
            new MapPropertySource(
                StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME, Map.of(key, "9d")));

    assertThatThrownBy(() -> NamedSettings.RETENTION.bind(environment, List.of("billing.charge")))
        .hasMessageContainingAll(key, "unknown");
  }

  private static ConfigurableEnvironment withVariables(
      ConfigurableEnvironment environment, Map<String, Object> variables) {
    String name = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
    environment
        .getPropertySources()
        .replace(name, new SystemEnvironmentPropertySource(name, variables));
    return environment;
  }

  private static ConfigurableApplicationContext start(Map<String, Object> variables) {
    TestDatabase database = TestDatabase.deployed();
    return SmallContext.start(
        context -> {
          context.registerBean(TestDatabase.class, () -> database);
          withVariables(context.getEnvironment(), variables);
        },
        Map.of("fence.retention.work-ttl", "30d"),
        SmallContext.OneDatabase.class,
        Charge.class);
  }
}

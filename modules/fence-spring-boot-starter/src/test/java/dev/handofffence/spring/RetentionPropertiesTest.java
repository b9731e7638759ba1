package dev.handofffence.spring;

import static java.time.Duration.ofDays;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.store.RetentionPolicy;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

class RetentionPropertiesTest {

  @Test
  void contract_inheritsTheDurationsThatItDoesNotSet() {
    Map<String, String> properties =
        Map.of(
            "fence.retention.work-ttl", "30d",
            "fence.retention.contracts.send-mail.work-ttl", "1d",
            "fence.retention.contracts[billing.charge].key-ttl", "800d");

    var environment = new StandardEnvironment();
    environment
        .getPropertySources()
        .addFirst(new MapPropertySource("test", Map.copyOf(properties)));

    RetentionPolicy policy =
        Binder.get(environment)
            .bind("fence.retention", FenceProperties.Retention.class)
            .get()
            .policy(NamedSettings.RETENTION.bind(environment, List.of()));

    assertThat(policy)
        .isEqualTo(
            RetentionPolicy.of(ofDays(30))
                .forContract("send-mail", RetentionPolicy.of(ofDays(1)))
                .forContract("billing.charge", RetentionPolicy.of(ofDays(30), ofDays(800))));
  }
}

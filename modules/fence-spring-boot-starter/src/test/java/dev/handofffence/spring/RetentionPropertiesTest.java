package dev.handofffence.spring;

import static java.time.Duration.ofDays;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.store.RetentionPolicy;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

class RetentionPropertiesTest {

  @Test
  void contract_inheritsTheDurationsThatItDoesNotSet() {
    Map<String, String> properties =
        Map.of(
            "fence.retention.work-ttl", "30d",
            "fence.retention.contracts.send-mail.work-ttl", "1d",
            "fence.retention.contracts[billing.charge].key-ttl", "800d");

    RetentionPolicy policy =
        new Binder(new MapConfigurationPropertySource(properties))
            .bind("fence.retention", FenceProperties.Retention.class)
            .get()
            .policy();

    assertThat(policy)
        .isEqualTo(
            RetentionPolicy.of(ofDays(30))
                .forContract("send-mail", RetentionPolicy.of(ofDays(1)))
                .forContract("billing.charge", RetentionPolicy.of(ofDays(30), ofDays(800))));
  }
}

package dev.handofffence.spring;

import dev.handofffence.stripe.StripeAccount;
import java.util.Objects;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;

/** Provides the Stripe account, even without a queue, because definition beans depend on it. */
@AutoConfiguration
@ConditionalOnClass(StripeAccount.class)
@ConditionalOnProperty("fence.stripe.api-key")
@EnableConfigurationProperties(FenceProperties.class)
class StripeAutoConfiguration {

  @Bean
  @ConditionalOnMissingBean
  StripeAccount stripeAccount(FenceProperties properties) {
    StripeSettings settings = properties.stripe();
    StripeAccount account = StripeAccount.of(Objects.requireNonNull(settings.apiKey()));
    if (settings.url() != null) {
      account = account.url(settings.url());
    }
    return settings.timeout() == null ? account : account.timeout(settings.timeout());
  }
}

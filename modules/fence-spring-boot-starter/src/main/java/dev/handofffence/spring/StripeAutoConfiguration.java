package dev.handofffence.spring;

import dev.handofffence.stripe.StripeAccount;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;

/** Provides the Stripe account, even without a queue, because definition beans depend on it. */
@AutoConfiguration
@ConditionalOnClass(StripeAccount.class)
@EnableConfigurationProperties(FenceProperties.class)
@Import(DurationUnits.class)
class StripeAutoConfiguration {

  @Bean
  @ConditionalOnMissingBean
  @Nullable StripeAccount stripeAccount(FenceProperties properties, Environment environment) {
    // Unlike binding, getProperty() fails for a placeholder that is not resolved.
    if (environment.getProperty("fence.stripe.api-key") == null) {
      return null;
    }
    StripeSettings settings = properties.stripe();
    if (settings.account() == null) {
      throw new SetupException(
          "fence.stripe.api-key is set, but fence.stripe.account is not.",
          "Set fence.stripe.account to the ID of your Stripe account, which starts with acct_.");
    }
    StripeAccount account =
        StripeAccount.of(settings.account(), Objects.requireNonNull(settings.apiKey()));
    if (settings.url() != null) {
      account = account.url(settings.url());
    }
    return settings.timeout() == null ? account : account.timeout(settings.timeout());
  }

  /** Publishes the customer actions of every account bean, including the application's own. */
  @Bean
  static BeanPostProcessor fenceStripeCustomerActions(ApplicationEventPublisher events) {
    return new BeanPostProcessor() {
      @Override
      public Object postProcessAfterInitialization(Object bean, String name) {
        return bean instanceof StripeAccount account
            ? account.onCustomerAction(events::publishEvent)
            : bean;
      }
    };
  }
}

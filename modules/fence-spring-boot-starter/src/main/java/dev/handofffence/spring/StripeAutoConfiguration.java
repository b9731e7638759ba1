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

/**
 * Provides the {@link StripeAccount} bean if an API key is configured. It does so even if {@code
 * fence.enabled} is false, because the application's {@code WorkDefinition} beans inject it, and
 * the context would not start without it.
 */
@AutoConfiguration
@ConditionalOnClass(StripeAccount.class)
@EnableConfigurationProperties(FenceProperties.class)
@Import(DurationUnits.class)
class StripeAutoConfiguration {

  @Bean
  @ConditionalOnMissingBean
  @Nullable StripeAccount stripeAccount(FenceProperties properties, Environment environment) {
    // Ask the environment, because getProperty() fails for an unresolved placeholder.
    // FenceProperties would hold the placeholder's text as if it were the API key.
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

  /**
   * Publishes an application event when a payment needs the customer to act, for example to
   * authenticate. This applies to every {@link StripeAccount} bean, including the application's
   * own.
   */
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

package shop;

import com.stripe.StripeClient;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.mail.MailSender;

/** Configures the provider clients. */
@Configuration(proxyBeanMethods = false)
class Clients {

  @Bean
  StripeClient stripeClient(
      @Value("${stripe.api-key}") String apiKey,
      @Value("${stripe.url:https://api.stripe.com}") String url) {
    // The SDK uses HttpURLConnection, which by default repeats a POST that got no response.
    System.setProperty("sun.net.http.retryPost", "false");
    return StripeClient.builder()
        .setApiKey(apiKey)
        .setApiBase(url)
        .setMaxNetworkRetries(0)
        .setConnectTimeout(5_000)
        .setReadTimeout(20_000)
        .build();
  }

  @Bean
  @ConditionalOnExpression("'${spring.mail.host:}'.isEmpty()")
  MailSender loggingMailSender() {
    return messages ->
        LoggerFactory.getLogger(Clients.class).info("Set spring.mail.host to deliver receipts");
  }
}

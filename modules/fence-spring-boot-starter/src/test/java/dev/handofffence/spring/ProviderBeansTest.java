package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.stripe.param.RefundCreateParams;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.mail.MailServer;
import dev.handofffence.stripe.CustomerAction;
import dev.handofffence.stripe.StripeAccount;
import dev.handofffence.test.FakeMailServer;
import dev.handofffence.test.FakeStripe;
import jakarta.mail.Message.RecipientType;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;

/** Verifies that properties alone connect an application to Stripe and to a mail server. */
class ProviderBeansTest {

  private static final WorkContract<String, Void> RECEIPT =
      MailServer.contract("receipt", String.class, ProviderSafety.MANUAL_RESOLUTION);

  @EnableAutoConfiguration
  static class Jobs {
    final List<String> awaited = new CopyOnWriteArrayList<>();

    @EventListener
    void askCustomer(CustomerAction action) {
      awaited.add(action.paymentIntent());
    }

    @Bean
    WorkDefinition<String, String> charge(StripeAccount stripe, WorkQueue queue) {
      return StripeApplication.charge(stripe)
          .onCompletion((tx, work) -> queue.enqueue(RECEIPT.request("1", "ada@example.com")));
    }

    @Bean
    WorkDefinition<String, Void> receipt(MailServer mail) {
      return WorkDefinition.of(RECEIPT)
          .alwaysAuthorized()
          .sendWith(
              mail.message((message, work) -> {
                message.setFrom("shop@example.com");
                message.setRecipients(RecipientType.TO, work.payload());
                message.setText("Thank you");
              }));
    }
  }

  @Test
  void webhook_finishesAPaymentWhoseCallbackSendsAReceipt() throws Exception {
    try (FakeStripe stripe = FakeStripe.start();
        FakeMailServer mail = FakeMailServer.start();
        var context =
            StripeApplication.of(stripe, Jobs.class)
                .run(
                    TestDatabase.deployed()
                        .settings(
                            "--fence.schema.mode=deploy",
                            "--fence.stripe.webhook-path=/events",
                            "--spring.mail.host=localhost",
                            "--spring.mail.port=" + mail.port()))) {
      context
          .getBean(WorkQueue.class)
          .enqueueAndCommit(
              StripeApplication.CHARGE.request("1", "pm_card_authenticationRequired"));
      Eventually.that(() -> assertThat(stripe.payments()).hasSize(1));
      FakeStripe.Event failure = stripe.update("pi_1", "requires_payment_method");
      FakeStripe.Event event = stripe.update("pi_1", "succeeded");

      assertThat(post(context, failure.body(), failure.signature())).isEqualTo(200);
      assertThat(context.getBean(Jobs.class).awaited).containsExactly("pi_1");
      assertThat(post(context, event.body(), "t=1,v1=0")).isEqualTo(400);
      assertThat(post(context, event.body(), event.signature())).isEqualTo(200);

      Eventually.that(() -> assertThat(mail.messages()).hasSize(1));
    }
  }

  @Test
  void disabledQueue_keepsTheProviderBeans() {
    try (var context =
        SmallContext.start(
            TestDatabase.deployed(),
            Map.of(
                "fence.enabled",
                "false",
                "fence.stripe.account",
                "acct_1",
                "fence.stripe.api-key",
                "sk_test_1"),
            StripeAutoConfiguration.class,
            MailAutoConfiguration.class)) {
      assertThat(context.getBeansOfType(StripeAccount.class)).hasSize(1);
      assertThat(context.getBean(FenceProperties.class).toString()).doesNotContain("sk_test_1");
      assertThat(context.getBean(MailServer.class)).isNotNull();
    }
  }

  @EnableAutoConfiguration
  static class Refunds {
    @Bean
    WorkDefinition<String, String> refund(StripeAccount stripe) {
      return WorkDefinition.of(StripeAccount.contract("refund", String.class))
          .alwaysAuthorized()
          .sendWith(stripe.refund(id -> RefundCreateParams.builder().setPaymentIntent(id)));
    }
  }

  @Test
  @Tag("slow")
  void unsetWebhookSecret_failsStartupOnlyIfTheEndpointIsServed() {
    TestDatabase database = TestDatabase.deployed();
    Consumer<Boolean> start =
        enabled ->
            SpringApplication.run(
                    Refunds.class,
                    database.settings(
                        "--fence.enabled=" + enabled,
                        "--fence.schema.mode=deploy",
                        "--spring.flyway.enabled=false",
                        "--server.port=0",
                        "--fence.stripe.account=" + FakeStripe.ACCOUNT,
                        "--fence.stripe.api-key=sk_test_1",
                        "--fence.stripe.webhook-secret=${UNSET_SECRET}"))
                .close();

    assertThatCode(() -> start.accept(false)).doesNotThrowAnyException();
    // Binding keeps an unresolved placeholder as text, with which anyone could sign events.
    assertThatThrownBy(() -> start.accept(true))
        .rootCause()
        .hasMessageContaining("Could not resolve placeholder 'UNSET_SECRET'");
  }

  @ParameterizedTest
  @CsvSource({
    "--fence.stripe.account=acct_1, secret must be the signing secret",
    "--fence.stripe.timeout=5m, fence.stripe.account"
  })
  @Tag("slow")
  void guessableSecretOrMissingAccount_failsStartup(String setting, String message) {
    String[] settings =
        TestDatabase.deployed()
            .settings(
                setting,
                "--fence.schema.mode=deploy",
                "--spring.flyway.enabled=false",
                "--server.port=0",
                "--fence.stripe.api-key=sk_live_1",
                "--fence.stripe.webhook-secret=whsec_fake");

    assertThatThrownBy(() -> SpringApplication.run(Refunds.class, settings).close())
        .rootCause()
        .hasMessageContaining(message);
  }

  private static int post(ApplicationContext context, String body, String signature)
      throws Exception {
    return StripeApplication.post(context, "/events", body, signature).statusCode();
  }
}

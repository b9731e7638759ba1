package shop;

import dev.handofffence.test.FakeMailServer;
import dev.handofffence.test.FakeStripe;
import java.util.List;

/** The fake Stripe and mail servers that a shop talks to. */
record Providers(FakeStripe stripe, FakeMailServer mail) implements AutoCloseable {

  static Providers start() {
    return new Providers(FakeStripe.start(), FakeMailServer.start());
  }

  /** Returns the arguments that connect a shop to these servers. */
  List<String> arguments() {
    return List.of(
        "--fence.stripe.url=" + stripe.url(),
        "--fence.stripe.account=" + FakeStripe.ACCOUNT,
        "--fence.stripe.api-key=sk_test_example",
        "--fence.stripe.webhook-secret=" + stripe.webhookSecret(),
        "--spring.mail.port=" + mail.port());
  }

  long charges() {
    return stripe.payments().stream().filter(each -> each.status().equals("succeeded")).count();
  }

  @Override
  public void close() {
    stripe.close();
    mail.close();
  }
}

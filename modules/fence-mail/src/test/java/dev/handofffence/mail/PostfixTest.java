package dev.handofffence.mail;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.RetryPolicy;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkState;
import dev.handofffence.test.FenceTest;
import dev.handofffence.test.TestWorker;
import jakarta.mail.Message.RecipientType;
import jakarta.mail.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Takes the replies from a real server, and judges by its queue. */
@Tag("slow")
@FenceTest(migrations = {})
@EnabledIfEnvironmentVariable(
    named = "FENCE_POSTFIX_ROOT",
    matches = ".+",
    disabledReason = "needs root, and Postfix as .ci/run unpacks it")
class PostfixTest {

  private static final WorkContract<String, Void> RECEIPT =
      MailServer.contract("receipt", String.class, MANUAL_RESOLUTION)
          .retryPolicy(
              RetryPolicy.maxAttempts(2).backoff(Duration.ofHours(1), Duration.ofHours(1)));

  private static Postfix postfix;

  private final Properties properties = new Properties();
  private TestWorker worker;
  private String html = "Thank you";

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    postfix =
        new Postfix(
            Path.of(System.getenv("FENCE_POSTFIX_ROOT")),
            directory,
            Map.of(
                "open", "",
                "unknown sender", "-o smtpd_reject_unlisted_sender=yes",
                "refused sender", "-o smtpd_sender_restrictions=reject",
                "other network",
                    "-o mynetworks=192.0.2.0/24 -o smtpd_relay_restrictions=permit_mynetworks,reject_unauth_destination",
                "needs login", "-o smtpd_relay_restrictions=permit_sasl_authenticated,reject",
                "greylist", "-o smtpd_recipient_restrictions=defer",
                "ascii only", "-o smtputf8_enable=no"));
  }

  @AfterAll
  static void stop() throws IOException {
    postfix.stop();
  }

  @BeforeEach
  void connect(TestWorker worker) {
    this.worker = worker;
  }

  @ParameterizedTest
  @CsvSource({
    "refused sender, READY, smtp_554",
    "unknown sender, READY, smtp_550",
    "other network, READY, smtp_554",
    "needs login, READY, smtp_554",
    "greylist, READY, smtp_450",
    "open, FAILED, smtp_550"
  })
  void onlyABadRecipient_failsTheJob(String listener, WorkState state, String code)
      throws IOException {
    long before = postfix.messages();
    Work<String, Void> job =
        send(listener, listener.equals("open") ? "gone@shop.test" : "ada@x.test");
    assertThat(job.state()).isEqualTo(state);
    assertThat(job.code()).contains(code);
    assertThat(postfix.messages()).isEqualTo(before);
  }

  @Test
  void largeMessage_failsTheJob() {
    html = "0123456789\n".repeat(20_000);
    Work<String, Void> job = send("open", "ada@x.test");
    assertThat(job.state()).isEqualTo(WorkState.FAILED);
    assertThat(job.code()).contains("smtp_552");
  }

  @Test
  void reference_namesTheQueuedMessage() throws IOException {
    html = "Many thanks and Grüße. The total of your order is 19,99 €";
    Work<String, Void> job = send("open", "ada@x.test");
    assertThat(postfix.queued(job.reference().orElseThrow()))
        .contains(job.providerKey().toString(), "charset=UTF-8", "Gr=C3=BC=C3=9Fe");
  }

  @ParameterizedTest
  @CsvSource({"miloš@x.test", "anna@škoda.test"})
  void utf8Address_arrivesAsWritten(String address) throws IOException {
    properties.put("mail.mime.allowutf8", "true");
    assertThat(postfix.queued(send("open", address).reference().orElseThrow()))
        .contains(address)
        .doesNotContain("miloa", "akoda");
  }

  @ParameterizedTest
  @CsvSource({"open, false, invalid_address", "ascii only, true, smtputf8_unsupported"})
  void utf8Address_isRefusedUnlessBothSidesAllowIt(String listener, String allows, String code)
      throws IOException {
    properties.put("mail.mime.allowutf8", allows);
    long before = postfix.messages();
    assertThat(send(listener, "miloš@x.test").code()).contains(code);
    assertThat(postfix.messages()).isEqualTo(before);
  }

  private Work<String, Void> send(String listener, String recipient) {
    MailServer server =
        MailServer.of(Session.getInstance(properties), null, "127.0.0.1", postfix.port(listener));
    worker.register(
        WorkDefinition.of(RECEIPT)
            .alwaysAuthorized()
            .sendWith(
                server.message((message, work) -> {
                  message.setFrom("shop@shop.test");
                  message.setRecipients(RecipientType.TO, work.payload());
                  message.setContent(html, "text/html");
                })));
    return worker.run(RECEIPT.request("order-1", recipient));
  }
}

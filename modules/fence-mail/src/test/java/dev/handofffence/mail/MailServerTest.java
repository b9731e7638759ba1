package dev.handofffence.mail;

import static dev.handofffence.Effect.NO;
import static dev.handofffence.Effect.UNKNOWN;
import static dev.handofffence.Effect.YES;
import static dev.handofffence.ProviderSafety.IDEMPOTENT;
import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;
import static dev.handofffence.ProviderSafety.PROVIDER_KEYED;
import static dev.handofffence.WorkState.FAILED;
import static dev.handofffence.WorkState.READY;
import static dev.handofffence.WorkState.SUCCEEDED;
import static dev.handofffence.WorkState.SUSPENDED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.Effect;
import dev.handofffence.RetryPolicy;
import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.mail.FakeMailServer.Step;
import dev.handofffence.test.FenceTest;
import dev.handofffence.test.TestWorker;
import dev.handofffence.worker.Worker;
import jakarta.activation.DataHandler;
import jakarta.mail.Authenticator;
import jakarta.mail.Message.RecipientType;
import jakarta.mail.MessagingException;
import jakarta.mail.PasswordAuthentication;
import jakarta.mail.Session;
import jakarta.mail.internet.MimeMessage;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the replies of RFC 5321 section 4.3.2 and RFC 4954 at each step, and judges by the messages
 * that the server has taken.
 */
@FenceTest(migrations = {})
class MailServerTest {

  /** The payload is the list of recipients. */
  private static final WorkContract<String, Void> RECEIPT =
      MailServer.contract("receipt", String.class, MANUAL_RESOLUTION);

  private static final String ADA = "ada@example.com";

  private final FakeMailServer smtp = FakeMailServer.start();
  private final Properties properties = new Properties();
  private TestWorker worker;
  private WorkQueue queue;

  @BeforeEach
  void register(TestWorker worker, WorkQueue queue) {
    this.worker = worker.register(define(RECEIPT, MailServerTest::compose));
    this.queue = queue;
  }

  @AfterEach
  void stopServer() {
    smtp.close();
  }

  @Test
  void message_isSentWithTheProviderKeyInItsId() throws Exception {
    send(ADA);
    assertJob(SUCCEEDED, YES, 1);
    MimeMessage message = smtp.messages().get(0);
    assertThat(message.getMessageID()).isEqualTo("<" + job().providerKey() + "@shop.example>");
    assertThat(message.getContent()).isEqualTo("Thank you\r\n.\r\nGrüße\r\n");
  }

  @ParameterizedTest
  @CsvSource({
    "GREETING, 421, smtp_unreachable",
    "GREETING, 554, smtp_unreachable",
    "LOGIN, 454, smtp_login",
    "LOGIN, 534, smtp_login",
    "LOGIN, 535, smtp_login",
    "SENDER, 421, smtp_421",
    "SENDER, 451, smtp_451",
    "SENDER, 452, smtp_452",
    "SENDER, 455, smtp_455",
    "SENDER, 530, smtp_530",
    "SENDER, 550, smtp_550",
    "SENDER, 553, smtp_553",
    "RECIPIENT, 421, smtp_421",
    "RECIPIENT, 450, smtp_450",
    "RECIPIENT, 451, smtp_451",
    "RECIPIENT, 452, smtp_452",
    "RECIPIENT, 455, smtp_455",
    "RECIPIENT, 530, smtp_530",
    "RECIPIENT, 552, smtp_552",
    "DATA, 451, smtp_451",
    "END_OF_DATA, 421, smtp_421",
    "END_OF_DATA, 450, smtp_450",
    "END_OF_DATA, 451, smtp_451",
    "END_OF_DATA, 452, smtp_452"
  })
  void temporaryFailure_isRetried(Step step, int reply, String code) {
    smtp.replyNext(step, reply + " Not now");
    send(ADA);
    assertJob(READY, NO, 0);
    assertThat(job().code()).contains(code);
    worker.advance(Duration.ofHours(1));
    assertJob(SUCCEEDED, YES, 1);
  }

  @ParameterizedTest
  @CsvSource({
    "RECIPIENT, 501",
    "RECIPIENT, 503",
    "RECIPIENT, 550",
    "RECIPIENT, 551",
    "RECIPIENT, 553",
    "RECIPIENT, 554",
    "RECIPIENT, 555",
    "DATA, 503",
    "DATA, 554",
    "END_OF_DATA, 550",
    "END_OF_DATA, 552",
    "END_OF_DATA, 554"
  })
  void permanentFailure_failsTheJob(Step step, int reply) {
    smtp.replyNext(step, reply + " Never");
    send(ADA);
    assertJob(FAILED, NO, 0);
    assertThat(job().code()).contains("smtp_" + reply);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "END_OF_DATA")
  void disconnectBeforeTheEnd_isRetried(Step step) {
    smtp.disconnectNext(step);
    send(ADA);
    assertJob(READY, NO, 0);
  }

  @ParameterizedTest
  @CsvSource({"''", "garbage", "251 Unexpected here"})
  void noValidReplyAfterTheEnd_waitsForAnOperator(String reply) {
    smtp.replyNext(Step.END_OF_DATA, reply);
    send(ADA);
    worker.advance(Duration.ofDays(1));
    assertJob(SUSPENDED, UNKNOWN, 1);
  }

  @Test
  void idempotentJob_isSentAgainWithTheSameId() throws MessagingException {
    worker.register(
        define(MailServer.contract("receipt", String.class, IDEMPOTENT), MailServerTest::compose));
    smtp.disconnectNext(Step.END_OF_DATA);
    send(ADA);
    worker.advance(Duration.ofHours(1));
    assertJob(SUCCEEDED, YES, 2);
    assertThat(smtp.messages().get(1).getMessageID())
        .isEqualTo(smtp.messages().get(0).getMessageID());
  }

  @ParameterizedTest
  @CsvSource({
    "250, 251, SUCCEEDED, YES, 1",
    "250, 451, READY, NO, 0",
    "451, 250, READY, NO, 0",
    "250, 550, FAILED, NO, 0",
    "550, 451, FAILED, NO, 0",
    "451, 550, FAILED, NO, 0"
  })
  void message_goesToAllRecipientsOrNone(
      int first, int second, WorkState state, Effect effect, int messages) {
    properties.put("mail.smtp.sendpartial", "true");
    worker.register(define(RECEIPT, MailServerTest::compose));
    smtp.replyNext(Step.RECIPIENT, first + " First");
    smtp.replyNext(Step.RECIPIENT, second + " Second");
    send(ADA + ", ben@example.com");
    assertJob(state, effect, messages);
  }

  @ParameterizedTest
  @CsvSource({"'ada@@example.com', invalid_address", "'', no_recipient"})
  void badAddress_failsTheJob(String address, String code) {
    send(address);
    assertJob(FAILED, NO, 0);
    assertThat(job().code()).contains(code);
  }

  @Test
  void composerThatThrowsOrOmitsTheSender_isRetried() {
    worker.register(define(RECEIPT, (message, work) -> message.setText(ADA.substring(99))));
    send(ADA);
    assertJob(READY, NO, 0);
    worker.register(define(RECEIPT, (message, work) -> message.setText("No sender")));
    worker.advance(Duration.ofMinutes(30));
    assertJob(READY, NO, 0);
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void contentThatFailsDuringTheUpload_isNotDelivered(boolean isChecked) {
    DataHandler broken =
        new DataHandler("text", "text/plain") {
          @Override
          public void writeTo(OutputStream out) throws IOException {
            out.write(new byte[] {'a', '\r', '\n', '.'});
            if (isChecked) {
              throw new IOException("disk");
            }
            throw new IllegalStateException("template");
          }
        };
    worker.register(
        define(
            RECEIPT,
            (message, work) -> {
              compose(message, work);
              message.setDataHandler(broken);
              message.setHeader("Content-Transfer-Encoding", "7bit");
            }));
    send(ADA);
    assertJob(READY, NO, 0);
  }

  @Test
  void stallBeyondTheSendTimeLimit_withholdsTheFinalDot() {
    var afterASecond = CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS);
    smtp.replyNext(
        Step.DATA, () -> CompletableFuture.supplyAsync(() -> "354 At last", afterASecond).join());
    queue.enqueueAndCommit(RECEIPT.request("order-1", ADA));
    Worker.builder(queue)
        .register(define(RECEIPT.sendTimeLimit(Duration.ofSeconds(1)), MailServerTest::compose))
        .runOnce(1, Duration.ofMinutes(5));
    assertJob(READY, NO, 0);
    smtp.reset();
    worker.advance(Duration.ofHours(1));
    assertJob(SUCCEEDED, YES, 1);
  }

  @Test
  void deniedJob_sendsNothing() {
    worker.register(
        WorkDefinition.of(RECEIPT)
            .authorize((tx, work) -> false)
            .sendWith(server().message(MailServerTest::compose)));
    send(ADA);
    assertJob(FAILED, NO, 0);
  }

  @Test
  void unreachableServer_isRetried() {
    smtp.close();
    send(ADA);
    assertJob(READY, NO, 0);
  }

  @Test
  void session_suppliesTheAddressAndCredentials() {
    properties.put("mail.smtp.host", "localhost");
    properties.put("mail.smtp.port", smtp.port());
    properties.put("mail.smtp.auth", "true");
    Authenticator login =
        new Authenticator() {
          @Override
          protected PasswordAuthentication getPasswordAuthentication() {
            return new PasswordAuthentication("shop", "secret");
          }
        };
    MailServer server = MailServer.of(Session.getInstance(properties, login)).login("", null);
    worker.register(
        WorkDefinition.of(RECEIPT)
            .alwaysAuthorized()
            .sendWith(server.message(MailServerTest::compose)));
    send(ADA);
    assertJob(SUCCEEDED, YES, 1);
  }

  @Test
  void unsafeSettings_areRefused() {
    Session session = Session.getInstance(properties);
    var keyed = MailServer.contract("receipt", String.class, PROVIDER_KEYED);
    assertThatThrownBy(() -> define(keyed, MailServerTest::compose))
        .hasMessageContaining("SMTP has no idempotency keys");
    assertThatThrownBy(() -> MailServer.of(session, "imap", null, -1))
        .hasMessageContaining("DUR100");
    assertThatThrownBy(() -> MailServer.of(session, "smtps", null, 0))
        .hasMessageContaining("DUR100");
  }

  private static void compose(MimeMessage message, Work<String, Void> work)
      throws MessagingException {
    message.setFrom("orders@shop.example");
    message.setRecipients(RecipientType.TO, work.payload());
    message.setText("Thank you\r\n.\r\nGrüße\r\n", "UTF-8");
  }

  private MailServer server() {
    return MailServer.of(Session.getInstance(properties), null, "localhost", smtp.port())
        .login("shop", "secret");
  }

  private WorkDefinition<String, Void> define(
      WorkContract<String, Void> contract, MailServer.Composer<String> composer) {
    return WorkDefinition.of(contract).alwaysAuthorized().sendWith(server().message(composer));
  }

  /** Runs exactly one attempt. */
  private void send(String recipients) {
    Duration delay = Duration.ofMinutes(20);
    worker.run(
        RECEIPT
            .request("order-1", recipients)
            .retryPolicy(RetryPolicy.maxAttempts(10).backoff(delay, delay)));
  }

  private Work<String, Void> job() {
    return queue.find(RECEIPT, "order-1").orElseThrow();
  }

  private void assertJob(WorkState state, Effect effect, int messages) {
    assertThat(job()).extracting(Work::state, Work::effect).containsExactly(state, effect);
    assertThat(smtp.messages()).hasSize(messages);
  }
}

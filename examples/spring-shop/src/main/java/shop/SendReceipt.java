package shop;

import static dev.handofffence.ProviderSafety.MANUAL_RESOLUTION;

import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import java.net.ConnectException;
import java.util.UUID;
import org.springframework.mail.MailAuthenticationException;
import org.springframework.mail.MailSendException;
import org.springframework.mail.MailSender;
import org.springframework.mail.SimpleMailMessage;
import org.springframework.stereotype.Component;

/**
 * Emails a receipt at most once. The job's key is the order ID, and its payload is the email
 * address.
 */
@Component
record SendReceipt(MailSender mail, Orders orders) implements WorkExecutor<String, Void> {

  static final WorkContract<String, Void> CONTRACT =
      WorkContract.of("send-receipt", String.class, Void.class, MANUAL_RESOLUTION);

  @Override
  public WorkContract<String, Void> contract() {
    return CONTRACT;
  }

  @Override
  public WorkExit<Void> execute(WorkContext<String, Void> work) {
    SimpleMailMessage message = new SimpleMailMessage();
    message.setFrom("shop@example.com");
    message.setTo(work.payload());
    message.setSubject("Receipt for order " + work.key());
    message.setText("Thank you for your payment.");
    return work.handOff(tx -> !orders.isCanceled(UUID.fromString(work.key())))
        .ifThrown(MailAuthenticationException.class, e -> WorkExit.retryBeforeEffect("smtp_login"))
        .ifThrown(
            MailSendException.class,
            e ->
                e.contains(ConnectException.class)
                    ? WorkExit.retryBeforeEffect("smtp_unreachable")
                    : WorkExit.ambiguous("smtp_error"))
        .thenSend(
            key -> {
              mail.send(message);
              return null;
            });
  }
}

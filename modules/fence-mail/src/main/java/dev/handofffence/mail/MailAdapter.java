package dev.handofffence.mail;

import dev.handofffence.Handoff;
import dev.handofffence.ProviderAdapter;
import dev.handofffence.ProviderSafety;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkExit;
import jakarta.mail.Address;
import jakarta.mail.MessagingException;
import jakarta.mail.Session;
import jakarta.mail.internet.AddressException;
import jakarta.mail.internet.InternetAddress;
import jakarta.mail.internet.MimeMessage;
import java.util.UUID;

/** Composes a job's message, connects, and sends the message after the handoff. */
record MailAdapter<P>(MailServer server, MailServer.Composer<P> composer)
    implements ProviderAdapter<P, Void> {

  @Override
  public ProviderAdapter<P, Void> forContract(WorkContract<P, Void> contract) {
    if (contract.providerSafety() == ProviderSafety.PROVIDER_KEYED) {
      throw MailServer.invalid(
          "contract %s is PROVIDER_KEYED, but SMTP has no idempotency keys; declare MANUAL_RESOLUTION or IDEMPOTENT"
              .formatted(contract.name()));
    }
    return this;
  }

  @Override
  public WorkExit<Void> execute(WorkContext<P, Void> work, Handoff<Void, Void> handoff)
      throws Exception {
    MimeMessage message = new KeyedMessage(server.session(), work.providerKey());
    Address[] recipients;
    try {
      composer.compose(message, work);
      message.saveChanges();
      recipients = message.getAllRecipients();
    } catch (AddressException e) {
      return WorkExit.failedWithoutEffect("invalid_address");
    }
    if (recipients == null || recipients.length == 0) {
      return WorkExit.failedWithoutEffect("no_recipient");
    }
    try (Delivery delivery = server.newDelivery()) {
      Handoff.Send<WorkExit<Void>> send = connect(delivery, message, recipients);
      return handoff.ifThrown(MessagingException.class, delivery::exitOf).thenSubmit(send);
    }
  }

  /**
   * Connects before the handoff, so that a crash during the TLS handshake or login is not
   * ambiguous. A failure is thrown from the send, where the library records and maps it.
   */
  private Handoff.Send<WorkExit<Void>> connect(
      Delivery delivery, MimeMessage message, Address[] recipients) {
    try {
      server.connect(delivery);
    } catch (MessagingException e) {
      return key -> {
        throw e;
      };
    }
    return key -> delivery.deliver(message, recipients);
  }

  /** A message that has the same ID on every attempt. */
  private static final class KeyedMessage extends MimeMessage {

    private final UUID providerKey;

    KeyedMessage(Session session, UUID providerKey) {
      super(session);
      this.providerKey = providerKey;
    }

    @Override
    protected void updateMessageID() throws MessagingException {
      Address[] from = getFrom();
      if (from == null || from.length == 0) {
        throw new MessagingException("The message has no sender; call setFrom(..)");
      }
      String sender = ((InternetAddress) from[0]).getAddress();
      String domain = sender.substring(sender.lastIndexOf('@') + 1);
      setHeader("Message-ID", "<" + providerKey + "@" + domain + ">");
    }
  }
}

package dev.handofffence.mail;

import dev.handofffence.SendCheck;
import dev.handofffence.WorkExit;
import jakarta.mail.Address;
import jakarta.mail.AuthenticationFailedException;
import jakarta.mail.MessagingException;
import jakarta.mail.Session;
import jakarta.mail.URLName;
import jakarta.mail.internet.MimeMessage;
import java.io.IOException;
import java.io.OutputStream;
import org.eclipse.angus.mail.smtp.SMTPTransport;

/**
 * The SMTP conversation of one attempt. It notes how far it got and what the server replied, since
 * the exception that ends it may be about a later command, such as RSET.
 */
final class Delivery extends SMTPTransport {

  private static final System.Logger LOG = System.getLogger(Delivery.class.getName());
  private static final int NO_REPLY = -1;

  private enum Stage {
    CONNECTING,
    SENDER,
    RECIPIENTS,
    DATA,
    ENDED
  }

  private Stage stage = Stage.CONNECTING;
  private boolean hasRead;
  private int reply = NO_REPLY;
  private OutputStream body = OutputStream.nullOutputStream();

  Delivery(Session session, String protocol) {
    super(
        session,
        new URLName(protocol, null, -1, null, null, null),
        protocol,
        protocol.equals("smtps"));
  }

  WorkExit<Void> deliver(MimeMessage message, Address[] recipients) throws MessagingException {
    enter(Stage.SENDER);
    try {
      sendMessage(message, recipients);
    } catch (RuntimeException e) { // for example from an attachment's data source
      throw new MessagingException("The message could not be written", e);
    }
    return WorkExit.succeeded(null);
  }

  /** Maps a failure to an exit by RFC 5321 sections 4.2.1 and 4.2.5. */
  WorkExit<Void> exitOf(MessagingException failure) {
    String code = "smtp_" + reply;
    if (stage == Stage.CONNECTING) {
      return WorkExit.retryBeforeEffect(
          failure instanceof AuthenticationFailedException ? "smtp_login" : "smtp_unreachable");
    } else if (isPermanent(reply)) {
      return WorkExit.rejected(code);
    } else if (isError(reply)) {
      return WorkExit.retryBeforeEffect(code);
    }
    return stage == Stage.ENDED
        ? WorkExit.ambiguous("smtp_no_reply")
        : WorkExit.retryBeforeEffect("smtp_interrupted");
  }

  private static boolean isError(int code) {
    return code >= 400 && code <= 599;
  }

  /**
   * A refused sender or a missing login (530) affects every message until the configuration is
   * fixed. To a recipient, 552 means "too many recipients" (RFC 5321 section 4.5.3.1.10).
   */
  private boolean isPermanent(int code) {
    return isError(code)
        && code >= 500
        && code != 530
        && stage != Stage.SENDER
        && !(stage == Stage.RECIPIENTS && code == 552);
  }

  private void enter(Stage next) {
    stage = next;
    hasRead = false;
    reply = NO_REPLY;
  }

  /** Keeps the first reply of a stage. Among the recipients, it keeps the gravest. */
  @Override
  protected int readServerResponse() throws MessagingException {
    boolean isFirst = !hasRead;
    hasRead = true;
    int code = super.readServerResponse();
    if (isFirst || (stage == Stage.RECIPIENTS && isError(code) && !isPermanent(reply))) {
      reply = code;
    }
    return code;
  }

  @Override
  protected void rcptTo() throws MessagingException {
    enter(Stage.RECIPIENTS);
    super.rcptTo();
  }

  @Override
  protected OutputStream data() throws MessagingException {
    enter(Stage.DATA);
    body = super.data();
    return body;
  }

  /** After an IOException, the superclass closes the connection without writing the dot. */
  @Override
  protected void finishData() throws IOException, MessagingException {
    body.flush();
    SendCheck.current().verify();
    enter(Stage.ENDED);
    super.finishData();
  }

  @Override
  public synchronized void close() {
    try {
      super.close();
    } catch (MessagingException e) {
      LOG.log(System.Logger.Level.DEBUG, "QUIT failed, which does not change the outcome", e);
    }
  }
}

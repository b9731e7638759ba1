package dev.handofffence.test;

import jakarta.mail.internet.MimeMessage;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.Supplier;

/**
 * A local SMTP server for tests. It accepts any login and every message, unless you plan another
 * reply. It has no TLS. It needs Jakarta Mail, which {@code fence-mail} includes. Thread-safe.
 */
public sealed interface FakeMailServer extends AutoCloseable permits DefaultFakeMailServer {

  /** A point at which the server replies. */
  enum Step {
    /** The client has connected. */
    GREETING,
    /** The client has sent its credentials. */
    LOGIN,
    /** The client has named the sender. */
    SENDER,
    /** The client has named one recipient. */
    RECIPIENT,
    /** The client has asked to send the message. */
    DATA,
    /** The client has sent the whole message and the final dot. */
    END_OF_DATA
  }

  /**
   * Starts a server on a free port of {@code localhost}.
   *
   * @return the running server
   * @throws UncheckedIOException if no port can be opened
   */
  static FakeMailServer start() {
    return DefaultFakeMailServer.start();
  }

  /** {@return the port on {@code localhost}} */
  int port();

  /** {@return the messages that the server has taken, oldest first} */
  List<MimeMessage> messages();

  /**
   * Plans one reply. Repeated calls for a step apply in order. At {@link Step#END_OF_DATA}, the
   * server takes the message unless the reply starts with 4 or 5. After 421, it disconnects.
   *
   * @param step when to reply
   * @param reply the line to send, such as {@code 550 5.1.1 No such user}
   */
  void replyNext(Step step, String reply);

  /**
   * Like {@link #replyNext(Step, String)}, with a reply that can take its time.
   *
   * @param step when to reply
   * @param reply called on the server's thread while the client waits
   */
  void replyNext(Step step, Supplier<String> reply);

  /**
   * Closes the connection once instead of replying. At {@link Step#END_OF_DATA}, the server takes
   * the message first, which makes the attempt ambiguous.
   *
   * @param step when to disconnect
   */
  void disconnectNext(Step step);

  /** Forgets all messages and planned replies. */
  void reset();

  /** Stops accepting connections. */
  @Override
  void close();
}

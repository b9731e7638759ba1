package dev.handofffence.test;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import jakarta.mail.MessagingException;
import jakarta.mail.Session;
import jakarta.mail.internet.MimeMessage;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The implementation of {@link FakeMailServer}. */
final class DefaultFakeMailServer implements FakeMailServer {

  private static final System.Logger LOG = System.getLogger(FakeMailServer.class.getName());

  private final ServerSocket listener;
  private final Session session = Session.getInstance(new Properties());
  private final List<MimeMessage> messages = new ArrayList<>();
  private final Map<Step, Deque<Supplier<String>>> planned = new EnumMap<>(Step.class);
  private volatile Handler handler = (step, reply) -> reply;

  /** Sees each reply before it is sent, and may replace it. */
  interface Handler {
    Answer handle(Step step, Answer planned);
  }

  /**
   * What the server does at one step.
   *
   * @param line the reply; empty to disconnect
   * @param takesMessage whether the server keeps the message, which matters only at {@link
   *     Step#END_OF_DATA}. It is separate from the reply, so that the server can keep a message and
   *     then disconnect, as if its reply had been lost.
   */
  record Answer(String line, boolean takesMessage) {

    static Answer of(String line) {
      return new Answer(line, !line.startsWith("4") && !line.startsWith("5"));
    }
  }

  private DefaultFakeMailServer(ServerSocket listener) {
    this.listener = listener;
  }

  static FakeMailServer start() {
    try {
      var server =
          new DefaultFakeMailServer(new ServerSocket(0, 0, InetAddress.getLoopbackAddress()));
      inBackground(server::accept);
      return server;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public int port() {
    return listener.getLocalPort();
  }

  @Override
  public synchronized List<MimeMessage> messages() {
    return List.copyOf(messages);
  }

  @Override
  public void replyNext(Step step, String reply) {
    replyNext(step, () -> reply);
  }

  @Override
  public synchronized void replyNext(Step step, Supplier<String> reply) {
    planned.computeIfAbsent(step, each -> new ArrayDeque<>()).add(reply);
  }

  @Override
  public void disconnectNext(Step step) {
    replyNext(step, "");
  }

  @Override
  public synchronized void reset() {
    messages.clear();
    planned.clear();
  }

  @Override
  public void close() {
    try {
      listener.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Passes all replies through a handler while an action runs. */
  void withHandler(Handler override, Runnable action) {
    Handler previous = handler;
    handler = override;
    try {
      action.run();
    } finally {
      handler = previous;
    }
  }

  private static void inBackground(Runnable task) {
    Thread thread = new Thread(task, "fake-mail-server");
    thread.setDaemon(true);
    thread.start();
  }

  private void accept() {
    try {
      while (true) {
        Socket socket = listener.accept();
        inBackground(() -> converse(socket));
      }
    } catch (IOException e) {
      LOG.log(System.Logger.Level.DEBUG, "The server has stopped", e);
    }
  }

  private void converse(Socket socket) {
    try (socket) {
      var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
      String reply = replyTo(Step.GREETING, "220 localhost");
      while (!reply.isEmpty()) {
        socket.getOutputStream().write((reply + "\r\n").getBytes(ISO_8859_1));
        if (reply.startsWith("221") || reply.startsWith("421")) {
          return;
        }
        reply = reply.startsWith("354") ? receive(in) : answer(in.readLine());
      }
    } catch (IOException | MessagingException e) {
      LOG.log(System.Logger.Level.DEBUG, "A conversation has failed", e);
    }
  }

  private String answer(@Nullable String command) {
    if (command == null) {
      return "";
    }
    return switch (command.split(" ", 2)[0].toUpperCase(Locale.ROOT)) {
      case "EHLO" -> "250-localhost\r\n250 AUTH PLAIN";
      case "AUTH" -> replyTo(Step.LOGIN, "235 Welcome");
      case "MAIL" -> replyTo(Step.SENDER, "250 OK");
      case "RCPT" -> replyTo(Step.RECIPIENT, "250 OK");
      case "DATA" -> replyTo(Step.DATA, "354 Go ahead");
      case "HELO", "RSET", "NOOP" -> "250 OK";
      case "QUIT" -> "221 Bye";
      default -> "502 Not implemented";
    };
  }

  private String receive(BufferedReader in) throws IOException, MessagingException {
    StringBuilder text = new StringBuilder();
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      if (line.equals(".")) {
        Answer answer = answerAt(Step.END_OF_DATA, "250 Queued");
        if (answer.takesMessage()) {
          take(text.toString().getBytes(ISO_8859_1));
        }
        return answer.line();
      }
      text.append(line.startsWith(".") ? line.substring(1) : line).append("\r\n");
    }
    return "";
  }

  private synchronized void take(byte[] message) throws MessagingException {
    messages.add(new MimeMessage(session, new ByteArrayInputStream(message)));
  }

  private String replyTo(Step step, String usual) {
    return answerAt(step, usual).line();
  }

  private Answer answerAt(Step step, String usual) {
    Supplier<String> reply;
    synchronized (this) {
      reply = planned.computeIfAbsent(step, each -> new ArrayDeque<>()).poll();
    }
    return handler.handle(step, Answer.of(reply == null ? usual : reply.get()));
  }
}

package dev.handofffence.okhttp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.SendCheck;
import dev.handofffence.testing.Nat;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import okhttp3.Interceptor;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the cases in which OkHttp's {@code RetryAndFollowUpInterceptor} sends another request. The
 * check permits every request, as for an idempotent job, so only the client can prevent a repeat.
 */
@Timeout(300)
class RepeatsTest {

  private static final String DROP = "drop";
  private static final String CUT_OFF = "200|Transfer-Encoding: chunked";

  private final InetAddress loopback = InetAddress.getAllByName("127.0.0.1")[0];
  private final ServerSocket server = new ServerSocket(0, 50, loopback);
  private final List<Socket> connections = new CopyOnWriteArrayList<>();

  /** Each answer is a status and its headers, separated by bars. The default is 200. */
  private final Queue<String> answers = new ConcurrentLinkedQueue<>();

  private final AtomicInteger received = new AtomicInteger();
  private final AtomicInteger checked = new AtomicInteger();
  private final OkHttpClient.Builder builder =
      new OkHttpClient.Builder().proxy(Proxy.NO_PROXY).readTimeout(Duration.ZERO);

  private final SendCheck check =
      new SendCheck() {
        @Override
        public void begin() {}

        @Override
        public void verify() {
          checked.incrementAndGet();
        }

        @Override
        public void verify(ConnectionTest afterWaiting) {
          verify();
        }
      };

  enum Form {
    POST,
    DELETE,
    TAGGED_GET,
    UNTAGGED_GET
  }

  RepeatsTest() throws IOException {
    new Thread(this::accept).start();
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
    closeConnections();
  }

  @ParameterizedTest
  @EnumSource
  void lostResponse_isReportedAsItIs(Form form) throws IOException {
    OkHttpClient client = connectedClient();
    answers.add(DROP);

    assertThatThrownBy(() -> call(client, form))
        .isExactlyInstanceOf(IOException.class)
        .hasMessageContaining("unexpected end of stream");
    assertThat(received).hasValue(1);
  }

  /** A logging interceptor reads the body while OkHttp can still retry. */
  @ParameterizedTest
  @EnumSource
  void responseThatBreaksInANetworkInterceptor_isNotRepeated(Form form) throws IOException {
    builder.addNetworkInterceptor(chain -> {
      Response response = chain.proceed(chain.request());
      response.peekBody(100).close();
      return response;
    });
    OkHttpClient client = connectedClient();
    answers.add(CUT_OFF);

    assertThatThrownBy(() -> call(client, form)).isInstanceOf(IOException.class);
    assertThat(received).hasValue(1);
  }

  @ParameterizedTest
  @EnumSource
  void responseThatInvitesARetry_reachesTheCallerAndItsInterceptorsUnchanged(Form form)
      throws IOException {
    List<List<String>> seen = new ArrayList<>();
    Interceptor watch =
        chain -> {
          Response response = chain.proceed(chain.request());
          seen.add(response.headers("Retry-After"));
          return response;
        };
    builder.addInterceptor(watch).addNetworkInterceptor(watch);
    OkHttpClient client = connectedClient();

    for (String answer :
        List.of(
            "408",
            "408|Retry-After: 0",
            "421",
            "503",
            "503|Retry-After: 0",
            "503|Retry-After: später",
            "503|Retry-After: 7|Retry-After: 00",
            "503|Retry-After: 99999999999")) {
      List<String> sent = List.of(answer.split("\\|Retry-After: ", -1));
      List<String> retryAfter = sent.subList(1, sent.size());
      seen.clear();
      answers.add(answer);

      Response response = call(client, form);

      assertThat(received.getAndSet(0)).as(answer).isOne();
      assertThat(response.code()).hasToString(sent.get(0));
      assertThat(response.headers("Retry-After")).isEqualTo(retryAfter);
      assertThat(response.networkResponse().headers("Retry-After")).isEqualTo(retryAfter);
      assertThat(seen).containsExactly(retryAfter, retryAfter);
    }
  }

  @ParameterizedTest
  @EnumSource
  void staleConnection_isReplaced(Form form) throws IOException {
    OkHttpClient client = connectedClient();
    closeConnections();

    assertThat(call(client, form).code()).isEqualTo(200);
    assertThat(received).hasValue(1);
    assertThat(checked).hasValue(form == Form.UNTAGGED_GET ? 0 : 1);
  }

  @ParameterizedTest
  @EnumSource
  void addressThatCannotBeReached_isFollowedByTheNext(Form form) throws IOException {
    List<InetAddress> addresses = List.of(InetAddress.getAllByName("::1")[0], loopback);
    OkHttpClient client = SendChecks.install(builder.dns(host -> addresses)).build();

    assertThat(call(client, form).code()).isEqualTo(200);
    assertThat(received).hasValue(1);
  }

  @Test
  void followUpThatTheApplicationEnables_isCheckedAsAnotherRequest() throws IOException {
    builder.authenticator((route, response) -> response.request());
    OkHttpClient client = connectedClient().newBuilder().followRedirects(true).build();
    answers.addAll(List.of("401", "307|Location: /next"));

    assertThat(call(client, Form.POST).code()).isEqualTo(200);
    assertThat(received).hasValue(3);
    assertThat(checked).hasValue(3);
  }

  @ParameterizedTest
  @EnumSource
  void staleConnectionOfAFollowUp_doesNotStartTheCallAgain(Form form) throws IOException {
    builder
        .authenticator((route, response) -> response.request())
        .addNetworkInterceptor(chain -> {
          if (received.get() == 1) {
            closeConnections();
          }
          return chain.proceed(chain.request());
        });
    OkHttpClient client = SendChecks.install(builder).build();
    answers.add("401");

    assertThatThrownBy(() -> call(client, form))
        .isNotInstanceOf(ProtocolException.class)
        .hasMessageNotContaining("before the request");
    assertThat(received).hasValue(1);
  }

  @Test
  void followUpAfterASlowResponse_isSent() throws IOException {
    builder.authenticator((route, response) -> {
      assertThatCode(() -> Nat.age(SendChecks.class, Duration.ofMinutes(1)))
          .doesNotThrowAnyException();
      return response.request();
    });
    OkHttpClient client = connectedClient();
    answers.add("401");

    assertThat(call(client, Form.POST).code()).isEqualTo(200);
    assertThat(received).hasValue(2);
  }

  /** OkHttp retries after a lost response only on a pooled connection, or with another address. */
  private OkHttpClient connectedClient() throws IOException {
    OkHttpClient client = SendChecks.install(builder).build();
    call(client, Form.UNTAGGED_GET);
    received.set(0);
    return client;
  }

  private Response call(OkHttpClient client, Form form) throws IOException {
    var request = new Request.Builder().url("http://localhost:" + server.getLocalPort());
    switch (form) {
      case POST -> request.post(RequestBody.create("", null));
      case DELETE -> request.method("DELETE", null);
      case TAGGED_GET, UNTAGGED_GET -> request.get();
    }
    request.tag(SendCheck.class, form == Form.UNTAGGED_GET ? null : check);
    try (Response response = client.newCall(request.build()).execute()) {
      return response;
    }
  }

  /** Shuts the output down first, because a blocked reader can delay the close. */
  private void closeConnections() throws IOException {
    for (Socket connection : connections) {
      try (connection) {
        connection.shutdownOutput();
      } catch (SocketException e) {
        // it has been shut down or reset already
      }
    }
  }

  private void accept() {
    try {
      while (true) {
        Socket connection = server.accept();
        connections.add(connection);
        new Thread(() -> serve(connection)).start();
      }
    } catch (IOException e) {
      // the test has ended
    }
  }

  private void serve(Socket connection) {
    try {
      var in = new BufferedReader(new InputStreamReader(connection.getInputStream(), UTF_8));
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        if (line.isEmpty()) {
          received.incrementAndGet();
          answer(connection, answers.isEmpty() ? "200" : answers.remove());
        }
      }
    } catch (IOException e) {
      // one side has closed the connection
    }
  }

  private static void answer(Socket connection, String answer) throws IOException {
    if (!answer.equals(DROP)) {
      String head =
          "HTTP/1.1 %s Status|Content-Length: 0%s||"
              .formatted(answer.substring(0, 3), answer.substring(3));
      connection.getOutputStream().write(head.replace("|", "\r\n").getBytes(UTF_8));
    }
    if (answer.equals(DROP) || answer.equals(CUT_OFF)) {
      connection.shutdownOutput();
    }
  }
}

package dev.handofffence.stripe;

import static dev.handofffence.Effect.YES;
import static dev.handofffence.WorkState.SUCCEEDED;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.stripe.Stripe;
import com.sun.net.httpserver.HttpExchange;
import dev.handofffence.test.FakeStripe;
import dev.handofffence.testing.CapturedLog;
import dev.handofffence.testing.SelfSignedServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import okhttp3.Credentials;
import okhttp3.OkHttpClient;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the module with the host application's version of stripe-java and behind its proxy. */
@Tag("slow")
class StripeHostTest extends StripeFixture {

  private static final String LOGIN = Credentials.basic("shop", "secret");

  @Test
  void oldSdkOnTheClassPath_isRefusedWhenTheAccountIsCreated() throws Exception {
    var of =
        new OldSdkLoader()
            .loadClass(StripeAccount.class.getName())
            .getMethod("of", String.class, String.class);
    assertThatThrownBy(() -> of.invoke(null, "acct_1", "sk_test_1"))
        .cause()
        .hasMessageContaining("DUR100")
        .hasMessageContaining("the class path has 29.");
  }

  @Test
  void proxyWithALogin_passesTheApiKey(@TempDir Path directory) throws Exception {
    List<String> requests = new CopyOnWriteArrayList<>();
    try (var api = SelfSignedServer.start(directory, exchange -> answer(exchange, requests));
        ServerSocket proxy = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      inBackground(() -> {
        while (true) {
          Socket client = proxy.accept();
          inBackground(() -> tunnel(client, api.address()));
        }
      });
      OkHttpClient http =
          new OkHttpClient.Builder()
              .sslSocketFactory(api.tls().getSocketFactory(), api.trust())
              .proxy(new Proxy(Proxy.Type.HTTP, proxy.getLocalSocketAddress()))
              .proxyAuthenticator((route, challenge) ->
                  challenge.request().newBuilder().header("Proxy-Authorization", LOGIN).build())
              .build();
      // Only the proxy knows the server's port.
      StripeAccount proxied =
          StripeAccount.of(FakeStripe.ACCOUNT, "sk_test_1")
              .url("https://localhost:1")
              .httpClient(http);
      worker.register(charges(CHARGE, proxied));
      pay("pm_card_visa");
    }
    assertThat(requests).containsExactly("GET Bearer sk_test_1", "POST Bearer sk_test_1");
    assertJob(CHARGE, SUCCEEDED, YES);
  }

  @Test
  void log_tellsAnUntrustedCertificateFromARefusedConnection(@TempDir Path directory)
      throws Exception {
    try (CapturedLog log = CapturedLog.start()) {
      try (var api = SelfSignedServer.start(directory, HttpExchange::close)) {
        worker.register(
            charges(CHARGE, account.url("https://localhost:" + api.address().getPort())));
        pay("pm_card_visa");
      }
      assertThat(log.text()).contains("SSLHandshakeException").doesNotContain("ConnectException");

      worker.advance(Duration.ofMinutes(30));

      assertThat(log.text()).contains("java.net.ConnectException").doesNotContain("localhost");
    }
  }

  private static void answer(HttpExchange exchange, List<String> requests) throws IOException {
    try (exchange) {
      exchange.getRequestBody().readAllBytes();
      String method = exchange.getRequestMethod();
      requests.add(method + " " + exchange.getRequestHeaders().getFirst("Authorization"));
      String body =
          method.equals("GET")
              ? "{\"object\": \"account\", \"id\": \"" + FakeStripe.ACCOUNT + "\"}"
              : "{\"object\": \"payment_intent\", \"id\": \"pi_1\", \"status\": \"succeeded\"}";
      exchange.sendResponseHeaders(200, body.length());
      exchange.getResponseBody().write(body.getBytes(ISO_8859_1));
    }
  }

  /** Answers a CONNECT request, and returns the number of bytes that it has passed on. */
  private static long tunnel(Socket client, InetSocketAddress target) throws IOException {
    try (client) {
      var reader = new BufferedReader(new InputStreamReader(client.getInputStream(), ISO_8859_1));
      List<String> head = reader.lines().takeWhile(line -> !line.isEmpty()).toList();
      if (!head.contains("Proxy-Authorization: " + LOGIN)) {
        String challenge =
            "HTTP/1.1 407 Log in\r\nProxy-Authenticate: Basic realm=\"proxy\"\r\nConnection: close\r\n\r\n";
        client.getOutputStream().write(challenge.getBytes(ISO_8859_1));
        return 0;
      }
      try (Socket server = new Socket(target.getAddress(), target.getPort())) {
        client.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(ISO_8859_1));
        inBackground(() -> client.getInputStream().transferTo(server.getOutputStream()));
        return server.getInputStream().transferTo(client.getOutputStream());
      }
    }
  }

  /** Runs a task that ends, usually with an exception, when its socket is closed. */
  private static void inBackground(Callable<Long> task) {
    Thread thread = new Thread(new FutureTask<>(task));
    thread.setDaemon(true);
    thread.start();
  }

  /** Loads the module again, together with an SDK that reports the major version 29. */
  private static final class OldSdkLoader extends ClassLoader {

    OldSdkLoader() {
      super(StripeHostTest.class.getClassLoader());
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      boolean isSdk = name.equals(Stripe.class.getName());
      if (!isSdk && !name.startsWith(StripeAccount.class.getPackageName() + ".")) {
        return super.loadClass(name, resolve);
      }
      Class<?> loaded = findLoadedClass(name);
      if (loaded != null) {
        return loaded;
      }
      try (InputStream file = getResourceAsStream(name.replace('.', '/') + ".class")) {
        String code = new String(Objects.requireNonNull(file).readAllBytes(), ISO_8859_1);
        if (isSdk) {
          code = code.replace(Stripe.VERSION, "29" + Stripe.VERSION.substring(2));
        }
        return defineClass(name, code.getBytes(ISO_8859_1), 0, code.length());
      } catch (IOException e) {
        throw new ClassNotFoundException(name, e);
      }
    }
  }
}

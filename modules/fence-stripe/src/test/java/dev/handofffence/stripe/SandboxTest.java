package dev.handofffence.stripe;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that {@link StripeSandboxCheck} can neither use a live key nor reveal a key. */
class SandboxTest {

  private final AtomicInteger requests = new AtomicInteger();
  private HttpServer server;
  private String url;

  @BeforeEach
  void startServerThatQuotesTheKey() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            requests.incrementAndGet();
            String key = exchange.getRequestHeaders().getFirst("Authorization");
            byte[] body = ("{\"error\": {\"message\": \"" + key + "\"}}").getBytes(UTF_8);
            exchange.sendResponseHeaders(401, body.length);
            exchange.getResponseBody().write(body);
          }
        });
    server.start();
    url = "http://localhost:" + server.getAddress().getPort();
  }

  @AfterEach
  void stopServer() {
    server.stop(0);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "sk_live_SECRET",
        "rk_live_SECRET",
        "rkcs_live_SECRET",
        "sk_org_SECRET",
        "pk_test_SECRET",
        "SECRET",
        "sk_live_sk_test_SECRET",
        "sk_test_sk_live_SECRET",
        "sk_test_1\nsk_live_SECRET",
        " sk_test_SECRET",
        "sk_test_",
        ""
      })
  void anythingButATestKey_isRefusedBeforeAnyRequest(String key) {
    assertFails(Map.of(Sandbox.KEY, key, Sandbox.EMULATOR, url), "must be a test key");
    assertThat(requests).hasValue(0);
  }

  @Test
  void missingKey_isRefused() {
    assertFails(Map.of(Sandbox.EMULATOR, url), "must be a test key");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"http://host.invalid:80", "http://localhost:1@host.invalid", "sk_live_SECRET", ""})
  void emulatorThatIsNotLocal_isRefused(String other) {
    assertFails(Map.of(Sandbox.KEY, "sk_test_SECRET", Sandbox.EMULATOR, other), Sandbox.EMULATOR);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sk_test_SECRET", "rk_test_SECRET", "rkcs_test_SECRET"})
  void keyThatStripeRejects_isNotRevealed(String key) {
    assertFails(Map.of(Sandbox.KEY, key, Sandbox.EMULATOR, url), "HTTP status 401");
    assertThat(requests).hasValue(1);
  }

  private static void assertFails(Map<String, String> environment, String message) {
    assertThatThrownBy(() -> Sandbox.connect(environment))
        .hasMessageContaining(message)
        .hasMessageNotContaining("SECRET")
        .hasNoCause();
  }
}

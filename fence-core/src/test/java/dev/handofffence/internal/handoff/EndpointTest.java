package dev.handofffence.internal.handoff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

/** Tests how the host, port and database name are parsed from a JDBC URL. */
class EndpointTest {

  @Test
  void urlWithoutPort_usesTheDefaultPort() {
    assertThat(Endpoint.of("jdbc:postgresql://db.example.org/orders?user=a&password=b"))
        .containsExactly(new Endpoint("db.example.org", 5432, "orders"));
  }

  @Test
  void multiHostUrl_yieldsAllEndpoints() {
    assertThat(Endpoint.of("jdbc:postgresql://one:5433,two/orders"))
        .containsExactlyInAnyOrder(
            new Endpoint("one", 5433, "orders"), new Endpoint("two", 5432, "orders"));
  }

  @Test
  void nonPostgresUrl_isRejectedWithoutRevealingTheUrl() {
    assertThatThrownBy(() -> Endpoint.of("jdbc:other://secret"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageNotContaining("secret");
  }
}

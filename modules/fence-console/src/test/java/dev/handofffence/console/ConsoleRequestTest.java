package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests requests and their users as values. */
class ConsoleRequestTest {

  @Test
  void request_keepsItsFieldsAndPrintsNoCredentials() {
    ConsoleRequest request =
        ConsoleRequest.of("POST", "/admin", "/work", ConsoleUser.viewer("anna"))
            .headers(Map.of("Cookie", "session"))
            .parameters(Map.of("key", "order-1"))
            .formFields(Map.of("_csrf", "token"));

    assertThat(request.headers()).isEqualTo(Map.of("cookie", "session"));
    assertThat(request.parameters()).isEqualTo(Map.of("key", "order-1"));
    assertThat(request.formFields()).isEqualTo(Map.of("_csrf", "token"));
    assertThat(request).hasToString("ConsoleRequest[POST /admin/work]");
  }

  @Test
  void requests_areEqualOnlyIfAllFieldsAre() {
    List<ConsoleRequest> requests = requests();
    List<ConsoleRequest> copies = requests();

    for (int i = 0; i < requests.size(); i++) {
      ConsoleRequest request = requests.get(i);
      assertThat(copies.stream().filter(request::equals))
          .singleElement()
          .isSameAs(copies.get(i))
          .hasSameHashCodeAs(request);
    }
  }

  private static List<ConsoleRequest> requests() {
    ConsoleUser anna = ConsoleUser.viewer("anna");
    ConsoleRequest request = ConsoleRequest.of("GET", "", "/", anna);
    return List.of(
        request,
        ConsoleRequest.of("POST", "", "/", anna),
        ConsoleRequest.of("GET", "/admin", "/", anna),
        ConsoleRequest.of("GET", "", "/work", anna),
        ConsoleRequest.of("GET", "", "/", ConsoleUser.viewer("olga")),
        ConsoleRequest.of(
            "GET", "", "/", ConsoleUser.of("anna", Set.of(ConsoleUser.Permission.OPERATE))),
        request.headers(Map.of("a", "b")),
        request.parameters(Map.of("a", "b")),
        request.formFields(Map.of("a", "b")));
  }
}

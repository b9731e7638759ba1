package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Verifies that the signed CSRF token in a console form expires after 12 hours. */
class FormTokensTest {

  private static final Pattern FIELD = Pattern.compile("name=\"(.*?)\" value=\"(.*?)\"");

  private Instant now = Instant.EPOCH;
  private final FormTokens tokens = new FormTokens(new byte[32], () -> now);

  @Test
  void expiredForm_isRefused() {
    ConsoleUser anna = ConsoleUser.viewer("anna");
    Map<String, String> form = new HashMap<>();
    FIELD
        .matcher(tokens.fields(anna, "work 1").markup())
        .results()
        .forEach(field -> form.put(field.group(1), field.group(2)));
    ConsoleRequest request = ConsoleRequest.of("POST", "", "/work/1", anna).parameters(form);

    now = now.plus(Duration.ofHours(11));
    assertThat(tokens.isValid(request, "work 1")).isTrue();
    now = now.plus(Duration.ofHours(2));
    assertThat(tokens.isValid(request, "work 1")).isFalse();
  }
}

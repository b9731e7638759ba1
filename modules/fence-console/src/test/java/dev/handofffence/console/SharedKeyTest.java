package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests a search for a key that several jobs have. A command on such a key is refused. */
class SharedKeyTest {

  @AutoClose private final ConsoleFixture console = new ConsoleFixture();

  @Test
  void bulkAction_needsASelection() {
    for (String scope : List.of("acme", "globex")) {
      console.queue().scope(scope).enqueueAndCommit(ConsoleFixture.CHARGE.request("order-1", ""));
    }

    var page = console.get("anna", "/work?q=order-1");

    assertThat(page.body()).contains("Preview selected jobs").doesNotContain("Preview all matches");
    assertThat(console.get("anna", "/work?q=order-").body()).contains("Preview all matches");
    Map<String, String> form = ConsoleFixture.form(page);
    form.put("action", "cancel");
    assertThat(console.post("anna", "/work", form).statusCode()).isEqualTo(400);
  }
}

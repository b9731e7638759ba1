package shop;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the code excerpts in the guides match this module's source. */
class GuideExcerptsTest {

  private static final Pattern BLOCK = Pattern.compile("```java (\\S+)\\R(.*?)```", Pattern.DOTALL);

  @ParameterizedTest
  @ValueSource(
      strings = {"integrations/stripe.md", "integrations/mail.md", "guides/paying-by-file.md"})
  void excerpts_matchTheSource(String page) throws IOException {
    assertThat(BLOCK.matcher(Files.readString(Path.of("../../docs", page))).results())
        .isNotEmpty()
        .allSatisfy(block ->
            assertThat(Path.of("src/main/java", block.group(1)))
                .content()
                .containsIgnoringWhitespaces(block.group(2)));
  }
}

package dev.handofffence.documents;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Readers copy the keys of the examples. If those look like numbers from a sequence, a new order
 * can inherit the payment of one that a restore has lost.
 */
class ExampleKeysTest {

  private static final Pattern NUMBERED_KEY = Pattern.compile("\\.request\\(\"[^\"]*\\d\"");

  /** The test kit runs a job in a database that is never restored. */
  private static final Pattern TEST_KIT = Pattern.compile("worker\\.(run|verifyFailureModes)\\(");

  @Test
  void noGuideOrJavadoc_enqueuesWithANumberedKey() {
    Stream<Page> sources =
        Page.withSuffix(".java").stream().filter(file -> file.name().contains("/src/main/"));

    assertThat(Stream.concat(Page.all().stream(), sources).flatMap(ExampleKeysTest::numberedKeys))
        .as("build these keys from a UUID")
        .isEmpty();
  }

  private static Stream<String> numberedKeys(Page page) {
    return page.text()
        .lines()
        .filter(NUMBERED_KEY.asPredicate().and(TEST_KIT.asPredicate().negate()))
        .map(line -> page + ": " + line.strip());
  }
}

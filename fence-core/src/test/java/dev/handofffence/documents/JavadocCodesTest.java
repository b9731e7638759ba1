package dev.handofffence.documents;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the published modules' Javadoc links each error code to its {@code Problem}. */
class JavadocCodesTest {

  private static final Pattern JAVADOC = Pattern.compile("(?ms)^ */\\*\\*.*?\\*/");
  private static final Pattern EXAMPLE_OR_LINK =
      Pattern.compile("(?s)<pre>.*?</pre>|\\{@link[^}]*}");
  private static final Pattern CODE = Pattern.compile("\\bDUR\\d\\w*");

  @Test
  void publicJavadoc_hasNoBareCode() {
    List<Page> sources =
        Page.withSuffix(".java").stream()
            .filter(JavadocCodesTest::isPublic)
            .filter(source -> !source.name().endsWith("/Problem.java"))
            .toList();

    assertThat(sources).hasSizeGreaterThan(100);
    assertThat(sources.stream().flatMap(JavadocCodesTest::bareCodes))
        .as("codes to replace with {@link Problem#NAME}")
        .isEmpty();
  }

  private static boolean isPublic(Page source) {
    return source.name().matches("(fence-|modules/)[^/]+/src/main/java/.*")
        && !source.name().contains("/internal/")
        && (source.name().endsWith("-info.java") || source.text().contains("\npublic "));
  }

  private static Stream<String> bareCodes(Page source) {
    return JAVADOC
        .matcher(source.text())
        .results()
        .map(comment -> EXAMPLE_OR_LINK.matcher(comment.group()).replaceAll(""))
        .flatMap(text -> CODE.matcher(text).results())
        .map(code -> source + ": " + code.group());
  }
}

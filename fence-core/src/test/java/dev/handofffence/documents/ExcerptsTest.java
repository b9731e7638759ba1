package dev.handofffence.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.documents.Page.Block;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that the documentation's excerpts from the example application match its source files,
 * ignoring whitespace, imports and Java comments.
 */
class ExcerptsTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "main/java/dev/handofffence/shop/SendPayout.java",
        "main/resources/db/migration/V2__payouts.sql",
        "test/java/dev/handofffence/shop/JdbcSendPayout.java"
      })
  void excerpts_matchTheSource(String file) throws IOException {
    Path source = Page.REPOSITORY.resolve("consumer-it/src").resolve(file);
    List<String> excerpts =
        Page.all().stream()
            .flatMap(page -> page.blocks().stream())
            .filter(block -> Path.of(block.file()).endsWith(source.getFileName()))
            .map(Block::text)
            .map(ExcerptsTest::normalize)
            .toList();

    assertThat(excerpts).isNotEmpty();
    assertThat(normalize(Files.readString(source))).contains(excerpts);
  }

  private static String normalize(String code) {
    return code.replaceAll("(?m)^(package|import) .*|/\\*(?s:.*?)\\*/|//.*|\\s", "");
  }
}

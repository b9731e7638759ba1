package dev.handofffence.shop;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Limits the amount of code that a plain Java application needs to use the library. */
class ShopSizeTest {

  private static final Path SOURCES = Path.of("src/main/java/dev/handofffence/shop");
  private static final Pattern NOT_CODE = Pattern.compile("\\s*(//|/?\\*|import |package ).*|\\s*");

  @Test
  void integration_hasAtMostSixtyLines() throws IOException {
    long lines = 0;
    for (String file : List.of("Charge", "ChargeCard", "Orders", "Shop")) {
      lines +=
          Files.readAllLines(SOURCES.resolve(file + ".java")).stream()
              .filter(line -> !NOT_CODE.matcher(line).matches())
              .count();
    }

    assertThat(lines).isBetween(30L, 60L);
  }
}

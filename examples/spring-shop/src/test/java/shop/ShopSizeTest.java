package shop;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Limits the amount of code that a Spring Boot application needs. */
class ShopSizeTest {

  private static final Path MAIN = Path.of("src/main");
  private static final Pattern NOT_CODE =
      Pattern.compile("\\s*(//|#|/?\\*|import |package ).*|\\s*");

  private static long lines(String... files) throws IOException {
    long lines = 0;
    for (String file : files) {
      lines +=
          Files.readAllLines(MAIN.resolve(file)).stream()
              .filter(line -> !NOT_CODE.matcher(line).matches())
              .count();
    }
    return lines;
  }

  @Test
  void mainClassAndConfiguration_haveAtMostTenLines() throws IOException {
    assertThat(lines("java/shop/ShopApplication.java", "resources/application.yml"))
        .isBetween(5L, 10L);
  }

  @Test
  void chargeRefundAndReceipt_haveAtMostFiftyLines() throws IOException {
    assertThat(lines("java/shop/Payments.java", "java/shop/Receipts.java")).isBetween(20L, 50L);
  }
}

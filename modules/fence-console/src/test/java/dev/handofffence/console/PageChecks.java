package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.ColorScheme;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/** Accessibility and layout checks across color schemes and viewport widths. */
final class PageChecks {

  static final Path SCREENSHOTS = Path.of("target/screenshots");

  /**
   * A viewport width in pixels and a color scheme. A width of 640 corresponds to a desktop browser
   * at 200% zoom. A width of 320 corresponds to a phone, or to 400% zoom.
   */
  private record View(int width, ColorScheme scheme) {}

  private static final List<View> VIEWS =
      List.of(
          new View(1280, ColorScheme.LIGHT),
          new View(1280, ColorScheme.DARK),
          new View(640, ColorScheme.DARK),
          new View(320, ColorScheme.LIGHT));

  private static final int HEIGHT = 640;

  /** The source code of axe-core, a JavaScript library that finds accessibility violations. */
  private static final String AXE = axe();

  private static final String FIND_VIOLATIONS =
      """
      axe.run({resultTypes: ['violations']}).then(found => found.violations.map(
          violation => violation.help + ': ' + violation.nodes.map(node => node.html).join(' ')))
      """;

  private PageChecks() {}

  /**
   * Asserts for each entry in {@link #VIEWS} that the page has no accessibility violations and does
   * not scroll horizontally. Also saves a screenshot of each view, with a file name that starts
   * with {@code name}.
   */
  static void verify(Page page, String name) {
    page.evaluate(AXE);
    for (View view : VIEWS) {
      page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(view.scheme()));
      page.setViewportSize(view.width(), HEIGHT);
      String viewName =
          name + "-" + view.scheme().name().toLowerCase(Locale.ROOT) + "-" + view.width();
      assertThat(page.evaluate("document.documentElement.scrollWidth"))
          .as("width of " + viewName)
          .isEqualTo(view.width());
      assertThat((List<?>) page.evaluate(FIND_VIOLATIONS)).as(viewName).isEmpty();
      page.screenshot(
          new Page.ScreenshotOptions()
              .setFullPage(true)
              .setPath(SCREENSHOTS.resolve(viewName + ".png")));
    }
  }

  private static String axe() {
    try (InputStream script = PageChecks.class.getResourceAsStream("/axe.min.js")) {
      return new String(
          Objects.requireNonNull(script, "axe.min.js").readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

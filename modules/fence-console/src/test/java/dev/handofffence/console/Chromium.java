package dev.handofffence.console;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/**
 * The browser of this machine, driven by Playwright with the Node.js of this machine. Installs
 * nothing: where one of them is missing, the tests are left out.
 *
 * <p>{@code -Dfence.browser=required} makes them fail instead, and so does the path of a browser
 * that is not on the {@code PATH}.
 */
final class Chromium implements AutoCloseable {

  private static final String SETTING = System.getProperty("fence.browser", "");
  private static final int OLDEST_NODE = 20;
  private static final double PATIENCE_MILLIS = 300_000;

  private final Playwright playwright;
  private final Browser browser;

  private Chromium(Playwright playwright, Browser browser) {
    this.playwright = playwright;
    this.browser = browser;
  }

  static Chromium start() {
    Path program =
        SETTING.isEmpty() || SETTING.equals("required")
            ? onPath("chromium", "chromium-browser", "google-chrome")
                .orElseGet(() -> leaveOut("Chromium"))
            : Path.of(SETTING);
    Path node =
        onPath("node", "node.exe")
            .filter(Chromium::isNewEnough)
            .orElseGet(() -> leaveOut("Node.js " + OLDEST_NODE + " or newer"));
    PlaywrightAssertions.setDefaultAssertionTimeout(PATIENCE_MILLIS);
    Playwright playwright =
        Playwright.create(
            new Playwright.CreateOptions()
                .setEnv(
                    Map.of(
                        "PLAYWRIGHT_NODEJS_PATH",
                        node.toString(),
                        "PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD",
                        "1")));
    return new Chromium(
        playwright,
        playwright
            .chromium()
            .launch(
                new BrowserType.LaunchOptions()
                    .setExecutablePath(program)
                    .setArgs(List.of("--disable-background-networking", "--disable-gpu"))));
  }

  private static Path leaveOut(String missing) {
    String message = "The console's browser tests need " + missing + " on the PATH";
    if (!SETTING.isEmpty()) {
      throw new IllegalStateException(message);
    }
    System.out.println(message + " and were left out.");
    return Assumptions.abort(message);
  }

  private static Optional<Path> onPath(String... names) {
    return Stream.of(names)
        .flatMap(
            name ->
                Stream.of(System.getenv("PATH").split(File.pathSeparator))
                    .map(folder -> Path.of(folder, name)))
        .filter(Files::isExecutable)
        .findFirst();
  }

  private static boolean isNewEnough(Path node) {
    try {
      Process version = new ProcessBuilder(node.toString(), "--version").start();
      String text = new String(version.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return Integer.parseInt(text.substring(1, text.indexOf('.'))) >= OLDEST_NODE;
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Opens a window of its own, with its own settings and rights. */
  BrowserContext open(Browser.NewContextOptions options) {
    BrowserContext context = browser.newContext(options);
    context.setDefaultTimeout(PATIENCE_MILLIS);
    return context;
  }

  @Override
  public void close() {
    playwright.close();
  }
}

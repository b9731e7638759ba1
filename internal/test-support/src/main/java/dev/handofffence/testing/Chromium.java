package dev.handofffence.testing;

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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;

/**
 * Controls a locally installed Chromium through Playwright, which also requires Node.js.
 *
 * <p>All instances in a JVM share one browser, which ends with the JVM. Each instance closes only
 * its own contexts. Not thread-safe.
 *
 * <p>By default, a browser test is skipped if either program is missing. To make the test fail
 * instead, set the system property {@code fence.browser} to {@code required} or to the path of a
 * browser.
 */
public final class Chromium implements AutoCloseable {

  private static final String BROWSER_PROPERTY = System.getProperty("fence.browser", "");
  private static final int MIN_NODE_VERSION = 20;
  private static final double TIMEOUT_MILLIS =
      Integer.getInteger("fence.browser.timeoutMillis", 300_000);

  private static @Nullable Browser shared;

  private final Browser browser;
  private final List<BrowserContext> contexts = new ArrayList<>();

  private Chromium(Browser browser) {
    this.browser = browser;
  }

  public static synchronized Chromium start() {
    if (shared == null || !shared.isConnected()) {
      shared = launch();
    }
    return new Chromium(shared);
  }

  private static Browser launch() {
    Path executable =
        BROWSER_PROPERTY.isEmpty() || BROWSER_PROPERTY.equals("required")
            ? onPath("chromium", "chromium-browser", "google-chrome")
                .orElseGet(() -> skipOrFail("Chromium"))
            : Path.of(BROWSER_PROPERTY);
    Path node =
        onPath("node", "node.exe")
            .filter(Chromium::isNewEnough)
            .orElseGet(() -> skipOrFail("Node.js " + MIN_NODE_VERSION + " or newer"));
    PlaywrightAssertions.setDefaultAssertionTimeout(TIMEOUT_MILLIS);
    Playwright playwright =
        Playwright.create(
            new Playwright.CreateOptions()
                .setEnv(
                    Map.of(
                        "PLAYWRIGHT_NODEJS_PATH",
                        node.toString(),
                        "PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD",
                        "1")));
    return playwright
        .chromium()
        .launch(
            new BrowserType.LaunchOptions()
                .setExecutablePath(executable)
                .setArgs(List.of("--disable-background-networking", "--disable-gpu")));
  }

  private static Path skipOrFail(String missing) {
    String message = "The console's browser tests need " + missing + " on the PATH";
    if (!BROWSER_PROPERTY.isEmpty()) {
      throw new IllegalStateException(message);
    }
    System.out.println(message + " and were skipped.");
    return Assumptions.abort(message);
  }

  private static Optional<Path> onPath(String... names) {
    return Stream.of(names)
        .flatMap(name ->
            Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .map(folder -> Path.of(folder, name)))
        .filter(Files::isExecutable)
        .findFirst();
  }

  private static boolean isNewEnough(Path node) {
    try {
      Process version = new ProcessBuilder(node.toString(), "--version").start();
      String text = new String(version.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return Integer.parseInt(text.substring(1, text.indexOf('.'))) >= MIN_NODE_VERSION;
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Opens an isolated browser context. */
  public BrowserContext open(Browser.NewContextOptions options) {
    BrowserContext context = browser.newContext(options);
    context.setDefaultTimeout(TIMEOUT_MILLIS);
    contexts.add(context);
    return context;
  }

  @Override
  public void close() {
    contexts.forEach(BrowserContext::close);
  }
}

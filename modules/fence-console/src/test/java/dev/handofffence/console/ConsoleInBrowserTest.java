package dev.handofffence.console;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ColorScheme;
import com.microsoft.playwright.options.ScreenshotType;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The console as people use it, in a browser. */
class ConsoleInBrowserTest {

  private static final int MOST_STOPS = 50;
  private static final int WIDTH_OF_PICTURE = 1100;
  private static final int HEIGHT_OF_PICTURE = 925;
  private static final int QUALITY_OF_PICTURE = 80;

  private static Chromium chromium;
  private static ConsoleFixture scene;

  /** A window that the tests share which only read: opening one takes longer than a page. */
  private static Page reader;

  @BeforeAll
  static void open() {
    chromium = Chromium.start();
    scene = new ConsoleFixture();
    BusyShop.open(scene);
    reader = open("olga", options().setBypassCSP(true)).newPage();
  }

  @AfterAll
  static void close() {
    if (scene != null) {
      scene.close();
      chromium.close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void lostAnswer_isFoundByItsOrderNumberAndSettled(boolean hasScripts) {
    String key = hasScripts ? "order-5001" : "order-5002";
    scene.inDoubt(key);
    try (BrowserContext context = open("anna", options().setJavaScriptEnabled(hasScripts))) {
      Page page = context.newPage();
      page.navigate(scene.url("/"));
      field(page, "Key or id").fill(key);
      button(page, "Find").click();
      assertThat(page.getByText("Only a person can find out what happened")).isVisible();

      choice(page, "The effect happened").check();
      field(page, "What the provider answered").fill("ch_17");
      field(page, "Why").fill("The charge is in the dashboard");
      button(page, "Decide").click();

      assertSettled(page);
    }
  }

  @Test
  void lostAnswer_isFoundAndSettledWithTheKeyboardAlone() {
    scene.inDoubt("order-5003");
    try (BrowserContext context = open("anna", options())) {
      Page page = context.newPage();
      page.navigate(scene.url("/"));
      type(page, field(page, "Key or id"), "order-5003");
      page.keyboard().press("Enter");
      assertThat(page.getByText("Only a person can find out what happened")).isVisible();

      tabTo(page, choice(page, "The effect happened"));
      page.keyboard().press("Space");
      type(page, field(page, "What the provider answered"), "ch_17");
      type(page, field(page, "Why"), "The charge is in the dashboard");
      tabTo(page, button(page, "Decide"));
      page.keyboard().press("Enter");

      assertSettled(page);
    }
  }

  @Test
  void refusedDecision_saysWhyAndKeepsWhatWasTyped() {
    scene.inDoubt("order-5004");
    try (BrowserContext context = open("anna", options().setBypassCSP(true))) {
      Page page = context.newPage();
      page.navigate(scene.url("/work?q=order-5004"));
      choice(page, "The effect happened").check();
      field(page, "Why").fill("The charge is in the dashboard");
      button(page, "Decide").click();

      assertThat(page.getByRole(AriaRole.STATUS)).containsText("say what the provider answered");
      assertThat(field(page, "Why")).hasValue("The charge is in the dashboard");
      PageChecks.at(page, "refused");
      field(page, "What the provider answered").fill("ch_17");
      button(page, "Decide").click();
      assertSettled(page);
    }
  }

  private static void assertSettled(Page page) {
    assertThat(page.getByRole(AriaRole.STATUS)).hasText("Your decision is recorded.");
    assertThat(page.getByText("anna: The charge is in the dashboard")).isVisible();
    assertThat(page.locator(".situation")).hasText("succeeded The effect happened.");
  }

  private static void type(Page page, Locator field, String text) {
    tabTo(page, field);
    page.keyboard().type(text);
  }

  private static void tabTo(Page page, Locator target) {
    for (int stop = 0; stop < MOST_STOPS; stop++) {
      page.keyboard().press("Tab");
      if (target.and(page.locator(":focus")).count() == 1) {
        return;
      }
    }
    fail("The tabulator does not lead to %s", target);
  }

  @ParameterizedTest
  @CsvSource({
    "workers, /workers",
    "needs-attention, /",
    "work, /work",
    "no-work, /work?state=canceled",
    "suspended, /work?q=order-4711",
    "failed, /work?q=order-4712",
    "succeeded, /work?q=order-89",
    "long-key, /work?q=" + BusyShop.LONG_KEY,
    "contracts, /contracts",
    "store, /store",
    "no-page, /other"
  })
  void everyPage_canBeReadByEveryone(String name, String path) {
    reader.navigate(scene.url(path));
    reader.locator("details").all().forEach(Locator::click);
    PageChecks.at(reader, name);
  }

  @Test
  void pagesOfAnEmptyStoreAndOfAViewer_canBeReadByEveryone() {
    try (ConsoleFixture empty = new ConsoleFixture();
        BrowserContext context = open("vera", options().setBypassCSP(true))) {
      Page page = context.newPage();
      for (String name : List.of("needs-attention", "contracts", "workers")) {
        page.navigate(empty.url(name.equals("needs-attention") ? "/" : "/" + name));
        PageChecks.at(page, "empty-" + name);
      }
      page.navigate(scene.url("/work?q=order-4711"));
      PageChecks.at(page, "viewer");
      page.navigate(scene.url("/workers"));
      PageChecks.at(page, "viewer-workers");
    }
  }

  @Test
  void allThatFailedInTheLastHour_runAgainInThreePages() {
    try (BrowserContext context = open("anna", options().setBypassCSP(true))) {
      Page page = context.newPage();
      page.navigate(scene.url("/"));
      link(page, "those of the last hour").click();
      PageChecks.at(page, "many");

      choice(page, "Run them now").check();
      field(page, "Why").fill("The provider accepts cards again");
      button(page, "See what would happen").click();
      PageChecks.at(page, "many-preview");

      button(page, "Run them now").click();
      assertThat(page.getByRole(AriaRole.STATUS)).containsText("changed");
      PageChecks.at(page, "many-done");
    }
  }

  @Test
  void workOfBeforeARestore_isReleasedInThreePages() {
    try (ConsoleFixture restored = new ConsoleFixture();
        BrowserContext context = open("anna", options().setBypassCSP(true))) {
      restored.queue().enqueueAndCommit(ConsoleFixture.CHARGE.request("order-1", "a note"));
      restored.restore();
      Page page = context.newPage();
      page.navigate(restored.url("/"));
      link(page, "Workers").click();
      link(page, "lock out all workers that were started before").click();
      PageChecks.at(page, "restored");

      choice(page, "Yes").check();
      field(page, "Why").fill("The provider has been asked");
      button(page, "Release").click();

      assertThat(page.getByRole(AriaRole.STATUS)).hasText("1 Work released");
      PageChecks.at(page, "released");
    }
  }

  /** With {@code -Dfence.docs.write=true} the pictures go into the documents. */
  @ParameterizedTest
  @CsvSource({"LIGHT, console.webp", "DARK, console-dark.webp"})
  void pictureOfTheConsole_isMade(ColorScheme scheme, String name) {
    Path folder =
        Boolean.getBoolean("fence.docs.write") ? Path.of("../../docs/images") : PageChecks.PICTURES;
    Browser.NewContextOptions screen =
        options()
            .setBypassCSP(true)
            .setColorScheme(scheme)
            .setViewportSize(WIDTH_OF_PICTURE, HEIGHT_OF_PICTURE)
            .setDeviceScaleFactor(2);
    try (BrowserContext context = open("anna", screen)) {
      Page page = context.newPage();
      page.navigate(scene.url("/work?q=order-4711"));
      choice(page, "The effect happened").check();
      field(page, "What the provider answered").fill("ch_3PqX");
      field(page, "Why").fill("The charge is in the provider's dashboard");
      field(page, "Why").blur();

      page.screenshot(
          new Page.ScreenshotOptions()
              .setType(ScreenshotType.WEBP)
              .setQuality(QUALITY_OF_PICTURE)
              .setStyle("body { font-family: Inter, system-ui }")
              .setFullPage(true)
              .setClip(0, 0, WIDTH_OF_PICTURE, HEIGHT_OF_PICTURE)
              .setPath(folder.resolve(name)));
    }
  }

  private static BrowserContext open(String user, Browser.NewContextOptions options) {
    return chromium.open(options.setExtraHTTPHeaders(Map.of("X-User", user)));
  }

  private static Browser.NewContextOptions options() {
    return new Browser.NewContextOptions();
  }

  private static Locator link(Page page, String name) {
    return page.getByRole(AriaRole.LINK, new Page.GetByRoleOptions().setName(name).setExact(true));
  }

  private static Locator field(Page page, String label) {
    return page.getByLabel(label, new Page.GetByLabelOptions().setExact(true));
  }

  private static Locator choice(Page page, String begin) {
    return page.getByRole(
        AriaRole.RADIO, new Page.GetByRoleOptions().setName(Pattern.compile("^" + begin)));
  }

  private static Locator button(Page page, String name) {
    return page.getByRole(
        AriaRole.BUTTON, new Page.GetByRoleOptions().setName(name).setExact(true));
  }
}

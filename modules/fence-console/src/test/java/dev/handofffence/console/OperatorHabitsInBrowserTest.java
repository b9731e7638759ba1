package dev.handofffence.console;

import static dev.handofffence.console.ConsoleFixture.CHARGE;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.LocatorAssertions;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.BoundingBox;
import dev.handofffence.Outcome;
import dev.handofffence.Schedule;
import dev.handofffence.testing.Chromium;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what only a browser does: double clicks, reloads, the Back button, timers and layout. */
@Tag("slow")
class OperatorHabitsInBrowserTest {

  @AutoClose private final Chromium chromium = Chromium.start();
  @AutoClose private final ConsoleFixture console = new ConsoleFixture();

  private final List<String> urls = new ArrayList<>();
  private final Page page =
      chromium
          .open(new Browser.NewContextOptions().setExtraHTTPHeaders(Map.of("X-User", "olga")))
          .newPage();

  @Test
  void shift_isNotMisledByThePages() throws SQLException {
    page.onRequest(request -> urls.add(request.url()));
    page.clock().install();
    for (String key : List.of("order-101", "order-101-again")) {
      console.queue().enqueueAndCommit(CHARGE.request(key, "").label("customer", "jo@example.com"));
    }

    searchOnTheOverview();
    cancelAndGoBack();
    doubleClickOnRunNow();

    assertThat(urls).noneMatch(url -> url.contains("example.com") || url.contains("order-101"));
  }

  private void searchOnTheOverview() {
    page.navigate(console.url("/"));
    page.evaluate("document.body.id = 'first'");
    page.clock().fastForward(31_000);
    page.locator("body:not(#first) .overview").waitFor();
    page.waitForLoadState();

    Locator search = page.getByRole(AriaRole.SEARCHBOX);
    search.fill("jo@example.com");
    page.clock().fastForward(31_000);
    search.blur();
    page.clock().fastForward(31_000);
    search.press("Enter");
    PlaywrightAssertions.assertThat(page.locator("main")).containsText("2 jobs match");
    assertThat(urls).filteredOn(console.url("/")::equals).as("one refresh").hasSize(2);
  }

  private void cancelAndGoBack() {
    page.getByLabel("Select order-101-again").check();
    Locators.radioButton(page, "Reschedule jobs").check();
    Locators.button(page, "Preview selected jobs").click();
    notice().containsText("enter the new start time");
    assertThat(page.getByLabel("Select order-101-again").isChecked()).isTrue();

    Locators.radioButton(page, "Cancel jobs").check();
    Locators.button(page, "Preview selected jobs").click();
    page.locator("#confirmation").waitFor();
    Locators.confirm(page, "ordered twice");
    notice().containsText("1 job changed");
    page.reload();
    notice().containsText("1 job changed");

    page.goBack();
    assertThat(page.locator("h1").innerText()).isEqualTo("Preview: Cancel jobs");
    Locators.confirm(page, "did that work?");
    notice().containsText("1 job changed");
    assertThat(console.query("SELECT count(*) FROM durable.operator_command")).isEqualTo("1");
  }

  private void doubleClickOnRunNow() throws SQLException {
    console
        .queue()
        .schedule(Schedule.every(Duration.ofDays(7), CHARGE.request("subscription-1", "")));
    page.navigate(console.url("/schedules"));
    Locators.button(page, "Run now subscription-1").click();
    page.getByLabel("Reason").fill("the customer asked");
    page.getByRole(AriaRole.CHECKBOX).check();
    BoundingBox button = page.locator("#confirmation button").boundingBox();
    try (Connection lock = console.connect()) {
      lock.setAutoCommit(false);
      lock.createStatement().execute("SELECT FROM durable.schedule FOR UPDATE");
      page.mouse().click(button.x + 5, button.y + 5);
      console.awaitBlockedSession();
      page.mouse().click(button.x + 5, button.y + 5);
      lock.rollback();
    }
    notice().containsText("A worker will now enqueue a job");
    assertThat(urls)
        .filteredOn(console.url("/schedules")::equals)
        .as("a visit, a preview and two clicks")
        .hasSize(4);

    console.runDue(CHARGE, Outcome.applied("ok"));
    console.sql(
        "UPDATE durable.schedule SET warning = 'DUR172: A run may have been added or dropped, because the timing was changed.'");
    page.reload();
    notice().containsText("A worker will now enqueue a job");
    page.screenshot(
        new Page.ScreenshotOptions()
            .setPath(PageChecks.SCREENSHOTS.resolve("schedule-with-warning.png")));
    assertThat(page.locator("td button").all())
        .hasSize(3)
        .allMatch(each -> each.boundingBox().height < 40);
    assertThat(page.locator("td[data-column=Status]").boundingBox().width).isGreaterThan(200);
    assertThat(page.locator(".scroll").evaluate("box => box.scrollWidth - box.clientWidth"))
        .isEqualTo(0);
  }

  private LocatorAssertions notice() {
    return PlaywrightAssertions.assertThat(page.locator(".notice").first());
  }
}

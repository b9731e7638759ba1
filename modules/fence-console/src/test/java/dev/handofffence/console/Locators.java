package dev.handofffence.console;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import java.util.regex.Pattern;

/** Playwright locators that find page elements by their ARIA role or label. */
final class Locators {

  private Locators() {}

  static Locator link(Page page, String name) {
    return page.getByRole(AriaRole.LINK, new Page.GetByRoleOptions().setName(name).setExact(true));
  }

  static Locator field(Page page, String label) {
    return page.getByLabel(label, new Page.GetByLabelOptions().setExact(true));
  }

  static Locator radioButton(Page page, String labelPrefix) {
    return page.getByRole(
        AriaRole.RADIO, new Page.GetByRoleOptions().setName(Pattern.compile("^" + labelPrefix)));
  }

  /** Fills in and submits the confirmation of a preview. */
  static void confirm(Page page, String reason) {
    Locator form = page.locator("#confirmation");
    form.getByLabel("Reason").fill(reason);
    form.getByRole(AriaRole.CHECKBOX).all().forEach(Locator::check);
    form.getByRole(AriaRole.BUTTON).click();
  }

  static Locator button(Page page, String name) {
    return page.getByRole(
        AriaRole.BUTTON, new Page.GetByRoleOptions().setName(name).setExact(true));
  }
}

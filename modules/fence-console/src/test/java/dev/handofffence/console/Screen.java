package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.ElementHandle;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import dev.handofffence.testing.Chromium;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * A page that Chromium has shown. Its text stays readable after its tab has moved on, but its links
 * and forms need {@link #keep}, because a new tab costs more than a page.
 */
final class Screen {

  private static final String READ =
      """
      () => {
        const texts = selector =>
            [...document.querySelectorAll(selector)].map(each => each.innerText.replace(/\\s+/g, ' ').trim());
        return {
          html: document.documentElement.outerHTML,
          text: texts('body')[0],
          notice: texts('p.notice')[0] ?? '',
          keys: texts('div.job a:first-of-type'),
          rows: texts('th[scope=row]'),
          url: location.href,
          status: performance.getEntriesByType('navigation')[0].responseStatus
        };
      }
      """;

  /** Finds the first element whose words, including those for screen readers, match a text. */
  private static final String FIND =
      """
      ([selector, text, isPrefix]) => [...document.querySelectorAll(selector)].find(element => {
        const nodes = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
        let words = '';
        while (nodes.nextNode()) words += ' ' + nodes.currentNode.data;
        words = words.replace(/\\s+/g, ' ').trim();
        return isPrefix ? words.startsWith(text) : words === text;
      })
      """;

  /** A filled-in form, which can be sent any number of times. */
  record Form(Screen screen, ElementHandle button) {

    /** Enters a value as a user does, which requires that the field is visible. */
    Form enter(String name, String value) {
      ElementHandle form = button.evaluateHandle("button => button.form").asElement();
      ElementHandle field = form.querySelector("[name='%s']".formatted(name));
      assertThat(field).as(() -> "the field " + name + " in: " + screen.text()).isNotNull();
      switch ((String) field.evaluate("field => field.type")) {
        case "radio", "checkbox" ->
            form.querySelector("[name='%s'][value='%s']".formatted(name, value)).check();
        case "select-one" -> field.selectOption(value);
        default -> field.fill(value);
      }
      return this;
    }

    Screen send() {
      return screen.follow(validated());
    }

    /** Sends the form to a new tab, and returns at once. The supplier waits for the answer. */
    Supplier<Screen> start() {
      return screen.clickInNewTab(validated());
    }

    private ElementHandle validated() {
      assertThat(refusedField()).as("a field that the browser refuses").isNull();
      return button;
    }

    String refusedField() {
      return (String)
          button.evaluate(
              "({form}) => form.noValidate ? null : form.querySelector(':invalid:not(fieldset)')?.name");
    }
  }

  /**
   * A user's browser, which opens each address in the same tab until a screen keeps it. All tests
   * share it, because a new window takes Chromium about a second.
   */
  static final class Session {
    private static final Map<String, Session> USERS = new HashMap<>();

    private final BrowserContext context;
    private Page tab;

    private Session(String user) {
      context =
          Chromium.start()
              .open(new Browser.NewContextOptions().setExtraHTTPHeaders(Map.of("X-User", user)));
    }

    static Session of(String user) {
      return USERS.computeIfAbsent(user, Session::new);
    }

    /** Leaves each user one tab, whose page no longer refreshes itself. */
    static void reset() {
      for (Session session : USERS.values()) {
        List<Page> tabs = session.context.pages();
        tabs.stream().skip(1).forEach(Page::close);
        session.tab = tabs.get(0);
        session.tab.evaluate(
            "for (let timer = setTimeout(() => {}); timer > 0; timer--) clearTimeout(timer)");
      }
    }

    Screen open(String url) {
      if (tab == null) {
        tab = context.newPage();
      }
      tab.navigate(url);
      return new Screen(this, tab);
    }
  }

  private final Session session;
  private final Page page;
  private final Map<?, ?> content;
  private boolean isKept;

  private Screen(Session session, Page page) {
    this.session = session;
    this.page = page;
    page.waitForLoadState();
    this.content = (Map<?, ?>) page.evaluate(READ);
  }

  /** Leaves this page open. Its links and forms then open in new tabs. */
  Screen keep() {
    isKept = true;
    if (page.equals(session.tab)) {
      session.tab = null;
    }
    return this;
  }

  Page page() {
    assertThat(page.url()).as("the tab of a screen that was not kept").isEqualTo(url());
    return page;
  }

  String html() {
    return (String) content.get("html");
  }

  /** Returns the visible text. */
  String text() {
    return (String) content.get("text");
  }

  /** Returns the text of the first message box. */
  String notice() {
    return (String) content.get("notice");
  }

  /** Returns the keys in the list of jobs. */
  List<String> keys() {
    return texts("keys");
  }

  /** Returns the first cell of each row of the tables. */
  List<String> rows() {
    return texts("rows");
  }

  private List<String> texts(String name) {
    return ((List<?>) content.get(name)).stream().map(String.class::cast).toList();
  }

  String url() {
    return (String) content.get("url");
  }

  /** Returns what a field contains, or which of its choices is selected. */
  String value(String name) {
    return page()
        .locator("[name='%s']:not([type=hidden], [type=radio]:not(:checked))".formatted(name))
        .last()
        .inputValue();
  }

  int status() {
    return (Integer) content.get("status");
  }

  /** Reloads the page, which must not send a form again. */
  Screen reload() {
    assertThat(page().reload().request().method()).as("the method of a reload").isEqualTo("GET");
    return new Screen(session, page);
  }

  Screen back() {
    page().goBack();
    return new Screen(session, page);
  }

  /** Follows the first link with this text. */
  Screen click(String text) {
    return follow(find("a", text, false));
  }

  /** Presses the first button whose text has this prefix. The input is names and values. */
  Screen press(String button, String... input) {
    return form(button, input).send();
  }

  /** Selects all rows, and previews a bulk action on them. */
  Screen previewRows(String... input) {
    page().locator("[name^='row.']").all().forEach(Locator::check);
    return press("Preview selected jobs", input);
  }

  Form confirmation() {
    Form form = new Form(this, find("#confirmation button", "", true));
    page.locator("#confirmation [type=checkbox]").all().forEach(Locator::check);
    return form.enter("reason", "test");
  }

  Screen confirm() {
    return confirmation().send();
  }

  private Form form(String button, String... input) {
    Form form = new Form(this, find("button", button, true));
    for (int i = 0; i < input.length; i += 2) {
      form.enter(input[i], input[i + 1]);
    }
    return form;
  }

  /** Finds a link or a button, and unfolds the section that contains it. */
  private ElementHandle find(String selector, String text, boolean isPrefix) {
    ElementHandle found =
        page().evaluateHandle(FIND, List.of(selector, text, isPrefix)).asElement();
    assertThat(found).as(() -> selector + " " + text + " in: " + text()).isNotNull();
    found.evaluate("found => found.closest('details:not([open])')?.firstElementChild.click()");
    return found;
  }

  private Screen follow(ElementHandle control) {
    if (isKept) {
      return clickInNewTab(control).get();
    }
    control.click(); // waits until the next page begins to load
    return new Screen(session, page);
  }

  private Supplier<Screen> clickInNewTab(ElementHandle control) {
    String openTab =
        "(control, name) => { open('', name); (control.form ?? control).target = name; }";
    Page tab = page.waitForPopup(() -> control.evaluate(openTab, UUID.randomUUID().toString()));
    control.click();
    control.evaluate("control => (control.form ?? control).removeAttribute('target')");
    return () -> {
      tab.waitForURL(url -> !url.equals("about:blank"));
      return new Screen(session, tab);
    };
  }
}

package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpResponse;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A page that the user "olga" sees, whose links and forms a test can use without a browser. */
record Screen(ConsoleFixture console, HttpResponse<String> response) {

  private static final Pattern LINK = Pattern.compile("<a [^>]*?href=\"([^\"]*)\"[^>]*>(.*?)</a>");
  private static final Pattern FORM =
      Pattern.compile("<form [^>]*?action=\"([^\"]*)\".*?</form>", Pattern.DOTALL);
  private static final Pattern BUTTON =
      Pattern.compile("<button[^>]*?(?: name=\"(\\w+)\" value=\"(\\w+)\")?>(.*?)</button>");
  private static final Pattern HIDDEN =
      Pattern.compile("<input type=\"hidden\" name=\"([^\"]*)\" value=\"([^\"]*)\">");
  private static final Pattern ROW = Pattern.compile("name=\"(row\\.[^\"]*)\" value=\"([^\"]*)\"");

  /** A filled-in form, which can be sent any number of times. */
  record Form(ConsoleFixture console, String path, Map<String, String> fields) {
    Screen send() {
      return new Screen(console, console.follow("olga", console.post("olga", path, fields)));
    }
  }

  String html() {
    return response.body();
  }

  String text() {
    return text(html());
  }

  private static String text(String html) {
    return unescape(html.replaceAll("<[^>]*>", " ").replaceAll("\\s+", " ").strip());
  }

  private static String unescape(String html) {
    return html.replace("&#39;", "'").replace("&quot;", "\"").replace("&amp;", "&");
  }

  /** Returns the text of the first message box. */
  String notice() {
    Matcher box = Pattern.compile("<p class=\"notice.*?</p>").matcher(html());
    return box.find() ? text(box.group()) : "";
  }

  /** Returns the keys in the list of jobs. */
  List<String> keys() {
    return Pattern.compile("<div class=\"job\">.*?<a [^>]*>(.*?)</a>")
        .matcher(html())
        .results()
        .map(key -> key.group(1))
        .toList();
  }

  /** Follows the first link with this text. */
  Screen click(String text) {
    String href =
        LINK.matcher(html())
            .results()
            .filter(link -> text(link.group(2)).equals(text))
            .findFirst()
            .orElseThrow(() -> new AssertionError("No link " + text + " in: " + text()))
            .group(1);
    return console.open(unescape(href).substring(ConsoleFixture.BASE.length()));
  }

  /** Presses the first button whose text has this prefix. The input is names and values. */
  Screen press(String button, String... input) {
    return form(button, input).send();
  }

  /** Selects all rows, and previews a bulk action on them. */
  Screen previewRows(String... input) {
    Form form = form("Preview selected jobs", input);
    ROW.matcher(html()).results().forEach(row -> form.fields.put(row.group(1), row.group(2)));
    return form.send();
  }

  Form confirmation() {
    assertThat(html()).as(text()).contains("id=\"confirmation\"");
    return fill(
        html().substring(html().indexOf("<form id=\"confirmation\"")),
        "",
        "reason",
        "test",
        "understood",
        "yes");
  }

  Screen confirm() {
    return confirmation().send();
  }

  private Form form(String label, String[] input) {
    return fill(html(), label, input);
  }

  private Form fill(String html, String label, String... input) {
    for (MatchResult form : FORM.matcher(html).results().toList()) {
      for (MatchResult button : BUTTON.matcher(form.group()).results().toList()) {
        if (text(button.group(3)).startsWith(label)) {
          Map<String, String> fields = new LinkedHashMap<>();
          HIDDEN
              .matcher(form.group())
              .results()
              .forEach(field -> fields.put(field.group(1), unescape(field.group(2))));
          if (button.group(1) != null) {
            fields.put(button.group(1), button.group(2));
          }
          for (int i = 0; i < input.length; i += 2) {
            fields.put(input[i], input[i + 1]);
          }
          return new Form(console, form.group(1).substring(ConsoleFixture.BASE.length()), fields);
        }
      }
    }
    throw new AssertionError("No button " + label + " in: " + text());
  }
}

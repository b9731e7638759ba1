package dev.handofffence.console;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Markup. The only ways to make it are templates of this package, into which every other value goes
 * escaped.
 */
record Html(String markup) {

  static final Html NOTHING = new Html("");

  private static final String PLACE = "{}";

  /**
   * Fills a template: each {@code {}} takes the next value. Markup, and lists of it, go in as they
   * are, an empty {@code Optional} as nothing, all else as text, which is also safe between the
   * quotes of an attribute.
   *
   * @param template a constant of the program, never data
   */
  static Html of(String template, Object... values) {
    StringBuilder markup = new StringBuilder();
    int from = 0;
    for (Object value : values) {
      int place = template.indexOf(PLACE, from);
      if (place < 0) {
        throw new IllegalArgumentException("More values than places: " + template);
      }
      markup.append(template, from, place);
      append(markup, value);
      from = place + PLACE.length();
    }
    if (template.indexOf(PLACE, from) >= 0) {
      throw new IllegalArgumentException("More places than values: " + template);
    }
    return new Html(markup.append(template, from, template.length()).toString());
  }

  /** Returns hidden fields of a form. */
  static List<Html> hidden(Map<String, String> fields) {
    return fields.entrySet().stream()
        .map(
            field ->
                of(
                    "<input type=\"hidden\" name=\"{}\" value=\"{}\">\n",
                    field.getKey(),
                    field.getValue()))
        .toList();
  }

  private static void append(StringBuilder markup, Object value) {
    if (value instanceof Html html) {
      markup.append(html.markup());
    } else if (value instanceof Iterable<?> list) {
      list.forEach(item -> append(markup, item));
    } else if (value instanceof Optional<?> optional) {
      optional.ifPresent(present -> append(markup, present));
    } else {
      escape(markup, value.toString());
    }
  }

  private static void escape(StringBuilder markup, String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      switch (c) {
        case '&' -> markup.append("&amp;");
        case '<' -> markup.append("&lt;");
        case '>' -> markup.append("&gt;");
        case '"' -> markup.append("&quot;");
        case '\'' -> markup.append("&#39;");
        default -> markup.append(c);
      }
    }
  }

  @Override
  public String toString() {
    return markup;
  }
}

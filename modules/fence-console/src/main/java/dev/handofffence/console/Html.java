package dev.handofffence.console;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** HTML built from templates that escape their arguments. */
record Html(String markup) {

  static final Html EMPTY = new Html("");

  private static final String PLACEHOLDER = "{}";

  /**
   * Replaces each {@code {}} with the next value. {@code Html} values are inserted unchanged,
   * iterables and optionals are flattened, and other values are escaped for use in text or quoted
   * attributes.
   *
   * @param template a constant; never user input
   */
  static Html of(String template, Object... values) {
    StringBuilder markup = new StringBuilder();
    int from = 0;
    for (Object value : values) {
      int index = template.indexOf(PLACEHOLDER, from);
      if (index < 0) {
        throw new IllegalArgumentException("More values than placeholders: " + template);
      }
      markup.append(template, from, index);
      append(markup, value);
      from = index + PLACEHOLDER.length();
    }
    if (template.indexOf(PLACEHOLDER, from) >= 0) {
      throw new IllegalArgumentException("More placeholders than values: " + template);
    }
    return new Html(markup.append(template, from, template.length()).toString());
  }

  static Html button(String action, String label) {
    return of("<button name=\"action\" value=\"{}\">{}</button>", action, label);
  }

  /** Renders a button of a table row. Screen readers also announce what the row is about. */
  static Html button(String action, String label, String target) {
    return of(
        "<button name=\"action\" value=\"{}\">{}<span class=\"sr-only\"> {}</span></button>",
        action,
        label,
        target);
  }

  static List<Html> hidden(Map<String, String> fields) {
    return fields.entrySet().stream()
        .map(field ->
            of(
                "<input type=\"hidden\" name=\"{}\" value=\"{}\">\n",
                field.getKey(),
                field.getValue()))
        .toList();
  }

  private static void append(StringBuilder markup, Object value) {
    switch (value) {
      case Html html -> markup.append(html.markup());
      case Iterable<?> list -> list.forEach(item -> append(markup, item));
      case Optional<?> optional -> optional.ifPresent(present -> append(markup, present));
      default -> escape(markup, value.toString());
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

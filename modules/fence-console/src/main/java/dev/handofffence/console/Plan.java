package dev.handofffence.console;

import dev.handofffence.operator.Preview;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What an operator's action is about to do, as the page that asks for confirmation shows it.
 *
 * @param name the title of its preview
 * @param button the label of the button that confirms it
 * @param danger the warning of an action that can move money, assert a payment or stop billing
 * @param details what is affected, and how
 * @param pinned values that the confirmation form sends back, such as the jobs shown. The data can
 *     change before the operator confirms, and these limit the action to the preview.
 */
record Plan(
    String name, String button, Optional<Html> danger, Html details, Map<String, String> pinned) {

  /** The field with a digest of what must not change between the preview and its confirmation. */
  static final String BASIS = "basis";

  /** The field with the scopes in which the action is recorded. */
  static final String SCOPES = "scopes";

  /** The field with the number of changes, if there can be several. */
  static final String TOTAL = "total";

  static Plan harmless(String name, Html details) {
    return new Plan(name, name, Optional.empty(), details, Map.of());
  }

  static Plan dangerous(String name, String warning, Html details) {
    return new Plan(name, name, Optional.of(Html.of("{}", warning)), details, Map.of());
  }

  /**
   * Returns a copy that can be confirmed only while a new preview has the same warning and the same
   * values. Call it last. An action on jobs needs no such check, because it pins their revisions.
   */
  Plan boundTo(Object... values) {
    return pin(BASIS, Query.digest(name, danger, List.of(values)));
  }

  Plan inScopes(Stream<String> scopes) {
    return pin(SCOPES, scopes.distinct().collect(Collectors.joining(" ")));
  }

  Plan withTotal(long changes) {
    return pin(TOTAL, String.valueOf(changes));
  }

  Plan pin(String field, String value) {
    Map<String, String> fields = new HashMap<>(pinned);
    fields.put(field, value);
    return new Plan(name, button, danger, details, fields);
  }

  /**
   * Returns a copy whose warning and button say how many jobs are sent, if any.
   *
   * @param when text that says when they are sent, and is appended to both; may be empty
   */
  Plan sending(Preview preview, String when) {
    if (preview.sent() == 0) {
      return this;
    }
    return new Plan(name, preview.sendingLabel().orElseThrow() + when, danger, details, pinned)
        .beginningWith(preview.sendingSummary().orElseThrow() + when + ".");
  }

  /** Returns a copy whose warning has this sentence as its headline. */
  Plan beginningWith(String headline) {
    Html warning = Html.of("<strong>{}</strong> {}", headline, danger);
    return new Plan(name, button, Optional.of(warning), details, pinned);
  }
}

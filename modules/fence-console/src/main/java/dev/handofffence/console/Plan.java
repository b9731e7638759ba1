package dev.handofffence.console;

import java.util.Map;
import java.util.Optional;

/**
 * What an action is about to do.
 *
 * @param name the label of the button that confirms it
 * @param danger the warning of an action that can move money, assert a payment or stop billing
 * @param details what is affected, and how
 * @param pinned form fields that limit the action to what the preview has shown
 */
record Plan(String name, Optional<String> danger, Html details, Map<String, String> pinned) {

  static Plan harmless(String name, Html details) {
    return new Plan(name, Optional.empty(), details, Map.of());
  }

  static Plan dangerous(String name, String warning, Html details) {
    return new Plan(name, Optional.of(warning), details, Map.of());
  }

  Plan pin(String field, String value) {
    return new Plan(name, danger, details, Map.of(field, value));
  }
}

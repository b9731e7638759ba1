package dev.handofffence.cli;

import java.util.Map;

/** The library's refusals name a setting, to which the CLI adds its own way of giving it. */
final class OptionHints {

  static final Map<String, String> BY_SETTING =
      Map.ofEntries(
          Map.entry("includingScheduled()", "--include-scheduled"),
          Map.entry("includingCanceled()", "--include-canceled"),
          Map.entry("includingRejected()", "--include-rejected"),
          Map.entry("as the outcome's reference", "--reference"),
          Map.entry(
              "Request a lookup for the jobs that need attention",
              "fence calls retry --needs-attention"),
          Map.entry("the start of the report's period", "--from"),
          Map.entry("Apply that record with a release", "fence settlement apply --release"),
          Map.entry("release its jobs without a record", "fence failover release --no-record"),
          Map.entry("each record to its own scope", "--scope"),
          Map.entry("releaseInAllScopes()", "--all-scopes"),
          Map.entry("forceEpochRotation()", "--force"),
          Map.entry("restoreEncryption()", "fence encrypt --was-encrypted"));

  private OptionHints() {}

  static String addTo(String message) {
    String text = message;
    for (Map.Entry<String, String> hint : BY_SETTING.entrySet()) {
      text = text.replace(hint.getKey(), hint.getKey() + " (" + hint.getValue() + ")");
    }
    return text;
  }
}

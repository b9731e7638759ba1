package dev.handofffence.testing;

import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Finds the API of the last release that has disappeared without an upgrade step. */
final class ReleasedApi {

  /** Matches the name of a type, or the type and the name of a member. */
  private static final Pattern NAME =
      Pattern.compile(
          "^public .*?(?:class|interface|enum|record) (?<type>[\\w.$]+)|(?<member>[\\w.$]+)(?:\\(|$)");

  private ReleasedApi() {}

  /**
   * Returns the names that the changelog's latest schema version should have, such as {@code
   * Work.key}. The name of a removed type also covers its members.
   *
   * @param released the snapshot of {@link PublicApi} at the last release
   * @param current that snapshot now
   */
  static List<String> unexplainedRemovals(String released, String current, String changelog) {
    Set<String> present = current.lines().map(ReleasedApi::signature).collect(Collectors.toSet());
    List<String> removed =
        released
            .lines()
            .map(ReleasedApi::signature)
            .filter(signature -> !present.contains(signature))
            .map(ReleasedApi::name)
            .distinct()
            .toList();
    String steps = changelog.split("(?m)^### ", -1)[1];
    return removed.stream()
        .filter(name -> removed.stream().noneMatch(type -> name.startsWith(type + ".")))
        .filter(name -> !Pattern.compile("`" + Pattern.quote(name) + "[`(]").matcher(steps).find())
        .toList();
  }

  /** Drops what a caller does not depend on. An inherited member is compared in its own type. */
  private static String signature(String line) {
    return line.replaceAll(" (abstract|default|@Provisional)\\b| implements \\(.*", "");
  }

  private static String name(String signature) {
    Matcher matcher = NAME.matcher(signature);
    if (!matcher.find()) {
      throw new IllegalArgumentException("Not a line of a snapshot: " + signature);
    }
    String name = matcher.group(matcher.group("type") == null ? "member" : "type");
    return name.replaceFirst("^([a-z0-9]+\\.)+", "").replace('$', '.');
  }
}

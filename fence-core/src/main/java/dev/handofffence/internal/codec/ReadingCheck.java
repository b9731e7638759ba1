package dev.handofffence.internal.codec;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.codec.JsonCodec.PropertyRules;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a decoded payload says everything that the stored one does. Suppose that a release
 * adds a discount, and a worker of the previous release claims the job. Decoding alone would drop
 * the discount, and the worker would charge the full amount.
 *
 * <p>The check encodes the value again, and looks for each stored value in that <em>copy</em>. It
 * thus covers every cause that the bytes can show, such as a removed field, a narrower type, a
 * changed constructor, a getter that computes another value, a list that is read as a set, or a
 * missing Jackson module. Not thread-safe.
 */
final class ReadingCheck<T> {

  private enum Kind {
    DROPPED(
        "is stored, but this release would drop it. If a newer release has added it, that release's"
            + " workers run the job. If it was renamed, add @JsonAlias with the old name. If it no"
            + " longer matters, name it in the class's @JsonIgnoreProperties."),
    CHANGED(
        "would be read with another value than the stored one. If a newer release has changed it,"
            + " that release's workers run the job. If a getter computes it, for example from the"
            + " clock, name it in the class's @JsonIgnoreProperties. Otherwise, restore how it is"
            + " read, or increase the contract's version and convert the old type with upgrade()."),
    REORDERED(
        "would be read in another order than the stored one. If a newer release has made it a list,"
            + " that release's workers run the job. Otherwise, read it as a list, or increase the"
            + " contract's version and convert the old type with upgrade()."),
    UNSTABLE(
        "is not stored, and would get another value in each attempt. Give it a constant default.");

    final String explanation;

    Kind(String explanation) {
      this.explanation = explanation;
    }
  }

  /** The path names properties of classes, but no map keys, which are application data. */
  private record Difference(String path, Kind kind) {
    Difference under(String parent) {
      return new Difference(parent + path, kind);
    }
  }

  private final JsonCodec<T> json;
  private final Map<String, Class<?>> classes = new HashMap<>();
  private final Map<Class<?>, PropertyRules> rules = new HashMap<>();

  ReadingCheck(JsonCodec<T> json) {
    this.json = json;
  }

  /** Returns the error for a value that is not what was stored. It names no value. */
  Optional<FenceException> refusal(String typeName, byte[] stored, T value) {
    return difference(stored, value)
        .map(found -> "The payload's " + typeName + found.path + " " + found.kind.explanation)
        .map(message -> new FenceException(Problem.CONTRACT_UNAVAILABLE, message));
  }

  /** Returns the path of the property for which {@link #refusal} refuses the value. */
  Optional<String> misreadPath(byte[] stored, T value) {
    return difference(stored, value).map(Difference::path);
  }

  private Optional<Difference> difference(byte[] stored, T value) {
    if (Arrays.equals(stored, json.encode(value))) {
      return Optional.empty();
    }
    Object copy =
        json.tree(json.encodeWithClasses(value, type -> classes.put(type.getName(), type)));
    Difference difference = compare(json.tree(stored), copy);
    if (difference == null) {
      // The copy can have more than was stored, such as the default of a new property.
      Difference unstable = compare(json.tree(json.encode(json.decode(stored))), copy);
      difference = unstable == null ? null : new Difference(unstable.path, Kind.UNSTABLE);
    }
    return Optional.ofNullable(difference);
  }

  private @Nullable Difference compare(@Nullable Object stored, @Nullable Object copy) {
    if (stored instanceof Map<?, ?> members && copy instanceof Map<?, ?> copies) {
      return compareMembers(members, copies);
    } else if (stored instanceof List<?> elements
        && copy instanceof List<?> copies
        && elements.size() == copies.size()) {
      return compareElements(elements, copies);
    } else if (stored instanceof Number && copy instanceof Number) {
      return new BigDecimal(stored.toString()).compareTo(new BigDecimal(copy.toString())) == 0
          ? null
          : new Difference("", Kind.CHANGED);
    } else if (stored == null ? copy == null : stored.equals(copy)) {
      return null;
    }
    return new Difference("", copy == null ? Kind.DROPPED : Kind.CHANGED);
  }

  /** A member that is null says as little as a missing one, so it may be dropped. */
  private @Nullable Difference compareMembers(Map<?, ?> stored, Map<?, ?> copy) {
    Class<?> owner =
        copy.get(JsonCodec.CLASS_PROPERTY) instanceof String name
            ? classes.getOrDefault(name, Map.class)
            : Map.class;
    PropertyRules declared =
        Map.class.isAssignableFrom(owner) || PayloadFields.isJdk(owner)
            ? PropertyRules.NONE
            : rules.computeIfAbsent(owner, json::rules);
    for (Map.Entry<?, ?> member : stored.entrySet()) {
      String storedName = member.getKey().toString();
      String name = declared.aliases().getOrDefault(storedName, storedName);
      Difference difference =
          declared.unchecked().contains(name) ? null : compare(member.getValue(), copy.get(name));
      if (difference != null) {
        return difference.under(JsonCodec.pathSegment(owner, storedName));
      }
    }
    return null;
  }

  /**
   * Requires the stored order, except between two sets. A set is sorted by the JSON of its
   * elements, which an alias or an ignored property changes.
   */
  private @Nullable Difference compareElements(List<?> stored, List<?> copy) {
    Iterator<?> copies = copy.iterator();
    for (Object element : stored) {
      Difference difference = compare(element, copies.next());
      if (difference == null) {
        continue;
      } else if (isSortedLikeASet(stored) && isSortedLikeASet(copy)) {
        return compareUnordered(stored, copy);
      }
      boolean hasMoved = copy.stream().anyMatch(other -> compare(element, other) == null);
      return hasMoved ? new Difference("", Kind.REORDERED) : difference.under("[]");
    }
    return null;
  }

  /** Whether the elements are in the {@link CanonicalOrder}, as those of every stored set are. */
  private boolean isSortedLikeASet(List<?> elements) {
    List<String> texts = elements.stream().map(this::text).toList();
    return IntStream.range(1, texts.size())
        .allMatch(i -> texts.get(i - 1).compareTo(texts.get(i)) <= 0);
  }

  /** Returns the JSON from which a tree was parsed. The codec would sort its members. */
  private String text(@Nullable Object tree) {
    if (tree instanceof Map<?, ?> members) {
      return members.entrySet().stream()
          .filter(member -> !member.getKey().equals(JsonCodec.CLASS_PROPERTY))
          .map(member -> text(member.getKey()) + ":" + text(member.getValue()))
          .collect(Collectors.joining(",", "{", "}"));
    } else if (tree instanceof List<?> elements) {
      return elements.stream().map(this::text).collect(Collectors.joining(",", "[", "]"));
    }
    return tree instanceof String ? json.json(tree) : String.valueOf(tree);
  }

  @SuppressWarnings("JdkObsolete") // elements are removed while iterating, mostly at the front
  private @Nullable Difference compareUnordered(List<?> stored, List<?> copy) {
    List<?> unmatched = new LinkedList<>(copy);
    for (Object element : stored) {
      Iterator<?> candidates = unmatched.iterator();
      Difference first = compare(element, candidates.next());
      boolean isFound = first == null;
      while (!isFound && candidates.hasNext()) {
        isFound = compare(element, candidates.next()) == null;
      }
      if (first != null && !isFound) {
        return first.under("[]");
      }
      candidates.remove();
    }
    return null;
  }
}

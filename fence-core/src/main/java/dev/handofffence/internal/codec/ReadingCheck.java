package dev.handofffence.internal.codec;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.codec.JsonCodec.PropertyRules;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;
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
    PropertyRules declared = rules(owner);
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

  private PropertyRules rules(Class<?> owner) {
    return Map.class.isAssignableFrom(owner) || PayloadFields.isJdk(owner)
        ? PropertyRules.NONE
        : rules.computeIfAbsent(owner, json::rules);
  }

  /**
   * Requires the stored order, except between two sets. A set is sorted by the JSON of its
   * elements, which an alias or an ignored property changes.
   */
  @SuppressWarnings("ReferenceEquality") // a pair is known by identity
  private @Nullable Difference compareElements(List<?> stored, List<?> copy) {
    for (int i = 0; i < stored.size(); i++) {
      Object element = stored.get(i);
      Object tried = copy.get(i);
      Difference difference = compare(element, tried);
      if (difference == null) {
        continue;
      }
      // No pair is compared twice, because each level of nesting would then double the time.
      if (isSortedLikeASet(stored) && isSortedLikeASet(copy)) {
        return compareUnordered(
            stored.subList(i, stored.size()), copy.subList(i, copy.size()), difference);
      }
      boolean hasMoved =
          copy.stream().anyMatch(other -> other != tried && compare(element, other) == null);
      return hasMoved ? new Difference("", Kind.REORDERED) : difference.under("[]");
    }
    return null;
  }

  /** Whether the elements are in the {@link CanonicalOrder}, as those of every stored set are. */
  private boolean isSortedLikeASet(List<?> elements) {
    if (elements.size() < 2) {
      return true;
    }
    List<String> texts =
        elements.stream().map(each -> write(each, new StringBuilder()).toString()).toList();
    return IntStream.range(1, texts.size())
        .allMatch(i -> texts.get(i - 1).compareTo(texts.get(i)) <= 0);
  }

  /** Appends the JSON from which a tree was parsed. The codec would sort its members. */
  @CanIgnoreReturnValue
  private StringBuilder write(@Nullable Object tree, StringBuilder text) {
    String separator = "";
    if (tree instanceof Map<?, ?> members) {
      text.append('{');
      for (Map.Entry<?, ?> member : members.entrySet()) {
        if (!member.getKey().equals(JsonCodec.CLASS_PROPERTY)) {
          write(member.getValue(), write(member.getKey(), text.append(separator)).append(':'));
          separator = ",";
        }
      }
      return text.append('}');
    } else if (tree instanceof List<?> elements) {
      text.append('[');
      for (Object element : elements) {
        write(element, text.append(separator));
        separator = ",";
      }
      return text.append(']');
    }
    return text.append(tree instanceof String ? json.json(tree) : tree);
  }

  /**
   * Finds the copy of each stored element by a hash of its scalars. The hash leaves out a scalar
   * that is not equally frequent in both sets, such as an ignored property or a new default.
   *
   * @param ofFirst the difference between the first elements, which is known
   */
  @SuppressWarnings("ReferenceEquality") // a pair is known by identity
  private @Nullable Difference compareUnordered(List<?> stored, List<?> copy, Difference ofFirst) {
    if (stored.size() == 1) {
      return ofFirst.under("[]");
    }
    Map<String, String> aliases = new HashMap<>();
    classes.values().forEach(type -> aliases.putAll(rules(type).aliases()));
    List<List<Long>> ofStored = stored.stream().map(each -> scalars(each, aliases)).toList();
    List<List<Long>> ofCopy = copy.stream().map(each -> scalars(each, aliases)).toList();
    Map<Long, Integer> surplus = new HashMap<>();
    ofStored.forEach(all -> all.forEach(each -> surplus.merge(each, 1, Integer::sum)));
    ofCopy.forEach(all -> all.forEach(each -> surplus.merge(each, -1, Integer::sum)));
    ToLongFunction<List<Long>> hash =
        all -> all.stream().mapToLong(each -> surplus.getOrDefault(each, 0) == 0 ? each : 0).sum();

    Unmatched unmatched = new Unmatched();
    for (int i = 0; i < copy.size(); i++) {
      unmatched.add(hash.applyAsLong(ofCopy.get(i)), copy.get(i));
    }
    for (int i = 0; i < stored.size(); i++) {
      Object element = stored.get(i);
      boolean isFirst = i == 0;
      Difference difference =
          unmatched.remove(
              hash.applyAsLong(ofStored.get(i)),
              other -> isFirst && other == copy.getFirst() ? ofFirst : compare(element, other));
      if (difference != null) {
        return difference.under("[]");
      }
    }
    return null;
  }

  /** Returns a hash of each scalar in a tree, which covers the current names on its path. */
  private static List<Long> scalars(@Nullable Object tree, Map<String, String> aliases) {
    List<Long> found = new ArrayList<>();
    addScalars(tree, 1, aliases, found);
    return found;
  }

  private static void addScalars(
      @Nullable Object tree, long path, Map<String, String> aliases, List<Long> found) {
    switch (tree) {
      case null -> {}
      case Map<?, ?> members ->
          members.forEach((name, value) -> {
            int step = aliases.getOrDefault(name.toString(), name.toString()).hashCode();
            addScalars(value, Unmatched.mix(path + step), aliases, found);
          });
      case List<?> elements -> elements.forEach(each -> addScalars(each, path, aliases, found));
      case Number number -> { // 19.90 equals 19.9, and a double alone would round long IDs
        long low = number instanceof Long ? number.longValue() : 0;
        found.add(Unmatched.mix(Unmatched.mix(path + low) + Double.hashCode(number.doubleValue())));
      }
      default -> found.add(Unmatched.mix(path + tree.hashCode()));
    }
  }
}

package dev.handofffence.internal.codec;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The elements of a set's copy that no element of the original has matched yet. A hash says which
 * of them to try first. It only saves time: all others are tried before a difference is reported.
 */
final class Unmatched {

  /** Returns how a candidate differs from the element that is sought, or null if it does not. */
  interface Comparison<D, X extends Exception> {
    @Nullable D with(@Nullable Object candidate) throws X;
  }

  private final Map<Long, List<@Nullable Object>> byHash = new LinkedHashMap<>();

  /** Spreads the bits of a hash, so that sums of hashes rarely collide. */
  static long mix(long hash) {
    long product = (hash ^ (hash >>> 32)) * 0x9E3779B97F4A7C15L;
    return product ^ (product >>> 29);
  }

  @SuppressWarnings("JdkObsolete") // elements are removed while iterating, mostly at the front
  void add(long hash, @Nullable Object element) {
    byHash.computeIfAbsent(hash, _ -> new LinkedList<>()).add(element);
  }

  /**
   * Removes an element that matches, and returns null. If none matches, returns the difference from
   * the first that was tried. Compares each at most once.
   */
  <D, X extends Exception> @Nullable D remove(long hash, Comparison<D, X> comparison) throws X {
    D reported = null;
    Iterator<Long> others = byHash.keySet().stream().filter(each -> each != hash).iterator();
    for (Long next = hash; next != null; next = others.hasNext() ? others.next() : null) {
      List<@Nullable Object> candidates = byHash.getOrDefault(next, List.of());
      for (Iterator<?> each = candidates.iterator(); each.hasNext(); ) {
        Object candidate = each.next();
        D difference = comparison.with(candidate);
        if (difference == null) {
          each.remove();
          if (candidates.isEmpty()) {
            byHash.remove(next);
          }
          return null;
        }
        reported = reported == null ? difference : reported;
      }
    }
    return reported;
  }
}

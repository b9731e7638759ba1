package dev.handofffence.console;

import dev.handofffence.Effect;
import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.WorkState;
import dev.handofffence.operator.SearchResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the jobs that match some criteria, a page at a time. The text of the field "Search" can
 * match in several ways, and each is a part of the search. The exact ones come first.
 */
final class JobSearch {

  /** How long a page keeps looking for jobs that some other page has counted. */
  private static final Duration MAX_DURATION = Duration.ofSeconds(20);

  private static final int MAX_LIMIT = 1_000;

  /** A way in which the text matches. {@link #ANY} stands for a search without a text. */
  enum Match {
    ANY,
    ID,
    KEY,
    REFERENCE,
    LABEL,
    PREFIX
  }

  record Part(Match match, WorkFilter filter) {}

  /**
   * Where a page begins.
   *
   * @param part an index of {@link #parts}
   * @param before empty to begin with the newest job of that part
   */
  record Position(int part, Optional<UUID> before) {
    static final Position START = new Position(0, Optional.empty());
  }

  /**
   * A page of jobs.
   *
   * @param matches the ways in which they match
   * @param searchedBackTo how far the search has come, if it has stopped before the page was full
   */
  record Page(
      List<WorkView> jobs,
      Set<Match> matches,
      Optional<Position> next,
      Optional<Instant> searchedBackTo) {}

  private final PageContext context;
  private final List<Part> parts = new ArrayList<>();
  private @Nullable FenceException missingKeys;

  JobSearch(PageContext context, SearchCriteria criteria) {
    this.context = context;
    WorkFilter all = criteria.conditions(context);
    String text = criteria.get(SearchCriteria.KEY);
    if (text.isEmpty()) {
      parts.add(new Part(Match.ANY, all));
    } else if (text.length() > 1 && text.endsWith("*")) {
      parts.add(new Part(Match.PREFIX, all.keyPrefix(text.substring(0, text.length() - 1))));
    } else {
      WorkFilter.parseId(text).ifPresent(id -> add(Match.ID, () -> all.workId(id)));
      add(Match.KEY, () -> all.key(text));
      add(Match.REFERENCE, () -> all.reference(text));
      if (context.readsPayloads()) {
        add(Match.LABEL, () -> searchable(all.labelValue(text)));
        SearchCriteria.namedLabel(text)
            .ifPresent(label ->
                add(Match.LABEL, () -> searchable(all.label(label.getKey(), label.getValue()))));
      }
      add(Match.PREFIX, () -> all.keyPrefix(text));
      if (parts.isEmpty()) {
        throw new FenceException(
            Problem.INVALID_REQUEST, "the search must have 1 to 255 printable characters");
      }
    }
  }

  /** Leaves out a part that the text cannot match, for example because it is too long for a key. */
  private void add(Match match, Supplier<WorkFilter> filter) {
    try {
      parts.add(new Part(match, filter.get()));
    } catch (FenceException e) {
      if (e.problem() == Problem.ENCRYPTION_KEY_MISSING) {
        missingKeys = e;
      } else if (e.problem() != Problem.INVALID_REQUEST) {
        throw e;
      }
    }
  }

  /** Throws if the store is encrypted, and the console lacks the keys to search its labels. */
  private WorkFilter searchable(WorkFilter byLabel) {
    context.operator().search(byLabel, 1, new UUID(0, 0));
    return byLabel;
  }

  List<Part> parts() {
    return parts;
  }

  boolean lacksKeys() {
    return missingKeys != null;
  }

  /** Counts the matches, unless that would read the history or a job could be counted twice. */
  Optional<Matches> all() {
    WorkFilter filter = parts.getFirst().filter();
    return parts.size() == 1 && !readsHistory(filter)
        ? Optional.of(Matches.of(context, filter, MAX_LIMIT))
        : Optional.empty();
  }

  Page read(Position start, int limit) {
    long end = System.nanoTime() + MAX_DURATION.toNanos();
    // A job that matches in several ways is listed in its first part.
    Set<UUID> seen = new HashSet<>();
    parts.stream()
        .limit(start.part())
        .flatMap(part -> context.operator().list(part.filter(), MAX_LIMIT).stream())
        .forEach(job -> seen.add(job.workId()));
    List<WorkView> jobs = new ArrayList<>();
    Set<Match> matches = EnumSet.noneOf(Match.class);
    Position position = start;
    int size = limit;
    while (position.part() < parts.size()) {
      Part part = parts.get(position.part());
      if (part.match() == Match.PREFIX && !jobs.isEmpty() && !matches.contains(Match.PREFIX)) {
        // An exact match is usually the wanted job, so half a page of longer keys is enough.
        size = Math.min(size, jobs.size() + limit / 2);
      }
      // Only a job that does not fit shows that there is a next page.
      int wanted = Math.min(size - jobs.size() + 1, MAX_LIMIT);
      SearchResult found =
          context.operator().search(part.filter(), wanted, position.before().orElse(null));
      for (WorkView job : found.jobs()) {
        if (seen.add(job.workId())) {
          if (jobs.size() == size) {
            return new Page(jobs, matches, Optional.of(position), Optional.empty());
          }
          jobs.add(job);
          matches.add(part.match());
        }
        position = new Position(position.part(), Optional.of(job.workId()));
      }
      position = new Position(position.part() + (found.next().isEmpty() ? 1 : 0), found.next());
      boolean hasGivenUp = found.next().isPresent() && found.jobs().size() < wanted;
      if (hasGivenUp && (readsHistory(part.filter()) || System.nanoTime() - end > 0)) {
        return new Page(jobs, matches, Optional.of(position), found.searchedBackTo());
      }
    }
    if (jobs.isEmpty() && missingKeys != null) {
      throw missingKeys; // "No jobs match" would mislead
    }
    return new Page(jobs, matches, Optional.empty(), Optional.empty());
  }

  /**
   * Whether a search examines the succeeded jobs, whose number has no bound. Any other search reads
   * no more jobs than the page that has counted them, so it goes on until it has found its rows.
   */
  private static boolean readsHistory(WorkFilter filter) {
    return filter.state().orElse(WorkState.SUCCEEDED) == WorkState.SUCCEEDED
        && filter.effect().orElse(Effect.YES) == Effect.YES
        && !filter.hasAttentionCondition();
  }
}

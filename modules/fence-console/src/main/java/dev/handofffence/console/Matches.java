package dev.handofffence.console;

import dev.handofffence.operator.SearchResult;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import java.util.List;

/**
 * The jobs of a list, read in order to count them. The work is bounded, so there may be more.
 *
 * @param isWhole whether these are all of them
 */
record Matches(List<WorkView> jobs, boolean isWhole) {

  static Matches of(PageContext context, WorkFilter filter, int limit) {
    SearchResult found = context.operator().search(filter, limit, null);
    return new Matches(found.jobs(), found.next().isEmpty());
  }

  String count() {
    return Labels.count(jobs.size(), isWhole);
  }
}

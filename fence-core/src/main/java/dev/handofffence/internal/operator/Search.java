package dev.handofffence.internal.operator;

import dev.handofffence.internal.operator.SearchSql.Source;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Pages through the jobs of a batch of scopes, newest first, so concurrent enqueues cannot prolong
 * the search. Not thread-safe.
 */
final class Search {

  /** Lower than the single-scope limit, because this many rows are read from each scope. */
  private static final int MULTI_SCOPE_SCAN_LIMIT = 2_000;

  private static final int SINGLE_SCOPE_SCAN_LIMIT = 20_000;
  private static final int MAX_PAGE_SIZE = 4_000;
  private static final int DEFAULT_PAGE_SIZE = 500;

  private final OperatorContext context;
  private final WorkFilter filter;
  private final Long[] scopes;
  private final Source source;
  private @Nullable UUID cursor = SearchSql.MAX_ID;

  Search(OperatorContext context, WorkFilter filter, Long[] scopes, Source source) {
    this.context = context;
    this.filter = filter;
    this.scopes = scopes;
    this.source = source;
  }

  /** Chooses the narrowest candidate set for a filter. */
  static Source source(WorkFilter filter, Source defaultSource) {
    if (filter.workId().isPresent()) {
      return Source.BY_ID;
    } else if (filter.key().isPresent()) {
      return Source.BY_KEY;
    } else if (filter.state().isEmpty() || defaultSource == Source.OLD_EPOCH) {
      return defaultSource;
    }
    return switch (filter.state().get()) {
      case READY -> Source.UNFINISHED;
      case LEASED -> Source.LEASED;
      case PENDING, SUSPENDED -> Source.SUSPENDED;
      case FAILED, CANCELED -> Source.WITHOUT_EFFECT;
      case SUCCEEDED -> Source.SUCCEEDED;
    };
  }

  /**
   * Chooses the candidates for a list. Uses the key index for a prefix, unless another condition is
   * more selective.
   */
  static Source listSource(WorkFilter filter) {
    Source source = source(filter, Source.ALL);
    boolean isLarge = source == Source.ALL || source == Source.SUCCEEDED;
    return isLarge && filter.keyPrefix().isPresent() ? Source.BY_KEY_PREFIX : source;
  }

  /** Returns the newest matches within the scan limit. */
  List<WorkView> first(int limit) {
    List<WorkView> found = new ArrayList<>();
    int pageSize = limit;
    int scanLimit = scopes.length == 1 ? SINGLE_SCOPE_SCAN_LIMIT : MULTI_SCOPE_SCAN_LIMIT;
    for (int examined = 0; examined < scanLimit && found.size() < limit && !isAtEnd(); ) {
      found.addAll(next(pageSize));
      examined += pageSize;
      pageSize = Math.max(1, Math.min(Math.min(4 * pageSize, MAX_PAGE_SIZE), scanLimit - examined));
    }
    return found;
  }

  /** Returns the matches among the next page of candidates. Requires {@code !isAtEnd()}. */
  List<WorkView> next() {
    return next(DEFAULT_PAGE_SIZE);
  }

  boolean isAtEnd() {
    return cursor == null;
  }

  private List<WorkView> next(int pageSize) {
    UUID from = Objects.requireNonNull(cursor);
    Binds binds =
        SearchSql.binds(filter, scopes)
            .set(SearchSql.BEFORE, from)
            .set(SearchSql.EXAMINE, pageSize);
    Statement query = SearchSql.query(source);
    Rows rows = context.query(Script.of(SearchSql.PREAMBLE, query), binds).of(query);
    List<WorkView> jobs = new ArrayList<>();
    cursor = null;
    for (Row row : rows) {
      if (Boolean.TRUE.equals(row.get(SearchSql.MATCHES))) {
        jobs.add(WorkViewSql.view(row));
      }
      if (row.get(SearchSql.NUMBER) == pageSize) {
        cursor = row.get(SearchSql.ID);
      }
    }
    return jobs;
  }
}

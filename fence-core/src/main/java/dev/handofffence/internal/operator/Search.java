package dev.handofffence.internal.operator;

import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.operator.SearchSql.Source;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkView;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Looks through the Works of some scopes, from the last accepted to the first. So it ends, however
 * many are accepted meanwhile. For one thread.
 */
final class Search {

  /** Looking at some of many scopes reads as many of each. */
  private static final int MOST_OF_MANY_SCOPES = 2_000;

  private static final int MOST_OF_ONE_SCOPE = 20_000;
  private static final int MOST_OF_A_TRIP = 4_000;
  private static final int PAGE = 500;

  private final DataSource login;
  private final WorkFilter filter;
  private final Long[] scopes;
  private final Source source;
  private @Nullable UUID before = SearchSql.ABOVE_ALL;

  Search(DataSource login, WorkFilter filter, Long[] scopes, Source source) {
    this.login = login;
    this.filter = filter;
    this.scopes = scopes;
    this.source = source;
  }

  /** The Works that match among some that were looked at. */
  record Page(List<WorkView> works) {

    /** Returns them tenant by tenant. */
    Iterable<List<WorkView>> byScope() {
      Map<String, List<WorkView>> groups = new LinkedHashMap<>();
      works.forEach(
          work -> groups.computeIfAbsent(work.scope(), scope -> new ArrayList<>()).add(work));
      return groups.values();
    }
  }

  /**
   * Returns where to look.
   *
   * @param everywhere where the filter names neither a Work nor a state
   */
  static Source source(WorkFilter filter, Source everywhere) {
    if (filter.workId().isPresent()) {
      return Source.BY_ID;
    } else if (filter.key().isPresent()) {
      return Source.BY_KEY;
    } else if (filter.state().isEmpty() || everywhere == Source.OF_OLD_EPOCH) {
      return everywhere;
    }
    return switch (filter.state().get()) {
      case READY -> Source.UNENDED;
      case LEASED -> Source.LEASED;
      case SUSPENDED -> Source.SUSPENDED;
      case FAILED, CANCELED -> Source.WITHOUT_EFFECT;
      case SUCCEEDED -> Source.SUCCEEDED;
    };
  }

  /** Returns the newest that match, among a bounded number. */
  List<WorkView> first(int limit) {
    List<WorkView> found = new ArrayList<>();
    int examine = limit;
    int most = scopes.length == 1 ? MOST_OF_ONE_SCOPE : MOST_OF_MANY_SCOPES;
    for (int examined = 0; examined < most && found.size() < limit; ) {
      Page page = next(examine);
      if (page == null) {
        break;
      }
      found.addAll(page.works());
      examined += examine;
      examine = Math.max(1, Math.min(Math.min(4 * examine, MOST_OF_A_TRIP), most - examined));
    }
    return found;
  }

  /** Returns the next few hundred; null behind the last. */
  @Nullable Page next() {
    return next(PAGE);
  }

  /** Whether the last page was the last one. */
  boolean isAtEnd() {
    return before == null;
  }

  private @Nullable Page next(int examine) {
    UUID from = before;
    if (from == null) {
      return null;
    }
    Binds binds = SearchSql.binds(filter, scopes).set("before", from).set("examine", examine);
    Rows rows =
        AutocommitConnection.withAnyIsolation(
                login,
                "Looking for Work",
                connection ->
                    new RoundTrip().add(SearchSql.script(source), binds).send(connection, null))
            .get(0);
    List<WorkView> works = new ArrayList<>();
    before = null;
    for (Row row : rows) {
      if (Boolean.TRUE.equals(row.get(SearchSql.MATCHES))) {
        works.add(WorkViewSql.view(row));
      }
      if (row.get(SearchSql.NUMBER) == examine) {
        before = row.get(SearchSql.ID);
      }
    }
    return new Page(works);
  }
}

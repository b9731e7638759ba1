package dev.handofffence.documents;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Keeps the "terms to avoid" of the page of terms out of the pages and the comments. */
class TermsTest {

  private static final String TERMS = "docs/internals/terms.md";
  private static final String HEADING = "## Terms to avoid";
  private static final Pattern ROW = Pattern.compile("(?m)^\\| (`.+`) \\| (.+) \\|$");
  private static final Pattern COMMENT = Pattern.compile("(?m)(?:^\\s*/?\\*+|//|--) (.*)$");
  private static final Pattern PUBLISHED =
      Pattern.compile("db/.*|(fence-core|modules/[^/]+)/src/main/.*");

  @Test
  void pagesAndComments_useNoTermToAvoid() {
    String terms = Page.of(Page.REPOSITORY.resolve(TERMS)).text();
    List<MatchResult> rows =
        ROW.matcher(terms.substring(terms.indexOf(HEADING))).results().toList();
    List<String> uses = new ArrayList<>();

    for (Page page : prose()) {
      String text = page.text().replaceAll("\\s+", " ");
      for (MatchResult row : rows) {
        for (String term : row.group(1).replace("`", "").split(", ", -1)) {
          if (text.contains(term) && asWholeWords(term).matcher(text).find()) {
            uses.add("%s: instead of \"%s\", use: %s".formatted(page, term, row.group(2)));
          }
        }
      }
    }

    assertThat(rows).isNotEmpty();
    assertThat(uses).isEmpty();
  }

  private static Pattern asWholeWords(String term) {
    return Pattern.compile("(?<!\\w)" + Pattern.quote(term) + "(?!\\w)");
  }

  /** Returns the pages, without the table itself, and the comments of the published sources. */
  private static List<Page> prose() {
    List<Page> prose = new ArrayList<>();
    for (Page page : Page.all()) {
      prose.add(new Page(page.name(), page.text().split(HEADING, -1)[0]));
    }
    for (Page source : Page.withSuffix(".java", ".sql")) {
      if (PUBLISHED.matcher(source.name()).matches()) {
        var comments = COMMENT.matcher(source.text()).results().map(found -> found.group(1));
        prose.add(new Page(source.name(), comments.collect(Collectors.joining(" "))));
      }
    }
    return prose;
  }
}

package dev.handofffence.documents;

import static org.assertj.core.api.Assertions.assertThatCode;

import dev.handofffence.documents.Page.Block;
import dev.handofffence.fixture.DurableDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the SQL snippets in the documentation on a migrated database and rolls them back. Role names
 * get a unique suffix because roles are shared across the cluster.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SqlSnippetsTest {

  private static final Pattern ROLE =
      Pattern.compile(
          "\\b(durable_(owner|dispatcher|runtime|operator|retention|monitor)|deployer)\\b");

  @AutoClose private final DurableDatabase database = DurableDatabase.create();
  private final String roleSuffix = UUID.randomUUID().toString().substring(0, 8);

  static List<Page> pagesWithSql() {
    return Page.all().stream().filter(page -> !fragments(page).isEmpty()).toList();
  }

  @ParameterizedTest
  @MethodSource("pagesWithSql")
  void everyStatement_runs(Page page) {
    for (Block fragment : fragments(page)) {
      assertThatCode(() -> run(fragment.text()))
          .as("%s: %s", page, fragment.text())
          .doesNotThrowAnyException();
    }
  }

  private void run(String sql) throws SQLException {
    try (Connection connection = database.superuser().getConnection();
        var statement = connection.createStatement()) {
      connection.setAutoCommit(false);
      for (String role : assumedRoles(sql)) {
        statement.execute("CREATE ROLE " + withUniqueRoles(role));
      }
      statement.execute(withUniqueRoles(sql).replaceAll("\\bdb\\b", database.name()));
      connection.rollback();
    }
  }

  /** Returns the roles that the snippet uses without creating them. */
  private static Set<String> assumedRoles(String sql) {
    Set<String> roles = new TreeSet<>();
    Matcher matcher = ROLE.matcher(sql);
    while (matcher.find()) {
      if (!sql.contains("CREATE ROLE " + matcher.group())) {
        roles.add(matcher.group());
      }
    }
    return roles;
  }

  private String withUniqueRoles(String sql) {
    return ROLE.matcher(sql).replaceAll("$0_" + roleSuffix);
  }

  private static List<Block> fragments(Page page) {
    return page.blocks("sql").stream().filter(block -> block.file().isEmpty()).toList();
  }
}

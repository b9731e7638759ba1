package dev.handofffence.internal.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.DurableDatabase;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that the state of a job has few writers, and that the general one decides nothing. */
class StateWritersTest {

  private static final String TABLE = "(?:only )?(?:durable\\.)?(?:dispatch|permit)\\b";

  /** A row's existence is part of the state, so every insertion and deletion counts. */
  private static final Pattern ROW_WRITE =
      Pattern.compile("\\b(?:insert into|merge into|delete from|truncate(?: table)?) " + TABLE);

  private static final Pattern UPDATE =
      Pattern.compile("\\bupdate " + TABLE + "(?: as)?(?: \\w+)?? set ([^;]*)");

  /** An assignment to a single column, or to a list of columns. */
  private static final Pattern ASSIGNMENT =
      Pattern.compile(
          "(?:^|, )(?:(?:state|reason|effect) =|\\([\\w, ]*\\b(?:state|reason|effect)\\b[\\w, ]*\\) =)");

  private static final Pattern TRIGGER_ASSIGNMENT =
      Pattern.compile("\\bnew\\.(?:state|reason|effect) :=");

  @Test
  void statements_thatWriteTheState_areEnqueueClaimFastPathAndJobSql() throws Exception {
    Set<String> writers = new TreeSet<>();
    SqlSnapshotTest.namesByText()
        .forEach((sql, name) -> {
          if (writesState(sql)) {
            writers.add(name.substring(0, name.indexOf('.')));
          }
        });

    assertThat(writers)
        .containsExactlyInAnyOrder(
            "EnqueueSql", "InsertJobsSql", "ClaimSql", "SucceedSql", "JobSql");
  }

  /** Retention deletes the rows of finished jobs with dynamic SQL, which this test does not see. */
  @Test
  void databaseFunctions_doNotWriteTheState() {
    try (DurableDatabase database = DurableDatabase.create()) {
      String[] functions =
          database
              .queryValue(
                  """
                  SELECT string_agg(pg_get_functiondef(oid), '@@@') FROM pg_proc
                  WHERE pronamespace = 'durable'::regnamespace AND prokind IN ('f', 'p')
                  """)
              .split("@@@", -1);

      assertThat(functions).hasSizeGreaterThan(10).noneMatch(StateWritersTest::writesState);
    }
  }

  /** A safety may appear only where it is copied: in a list of columns or values, or assigned. */
  @Test
  void jobSql_hasNoConditionOnTheProviderSafety() throws Exception {
    Map<String, String> names = SqlSnapshotTest.namesByText();
    names.values().removeIf(name -> !name.startsWith("JobSql."));

    assertThat(names.keySet()).anyMatch(sql -> sql.contains("provider_safety"));
    names.forEach((sql, name) ->
        assertThat(normalize(sql))
            .as(name)
            .doesNotContainPattern("\\b(?:where|on|having|case|filter)\\b.*_safety")
            .doesNotContainPattern("idempotent|provider_keyed|reconcile_before|manual_resolution"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "UPDATE durable.dispatch d SET reason = NULL WHERE true | true",
        "update dispatch set due_at = now(), effect = $1 | true",
        "update durable.permit as p set (code, state) = (select 1, 2) | true",
        "DELETE FROM durable.dispatch | true",
        "insert into durable.permit (attempt) values (1) | true",
        "BEGIN NEW.state := x; END | true",
        "update durable.dispatch set due_at = now() where state = $1 | false",
        "select state from durable.dispatch for update | false",
      })
  void writesState_recognizesEachFormOfWrite(String sql, boolean expected) {
    assertThat(writesState(sql)).isEqualTo(expected);
  }

  private static boolean writesState(String text) {
    String sql = normalize(text);
    for (Matcher update = UPDATE.matcher(sql);
        update.find();
        update.region(update.start(1), sql.length())) {
      if (ASSIGNMENT.matcher(update.group(1)).find()) {
        return true;
      }
    }
    return ROW_WRITE.matcher(sql).find() || TRIGGER_ASSIGNMENT.matcher(sql).find();
  }

  private static String normalize(String sql) {
    return sql.replaceAll("--.*|\"", "").replaceAll("\\s+", " ").toLowerCase(Locale.ROOT);
  }
}

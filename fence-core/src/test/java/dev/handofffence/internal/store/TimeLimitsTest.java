package dev.handofffence.internal.store;

import static dev.handofffence.internal.store.TimeLimits.MAX_COOLDOWN;
import static dev.handofffence.internal.store.TimeLimits.MAX_LATENESS;
import static dev.handofffence.internal.store.TimeLimits.MIN_REPLAY_PERIOD;
import static dev.handofffence.internal.store.TimeLimits.OPERATOR_LOCK_TIMEOUT;
import static dev.handofffence.internal.store.TimeLimits.RUN_ONCE_INTERVAL;
import static dev.handofffence.store.RetentionPolicy.MIN_KEY_TTL;
import static dev.handofffence.store.RetentionPolicy.MIN_WORK_TTL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.handofffence.fixture.DurableDatabase;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that the copies of a time limit agree, where the schema has to repeat one. It reads the
 * migrated schema, so it also covers a definition that a later migration replaces.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TimeLimitsTest {

  private static final String INTERVAL_CONSTANT = " +constant interval +:= '(.+?)'";
  private static final String LOCK_WAIT = "lock_exclusively\\(.*'(.+?)'";
  private static final String MIN_TTL = "check_retention\\(ttl_seconds, (\\d+)";

  @AutoClose private final DurableDatabase database = DurableDatabase.create();

  static Stream<Arguments> limitsOfFunctions() {
    return Stream.of(
        arguments("mark_repeated_jobs", "min_replay_period" + INTERVAL_CONSTANT, MIN_REPLAY_PERIOD),
        arguments("register_run_once", "run_once_interval" + INTERVAL_CONSTANT, RUN_ONCE_INTERVAL),
        arguments(
            "ends_abruptly_before", "run_once_interval" + INTERVAL_CONSTANT, RUN_ONCE_INTERVAL),
        arguments("max_cooldown", "RETURN '(.+?)'", MAX_COOLDOWN),
        arguments("confirm_no_data_loss", LOCK_WAIT, OPERATOR_LOCK_TIMEOUT),
        arguments("erase_scope", LOCK_WAIT, OPERATOR_LOCK_TIMEOUT),
        arguments("configure_citus", LOCK_WAIT, OPERATOR_LOCK_TIMEOUT),
        arguments("remove_finished_work", MIN_TTL, MIN_WORK_TTL),
        arguments("remove_workers", MIN_TTL, MIN_WORK_TTL),
        arguments("remove_expired_keys", MIN_TTL, MIN_KEY_TTL),
        arguments("remove_commands", MIN_TTL, MIN_KEY_TTL));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("limitsOfFunctions")
  void function_hasTheLimitOfTheLibrary(String name, String pattern, Duration limit) {
    assertThat(intervals(function(name), pattern)).containsOnly(limit);
  }

  @Test
  void scheduleView_hasTheLatenessOfTheLibrary() {
    String view = database.queryValue("SELECT pg_get_viewdef('durable.all_schedules')");

    assertThat(intervals(view, "'([^']+)'::interval.* AS overdue")).containsOnly(MAX_LATENESS);
  }

  @Test
  void requestsForExclusiveLocks_haveTheSameTimeout() {
    String pattern = "(?:lock_timeout (?:=|TO)|shortest_try constant interval +:=) '(.+?)'";
    Duration timeout = intervals(function("lock_exclusively"), pattern).get(0);

    assertThat(
            List.of(
                "begin_migration", "guard_store_change", "guard_scope_change", "mark_leased_jobs"))
        .allSatisfy(name -> assertThat(intervals(function(name), pattern)).containsOnly(timeout));
  }

  @Test
  void requestsForExclusiveLocks_growToTheSameLimit() {
    String pattern = "max_lock_wait', true\\), ''\\), '(.+?)'";

    assertThat(intervals(function("begin_migration"), pattern))
        .hasSize(1)
        .isEqualTo(intervals(function("lock_exclusively"), pattern));
  }

  @Test
  void newAndPromotedJobs_haveTheSameHorizon() {
    String columnDefault =
        database.queryValue(
            """
            SELECT column_default FROM information_schema.columns
            WHERE (table_schema, table_name, column_name) = ('durable', 'dispatch', 'horizon')
            """);

    assertThat(intervals(function("promote_jobs"), "interval '(.+?)'"))
        .hasSize(1)
        .isEqualTo(intervals(columnDefault, "'(.+?)'::interval"));
  }

  private String function(String name) {
    return database.queryValue("SELECT pg_get_functiondef('durable." + name + "'::regproc)");
  }

  /** Returns the intervals that the pattern's group matches. A bare number means seconds. */
  private List<Duration> intervals(String definition, String pattern) {
    return Pattern.compile(pattern)
        .matcher(definition)
        .results()
        .map(match ->
            database.queryValue("SELECT extract(epoch FROM interval '" + match.group(1) + "')"))
        .map(seconds -> Duration.parse("PT" + seconds + "S"))
        .toList();
  }
}

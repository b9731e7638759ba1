package dev.handofffence.internal.admin;

import dev.handofffence.internal.admin.SessionReport.Setting;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.sql.DataSource;

/** Reads the settings that bound locks, and judges them. */
public final class SessionInspection {

  private static final Pattern TIME = Pattern.compile("\\s*([0-9.]+)\\s*([a-z]*)\\s*");
  private static final Map<String, Double> MILLIS =
      Map.of("us", 0.001, "s", 1e3, "min", 6e4, "h", 3.6e6, "d", 8.64e7);

  private SessionInspection() {}

  public static SessionReport of(DataSource application) {
    Rows rows =
        AutocommitConnection.with(
            application,
            "Reading the session's settings",
            connection -> RoundTrip.query(connection, HostSettingsSql.READ));
    List<Setting> settings = rows.map(SessionInspection::setting);
    return new SessionReport(
        settings,
        problems(settings.stream().collect(Collectors.toMap(Setting::name, Setting::value))));
  }

  private static Setting setting(Row row) {
    return new Setting(
        row.get(HostSettingsSql.NAME),
        row.get(HostSettingsSql.VALUE),
        row.get(HostSettingsSql.SOURCE));
  }

  /** Judges settings; times may have a unit, as in a role's settings. */
  static List<SessionProblem> problems(Map<String, String> values) {
    long lock = millis(values, "lock_timeout");
    long statement = millis(values, "statement_timeout");
    List<SessionProblem> problems = new ArrayList<>();
    if (lock == 0) {
      problems.add(SessionProblem.NO_LOCK_TIMEOUT);
    }
    if (statement == 0) {
      problems.add(SessionProblem.NO_STATEMENT_TIMEOUT);
    }
    if (lock > 0 && statement > 0 && lock >= statement) {
      problems.add(SessionProblem.LOCK_TIMEOUT_NOT_BELOW_STATEMENT_TIMEOUT);
    }
    if (millis(values, "idle_in_transaction_session_timeout") == 0) {
      problems.add(SessionProblem.NO_IDLE_IN_TRANSACTION_TIMEOUT);
    }
    if ("off".equals(values.get("synchronous_commit"))) {
      problems.add(SessionProblem.COMMITS_ARE_NOT_DURABLE);
    }
    return problems;
  }

  private static long millis(Map<String, String> values, String name) {
    Matcher time = TIME.matcher(values.getOrDefault(name, "0"));
    if (!time.matches()) {
      return 0;
    }
    double amount = Double.parseDouble(time.group(1));
    return Math.round(amount * MILLIS.getOrDefault(time.group(2), 1.0));
  }
}

package dev.handofffence.internal.admin;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.store.WorkStore.Finding;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Checks the session defaults of a role: timeouts, durability and transaction mode. */
final class SessionInspection {

  private static final Pattern TIME = Pattern.compile("\\s*([0-9.]+)\\s*([a-z]*)\\s*");
  private static final Map<String, Double> MILLIS_PER_UNIT =
      Map.of("us", 0.001, "s", 1e3, "min", 6e4, "h", 3.6e6, "d", 8.64e7);

  private final String role;
  private final String database;

  SessionInspection(String role, String database) {
    this.role = role;
    this.database = database;
  }

  List<Finding> findings(Connection connection) throws SQLException {
    Map<String, String> values =
        RoundTrip.query(connection, DoctorSql.SETTINGS, new Binds().set(RoleSql.ROLE, role))
            .stream()
            .collect(
                Collectors.toMap(
                    row -> row.get(DoctorSql.NAME), row -> row.get(DoctorSql.SETTING)));
    long lockTimeout = millis(values, "lock_timeout");
    long statementTimeout = millis(values, "statement_timeout");
    // Both recommendations keep the lock timeout below the statement timeout.
    String lockAdvice =
        statementTimeout == 0 || statementTimeout > 2_000
            ? "2s"
            : Math.max(1, statementTimeout / 2) + "ms";
    String statementAdvice = lockTimeout < 10_000 ? "10s" : 2 * lockTimeout / 1_000 + "s";
    List<Finding> findings = new ArrayList<>();
    if (lockTimeout == 0) {
      findings.add(finding("lock_timeout", lockAdvice, "can wait for a lock indefinitely"));
    }
    if (statementTimeout == 0) {
      findings.add(
          finding("statement_timeout", statementAdvice, "can run a statement indefinitely"));
    } else if (lockTimeout >= statementTimeout) {
      findings.add(
          finding(
              "lock_timeout", lockAdvice, "reach the statement timeout before the lock timeout"));
    }
    if (millis(values, "idle_in_transaction_session_timeout") == 0) {
      findings.add(
          finding(
              "idle_in_transaction_session_timeout",
              "30s",
              "can stay idle in a transaction indefinitely"));
    }
    if ("off".equals(values.get("synchronous_commit"))) {
      findings.add(finding("synchronous_commit", "on", "can lose commits if the server crashes"));
    }
    if (!"read committed".equals(values.get("default_transaction_isolation"))) {
      findings.add(
          finding("default_transaction_isolation", "read committed", "cannot use the fence"));
    }
    if ("on".equals(values.get("default_transaction_read_only"))) {
      findings.add(finding("default_transaction_read_only", "off", "cannot write"));
    }
    return findings;
  }

  private Finding finding(String setting, String recommended, String consequence) {
    return new Finding(
        "Sessions of %s in %s %s: %s.".formatted(role, database, consequence, setting),
        "ALTER ROLE %s IN DATABASE %s SET %s = '%s'; then restart its processes."
            .formatted(role, database, setting, recommended));
  }

  private static long millis(Map<String, String> values, String name) {
    Matcher time = TIME.matcher(values.getOrDefault(name, "0"));
    if (!time.matches()) {
      return 0;
    }
    double amount = Double.parseDouble(time.group(1));
    return Math.round(amount * MILLIS_PER_UNIT.getOrDefault(time.group(2), 1.0));
  }
}

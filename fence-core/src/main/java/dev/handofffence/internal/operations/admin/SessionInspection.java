package dev.handofffence.internal.operations.admin;

import dev.handofffence.internal.jdbc.ServiceRolesSql.Role;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Rows;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks the session defaults of a role: timeouts, durability and transaction mode. */
final class SessionInspection {

  private static final Pattern TIME = Pattern.compile("\\s*([0-9.]+)\\s*([a-z]*)\\s*");
  private static final Map<String, Double> MILLIS_PER_UNIT =
      Map.of("us", 0.001, "s", 1e3, "min", 6e4, "h", 3.6e6, "d", 8.64e7);

  private final String role;
  private final String database;
  private final Diagnoses diagnoses;
  private final Map<String, String> values = new HashMap<>();

  SessionInspection(Connection connection, Role role, Diagnoses diagnoses) throws SQLException {
    Rows settings =
        RoundTrip.query(connection, DoctorSql.SETTINGS, new Binds().set(RoleSql.ROLE, role.name()));
    settings.forEach(row -> values.put(row.get(DoctorSql.NAME), row.get(DoctorSql.SETTING)));
    this.role = role.identifier();
    this.database = settings.get(0).get(DoctorSql.DATABASE);
    this.diagnoses = diagnoses;
  }

  void check() {
    long lockTimeout = millis("lock_timeout");
    long statementTimeout = millis("statement_timeout");
    // Recommend a lock timeout of 2 s and a statement timeout of 10 s. Adjust either value if
    // necessary to keep the lock timeout below the statement timeout.
    String lockAdvice =
        statementTimeout == 0 || statementTimeout > 2_000
            ? "2s"
            : Math.max(1, statementTimeout / 2) + "ms";
    String statementAdvice = lockTimeout < 10_000 ? "10s" : 2 * lockTimeout / 1_000 + "s";
    if (lockTimeout == 0) {
      report("lock_timeout", lockAdvice, "can wait for a lock indefinitely");
    }
    if (statementTimeout == 0) {
      report("statement_timeout", statementAdvice, "can run a statement indefinitely");
    } else if (lockTimeout >= statementTimeout) {
      report("lock_timeout", lockAdvice, "reach the statement timeout before the lock timeout");
    }
    if (millis("idle_in_transaction_session_timeout") == 0) {
      report(
          "idle_in_transaction_session_timeout",
          "30s",
          "can stay idle in a transaction indefinitely");
    }
    if ("off".equals(values.get("synchronous_commit"))) {
      report("synchronous_commit", "on", "can lose commits if the server crashes");
    }
    if (!"read committed".equals(values.get("default_transaction_isolation"))) {
      report("default_transaction_isolation", "read committed", "cannot use the fence");
    }
    if ("on".equals(values.get("default_transaction_read_only"))) {
      report("default_transaction_read_only", "off", "cannot write");
    }
  }

  private void report(String setting, String recommended, String consequence) {
    diagnoses.add(
        "Sessions of %s in %s %s: %s.".formatted(role, database, consequence, setting),
        "ALTER ROLE %s IN DATABASE %s SET %s = '%s'; run this as that role or an administrator, then restart its processes."
            .formatted(role, database, setting, recommended));
  }

  /** Returns a time setting, such as "30s", in milliseconds. Zero means no timeout. */
  private long millis(String name) {
    Matcher time = TIME.matcher(values.getOrDefault(name, "0"));
    if (!time.matches()) {
      return 0;
    }
    double amount = Double.parseDouble(time.group(1));
    return Math.round(amount * MILLIS_PER_UNIT.getOrDefault(time.group(2), 1.0));
  }
}

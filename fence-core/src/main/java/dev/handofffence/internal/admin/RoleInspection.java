package dev.handofffence.internal.admin;

import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Row;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Statement;
import dev.handofffence.store.WorkStore.Finding;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Compares the privileges of the restricted roles with {@code durable.service_grant}. */
public final class RoleInspection {
  private static final List<String> REQUIRED_SERVICES =
      List.of("runtime", "dispatcher", "operator");
  private static final String REGRANT =
      "Run fence migrate or WorkStore.deploy() to reset the grants.";

  private final Connection connection;
  private final String service;
  private final String role;

  RoleInspection(Connection connection, String service, String role) {
    this.connection = connection;
    this.service = service;
    this.role = role;
  }

  /** Returns the privileged attributes, such as SUPERUSER, of the current and session roles. */
  public static Set<String> privilegedAttributes(Connection connection) throws SQLException {
    return new TreeSet<>(
        RoundTrip.query(connection, RoleSql.SESSION_ATTRIBUTES)
            .map(row -> row.get(CatalogSql.OBJECT)));
  }

  /**
   * Reports the privileges that the restricted roles lack; none for a single-role store.
   *
   * @param rolesExpected whether restricted roles are configured, even if none has privileges yet
   */
  static List<Finding> missingGrants(Connection connection, boolean rolesExpected)
      throws SQLException {
    Rows roles = RoundTrip.query(connection, DoctorSql.ROLES);
    List<String> services = roles.map(row -> row.get(DoctorSql.SERVICE));
    if (!rolesExpected && !services.contains("runtime") && !services.contains("operator")) {
      return List.of();
    }
    List<Finding> findings = new ArrayList<>();
    for (String service : REQUIRED_SERVICES) {
      if (!services.contains(service)) {
        findings.add(
            new Finding(
                "No role has the %s privileges.".formatted(service),
                "Run WorkStore.roles(...).deploy() or db/roles/grant-roles.sql."));
      }
    }
    for (Row row : roles) {
      if (!row.get(DoctorSql.SERVICE).equals("owner")) {
        findings.addAll(
            new RoleInspection(connection, row.get(DoctorSql.SERVICE), row.get(DoctorSql.ROLE))
                .missingPrivileges());
      }
    }
    return List.copyOf(findings);
  }

  private List<Finding> missingPrivileges() throws SQLException {
    return finding("lacks " + service + " privileges:", difference(required(), granted()), REGRANT);
  }

  /** Reports everything that gives this role more access than its service needs. */
  List<Finding> excessPrivileges() throws SQLException {
    List<String> groups = objects(RoleSql.MEMBERSHIPS);
    if (!groups.isEmpty()) {
      // Listing the inherited privileges would hide the cause.
      return finding(
          "is a member of",
          groups,
          "REVOKE %s FROM %s;".formatted(String.join(", ", groups), role));
    }
    List<Finding> findings = new ArrayList<>();
    findings.addAll(
        finding(
            "has privileged attributes:",
            objects(RoleSql.ATTRIBUTES),
            "ALTER ROLE %s NOSUPERUSER NOBYPASSRLS NOCREATEROLE NOCREATEDB;".formatted(role)));
    findings.addAll(
        finding(
            "owns",
            objects(RoleSql.OWNED),
            "Transfer ownership with ALTER ... OWNER TO, then run fence migrate."));
    findings.addAll(
        finding(
            "has privileges that the " + service + " does not need:",
            difference(granted(), required()),
            REGRANT));
    return findings;
  }

  private List<Finding> finding(String description, List<String> details, String fix) {
    return details.isEmpty()
        ? List.of()
        : List.of(
            new Finding(
                "Role %s %s %s.".formatted(role, description, String.join(", ", details)), fix));
  }

  private Set<Grant> required() throws SQLException {
    return CatalogSql.requiredGrants(connection, service);
  }

  private Set<Grant> granted() throws SQLException {
    return CatalogSql.grants(query(RoleSql.GRANTS));
  }

  private List<String> objects(Statement statement) throws SQLException {
    return query(statement).map(row -> row.get(CatalogSql.OBJECT));
  }

  private Rows query(Statement statement) throws SQLException {
    return RoundTrip.query(connection, statement, new Binds().set(RoleSql.ROLE, role));
  }

  /** Describes the grants that are not in {@code others}, as in "UPDATE on work (code)". */
  private static List<String> difference(Set<Grant> grants, Set<Grant> others) {
    Map<String, String> columns =
        grants.stream()
            .filter(grant -> !others.contains(grant))
            .sorted(Comparator.comparing(Grant::column))
            .collect(
                Collectors.groupingBy(
                    grant -> grant.privilege() + " on " + grant.object(),
                    TreeMap::new,
                    Collectors.mapping(Grant::column, Collectors.joining(", "))));
    List<String> descriptions = new ArrayList<>();
    columns.forEach(
        (grant, names) -> descriptions.add(names.isEmpty() ? grant : grant + " (" + names + ")"));
    return descriptions;
  }
}

package dev.handofffence.internal.admin;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import dev.handofffence.internal.admin.RoleReport.Finding;
import dev.handofffence.internal.admin.RoleReport.Kind;
import dev.handofffence.internal.jdbc.AutocommitConnection;
import dev.handofffence.internal.sql.Binds;
import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.sql.Rows;
import dev.handofffence.internal.sql.Script;
import dev.handofffence.internal.sql.Statement;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import javax.sql.DataSource;

/** Compares a credential with the service role that it is meant for. */
public final class RoleInspection {

  private static final String[] OWN = {};

  private RoleInspection() {}

  public static RoleReport of(ServiceRole role, DataSource credential) {
    return AutocommitConnection.with(
        credential, "Looking at the role", connection -> of(role, connection, OWN));
  }

  /** Returns the attributes such as SUPERUSER that the session's role has, without its name. */
  public static Set<String> powers(Connection connection) throws SQLException {
    return new TreeSet<>(
        ask(connection, RoleSql.POWERS, OWN).map(row -> row.get(CatalogSql.PRIVILEGE)));
  }

  /**
   * Looks at a role. Without a schema there is nothing that it could lack.
   *
   * @param names of the role; none for that of the connection
   */
  static RoleReport of(ServiceRole role, Connection connection, String... names)
      throws SQLException {
    if (CatalogSql.columns(connection).isEmpty()) {
      throw new FenceException(Problem.SCHEMA_MISSING);
    }
    List<Finding> findings = new ArrayList<>();
    add(findings, Kind.POWERFUL, objects(connection, RoleSql.POWERS, names));
    add(findings, Kind.MEMBER_OF_POWERFUL_ROLE, objects(connection, RoleSql.MEMBERSHIPS, names));
    add(findings, Kind.OWNER, objects(connection, RoleSql.OWNED, names));
    add(findings, Kind.CREATES_OBJECTS, objects(connection, RoleSql.CREATES, names));
    addGrants(findings, connection, role, names);
    return new RoleReport(role, findings);
  }

  /** A role that was never granted anything cannot even read what it needs. */
  private static void addGrants(
      List<Finding> findings, Connection connection, ServiceRole role, String... names)
      throws SQLException {
    Set<Grant> granted = CatalogSql.grants(ask(connection, RoleSql.GRANTS, names));
    try {
      Set<Grant> needed = CatalogSql.needed(connection, role);
      add(findings, Kind.LACKS_GRANT, texts(without(needed, granted)));
      add(findings, Kind.EXCESS_GRANT, texts(without(granted, needed)));
    } catch (SQLException e) {
      if (!OwnerConnection.isNotGranted(e)) {
        throw e;
      }
      add(
          findings,
          Kind.LACKS_GRANT,
          List.of("USAGE on schema durable and SELECT on service_grant"));
    }
  }

  private static Rows ask(Connection connection, Statement question, String... names)
      throws SQLException {
    return new RoundTrip()
        .add(Script.of(question), new Binds().set(RoleSql.ROLES, names))
        .send(connection, null)
        .get(0);
  }

  private static List<String> objects(Connection connection, Statement question, String... names)
      throws SQLException {
    return ask(connection, question, names).map(row -> row.get(CatalogSql.OBJECT));
  }

  private static Set<Grant> without(Set<Grant> grants, Set<Grant> others) {
    Set<Grant> difference = new HashSet<>(grants);
    difference.removeAll(others);
    return difference;
  }

  /** One text for each privilege on each object, with its columns. */
  private static Collection<String> texts(Set<Grant> grants) {
    Map<String, String> columns =
        grants.stream()
            .sorted((a, b) -> a.column().compareTo(b.column()))
            .collect(
                Collectors.groupingBy(
                    grant -> grant.privilege() + " on " + grant.object(),
                    TreeMap::new,
                    Collectors.mapping(Grant::column, Collectors.joining(", "))));
    List<String> texts = new ArrayList<>();
    columns.forEach(
        (grant, names) -> texts.add(names.isEmpty() ? grant : grant + " (" + names + ")"));
    return texts;
  }

  private static void add(List<Finding> findings, Kind kind, Collection<String> details) {
    details.forEach(detail -> findings.add(new Finding(kind, detail)));
  }
}

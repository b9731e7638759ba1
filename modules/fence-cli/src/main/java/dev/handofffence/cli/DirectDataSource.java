package dev.handofffence.cli;

import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A data source without a pool. It wraps a failure to connect in a {@link NotConnectedException},
 * so that callers can distinguish it from the failure of a statement.
 *
 * <p>Like psql, it gives each of several servers its own timeout and its own line of {@code
 * ~/.pgpass}. The driver does neither.
 */
final class DirectDataSource extends PGSimpleDataSource {

  private static final long serialVersionUID = 1L;

  /** The index of the server that answered last, so that a silent one delays only one login. */
  private volatile int first;

  private boolean switchesRole;

  /**
   * Makes new sessions switch to a role. The role is requested in the connection's startup options,
   * which a pooler may refuse or drop, so the caller must verify the switch.
   *
   * <p>PostgreSQL 16.5 and 17.1 ignore the startup option {@code role}. The name is therefore also
   * sent in a custom option, from which {@link #getConnection()} sets the role after connecting.
   */
  void actAs(String role) {
    // The server splits the options at whitespace, unless a backslash precedes it.
    String escaped = role.replaceAll("[\\s\\\\]", "\\\\$0");
    String others = getOptions() == null ? "" : getOptions() + " ";
    setOptions(others + "-c role=" + escaped + " -c " + RolesSql.STARTUP_ROLE + "=" + escaped);
    switchesRole = true;
  }

  @Override
  public Connection getConnection() throws SQLException {
    Connection connection = connect();
    try {
      if (switchesRole) {
        RolesSql.applyStartupRole(connection);
      }
      return connection;
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  private Connection connect() throws SQLException {
    List<SQLException> failures = new ArrayList<>();
    String[] hosts = getServerNames();
    int start = first;
    for (String kind : kindsOfServer()) {
      for (int i = 0; i < hosts.length; i++) {
        int index = (start + i) % hosts.length;
        try {
          String url =
              "%s%shost=%s&port=%s&targetServerType=%s"
                  .formatted(
                      getUrl(),
                      getUrl().contains("?") ? "&" : "?",
                      URLEncoder.encode(hosts[index], StandardCharsets.UTF_8),
                      getPortNumbers()[index],
                      kind);
          Connection connection = DriverManager.getConnection(url, getUser(), getPassword());
          first = index;
          return connection;
        } catch (SQLException e) {
          failures.add(e);
        }
      }
    }
    throw new NotConnectedException(failures, ClientKey.remedy(getSslKey()));
  }

  /** The driver would take any single server for a preferred one. */
  private List<String> kindsOfServer() {
    return switch (getTargetServerType()) {
      case "preferPrimary" -> List.of("primary", "any");
      case "preferSecondary", "preferSlave" -> List.of("secondary", "any");
      case String kind -> List.of(kind);
    };
  }

  /** The server is unreachable or has refused the login, which it can do with many SQLSTATEs. */
  static final class NotConnectedException extends SQLException {

    private static final long serialVersionUID = 1L;

    private NotConnectedException(List<SQLException> failures, Optional<String> remedy) {
      super(
          Stream.concat(failures.stream().map(NotConnectedException::describe), remedy.stream())
              .distinct()
              .collect(Collectors.joining("\n")),
          failures.getLast().getSQLState(),
          failures.getLast());
    }

    /** For an unknown host or a timeout, the driver says only that the attempt failed. */
    private static String describe(SQLException failure) {
      String message = String.valueOf(failure.getMessage());
      return failure.getCause() instanceof IOException network
              && !message.contains(String.valueOf(network.getMessage()))
          ? message + " (" + network + ")"
          : message;
    }
  }
}

package dev.handofffence.internal.handoff;

import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import org.postgresql.Driver;
import org.postgresql.PGProperty;

/** The address of a database: the host, port and database name in a JDBC URL. */
public record Endpoint(String host, int port, String database) {

  /**
   * Parses a PostgreSQL JDBC URL. A multi-host URL has several endpoints.
   *
   * @throws IllegalArgumentException if the driver cannot parse the URL
   */
  public static Set<Endpoint> of(String jdbcUrl) {
    Properties parsed = Driver.parseURL(jdbcUrl, new Properties());
    if (parsed == null) {
      throw new IllegalArgumentException("Not a PostgreSQL JDBC URL");
    }
    List<String> hosts = values(PGProperty.PG_HOST, parsed);
    List<String> ports = values(PGProperty.PG_PORT, parsed);
    String database = String.valueOf(PGProperty.PG_DBNAME.getOrDefault(parsed));
    List<Endpoint> endpoints = new ArrayList<>();
    for (int i = 0; i < hosts.size(); i++) {
      endpoints.add(new Endpoint(hosts.get(i), Integer.parseInt(ports.get(i)), database));
    }
    return Set.copyOf(endpoints);
  }

  private static List<String> values(PGProperty property, Properties parsed) {
    return List.of(String.valueOf(property.getOrDefault(parsed)).split(",", -1));
  }
}

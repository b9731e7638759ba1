package dev.handofffence.tenants;

import java.util.Map;

/** Stands for the application's own list of tenants. */
public record TenantDirectory(Map<String, String> databases) {

  public String databaseOf(String tenant) {
    String database = databases.get(tenant);
    if (database == null) {
      throw new IllegalArgumentException("Unknown tenant");
    }
    return database;
  }
}

package dev.handofffence.internal.operations.admin;

import dev.handofffence.internal.operations.view.Views;
import dev.handofffence.store.WorkStore.Diagnosis;
import java.util.Optional;
import java.util.Properties;
import org.postgresql.Driver;
import org.postgresql.PGProperty;

/** Finds the driver settings with which a failover never reaches the second server. */
public final class UrlCheck {

  private static final Diagnosis FIXED_ORDER =
      new Views.Diagnosis(
          "The JDBC URL has several servers, but the driver would never get past a silent first one.",
          "Add targetServerType=primary&loadBalanceHosts=true&connectTimeout=3 to the application's URL.");

  private UrlCheck() {}

  /** The driver shares one connect timeout among all servers, so it needs a random order. */
  public static Optional<Diagnosis> diagnose(String url, Properties properties) {
    return Optional.ofNullable(Driver.parseURL(url, properties))
        .filter(settings -> String.valueOf(PGProperty.PG_HOST.getOrDefault(settings)).contains(","))
        .filter(settings -> !PGProperty.LOAD_BALANCE_HOSTS.getBoolean(settings))
        .map(_ -> FIXED_ORDER);
  }
}

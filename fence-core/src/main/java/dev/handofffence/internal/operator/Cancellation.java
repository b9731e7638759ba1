package dev.handofffence.internal.operator;

import dev.handofffence.internal.sql.RoundTrip;
import dev.handofffence.internal.store.StoreIdentity;
import dev.handofffence.operator.AuditInfo;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;

/** Cancels a job on behalf of the application, using the runtime role. */
public final class Cancellation {

  private Cancellation() {}

  /**
   * Cancels a job or records the request. The transaction must hold the epoch and scope locks and
   * have set the scope.
   */
  public static void cancel(Connection transaction, StoreIdentity store, String scope, UUID work)
      throws SQLException {
    AuditInfo audit =
        AuditInfo.reason("canceled by the application")
            .actor("application")
            .commandId(UUID.randomUUID().toString());
    new CommandBatch(store, CommandSpec.cancel(), audit, scope, Map.of(work, OptionalLong.empty()))
        .execute(transaction, new RoundTrip());
  }
}

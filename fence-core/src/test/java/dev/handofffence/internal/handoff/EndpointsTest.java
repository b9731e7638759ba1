package dev.handofffence.internal.handoff;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.FenceException;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Store;
import dev.handofffence.testing.WireProxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Tests how the fence discovers the endpoints (host, port and database) that a handoff's connection
 * may use.
 */
class EndpointsTest {

  /** Handoffs must recover from a failover without a process restart. */
  @Test
  void changedEndpoint_isRediscoveredAfterOneRefusal() throws SQLException {
    try (Store store = new Store();
        WireProxy first = store.database.proxy();
        WireProxy second = store.database.proxy()) {
      PGSimpleDataSource runtime = through(store, first);
      Endpoints endpoints = new Endpoints(runtime, Set.of());
      endpoints.discover();
      runtime.setPortNumbers(through(store, second).getPortNumbers());
      try (Connection connection = runtime.getConnection()) {
        assertThatThrownBy(() -> endpoints.require(connection)).isInstanceOf(FenceException.class);

        endpoints.discover();

        endpoints.require(connection);
      }
    }
  }

  /** The driver may have chosen any of the hosts. */
  @Test
  void urlWithOneUnknownHost_isRefused() throws SQLException {
    try (Store store = new Store()) {
      var source = (PGSimpleDataSource) store.database.runtime();
      Endpoints endpoints = new Endpoints(source, Set.of());
      endpoints.discover();
      source.setServerNames(new String[] {source.getServerNames()[0], "copy.invalid"});
      source.setPortNumbers(new int[] {source.getPortNumbers()[0], 5432});

      try (Connection connection = source.getConnection()) {
        assertThatThrownBy(() -> endpoints.require(connection)).isInstanceOf(FenceException.class);
      }
    }
  }

  private static PGSimpleDataSource through(Store store, WireProxy proxy) {
    return (PGSimpleDataSource) store.database.through(proxy, DurableDatabase.RUNTIME);
  }
}

package dev.handofffence.internal.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.Pool;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.postgresql.core.BaseConnection;

/** Tests that a handle reaches the driver only while its connection is borrowed. */
class ConnectionHandleTest {

  private final List<String> driverCalls = new ArrayList<>();

  @ParameterizedTest
  @EnumSource
  void connectionThatItsPoolHasLentOutAgain_isNotAborted(Pool.Kind kind) throws SQLException {
    try (DurableDatabase database = DurableDatabase.create();
        Pool pool = Pool.open(kind, database, 1)) {
      ConnectionHandle handle;
      try (Connection released = pool.source().getConnection()) {
        handle = ConnectionHandle.of(released);
      }

      try (Connection next = pool.source().getConnection()) {
        useEveryMethod(handle);
        assertThat(next.isValid(0)).isTrue();
      }
    }
  }

  @Test
  void openWrapper_isUnwrapped() {
    useEveryMethod(new ConnectionHandle(wrapper(() -> false), wrapper(() -> false)));

    assertThat(driverCalls).containsExactly("cancelQuery", "abort", "cancelQuery", "abort");
  }

  @ParameterizedTest
  @CsvSource({"true, false", "false, true"})
  void closedWrapperThatStillUnwraps_isLeftAlone(boolean isProxyClosed, boolean isTargetClosed) {
    useEveryMethod(
        new ConnectionHandle(wrapper(() -> isProxyClosed), wrapper(() -> isTargetClosed)));

    assertThat(driverCalls).isEmpty();
  }

  @Test
  void wrapperThatThrowsAnUncheckedException_isLeftAlone() {
    Connection released =
        wrapper(() -> {
          throw new IllegalStateException("released");
        });

    useEveryMethod(new ConnectionHandle(released, released));

    assertThat(driverCalls).isEmpty();
  }

  private static void useEveryMethod(ConnectionHandle handle) {
    handle.cancelQuery();
    handle.abort();
    handle.terminate();
  }

  private Connection wrapper(BooleanSupplier isClosed) {
    ClassLoader loader = BaseConnection.class.getClassLoader();
    Object driver =
        Proxy.newProxyInstance(
            loader,
            new Class<?>[] {BaseConnection.class},
            (self, method, arguments) -> driverCalls.add(method.getName()));
    return (Connection)
        Proxy.newProxyInstance(
            loader,
            new Class<?>[] {Connection.class},
            (self, method, arguments) ->
                switch (method.getName()) {
                  case "isClosed" -> isClosed.getAsBoolean();
                  case "unwrap" -> driver;
                  case "isWrapperFor", "close" -> true;
                  default -> throw new AssertionError(method);
                });
  }
}

package dev.handofffence.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.CancellationToken;
import dev.handofffence.HandoffFence;
import dev.handofffence.HandoffResult;
import dev.handofffence.OperationResult;
import dev.handofffence.Problem;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import org.jooq.ConnectionProvider;
import org.jooq.SQLDialect;
import org.jooq.impl.DefaultConfiguration;

/**
 * Asserts that a fence is inactive, as it must be outside its invocation. An inactive fence refuses
 * every call with DUR120 and does not use the connection.
 */
public final class InactiveFence {

  private InactiveFence() {}

  public static void assertInactive(HandoffFence fence) {
    OperationResult<HandoffResult> inactive = OperationResult.failure(Problem.NO_LIVE_INVOCATION);
    assertThat(fence.execute(failOnAnyCall(Connection.class), (tx, t) -> fail(), none()))
        .isEqualTo(inactive);
    DefaultConfiguration configuration = new DefaultConfiguration();
    configuration.set(SQLDialect.POSTGRES).set(failOnAnyCall(ConnectionProvider.class));
    assertThat(fence.execute(configuration, (tx, t) -> fail(), none())).isEqualTo(inactive);
  }

  private static CancellationToken none() {
    return CancellationToken.none();
  }

  private static boolean fail() {
    throw new AssertionError("The callback must not run");
  }

  private static <T> T failOnAnyCall(Class<T> type) {
    Object proxy =
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) -> {
              throw new AssertionError("An inactive fence called " + method.getName());
            });
    return type.cast(proxy);
  }
}

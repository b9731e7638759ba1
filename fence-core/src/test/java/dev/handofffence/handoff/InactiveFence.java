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

/** Asserts that a fence refuses with DUR120 without using the connection. */
public final class InactiveFence {

  private InactiveFence() {}

  public static void assertInactive(HandoffFence fence) {
    OperationResult<HandoffResult> dead = OperationResult.failure(Problem.NO_LIVE_INVOCATION);
    assertThat(fence.execute(untouchable(Connection.class), (tx, t) -> fail(), none()))
        .isEqualTo(dead);
    DefaultConfiguration configuration = new DefaultConfiguration();
    configuration.set(SQLDialect.POSTGRES).set(untouchable(ConnectionProvider.class));
    assertThat(fence.execute(configuration, (tx, t) -> fail(), none())).isEqualTo(dead);
  }

  private static CancellationToken none() {
    return CancellationToken.none();
  }

  private static boolean fail() {
    throw new AssertionError("The callback must not run");
  }

  private static <T> T untouchable(Class<T> type) {
    Object proxy =
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) -> {
              throw new AssertionError("A dead fence called " + method.getName());
            });
    return type.cast(proxy);
  }
}

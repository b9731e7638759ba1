package dev.handofffence.shop;

import dev.handofffence.CancellationSource;
import dev.handofffence.HandoffFence;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExecutor;
import dev.handofffence.WorkExit;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * Wraps an executor so that a test can run an action at a chosen point of the handoff.
 *
 * @param action the action to run. It receives a {@link CancellationSource} whose token is passed
 *     to the wrapped executor. The token is canceled when the action cancels the source, or when
 *     the worker cancels the attempt.
 */
record InterceptedExecutor(
    WorkExecutor<Payout, String> executor, Point point, Consumer<CancellationSource> action)
    implements WorkExecutor<Payout, String> {

  enum Point {
    BEFORE_FENCE,
    BEFORE_COMMIT,
    BEFORE_SEND
  }

  static WorkDefinition<Payout, String> around(
      WorkDefinition<Payout, String> definition, Point point, Consumer<CancellationSource> action) {
    return definition.wrap(next -> new InterceptedExecutor(next, point, action));
  }

  @Override
  public WorkExit<String> execute(WorkContext<Payout, String> work) throws Exception {
    try (CancellationSource source = new CancellationSource(work.cancellation())) {
      return execute(work, source);
    }
  }

  private WorkExit<String> execute(WorkContext<Payout, String> work, CancellationSource source)
      throws Exception {
    HandoffFence fence =
        intercept(
            HandoffFence.class,
            work.fence(),
            (method, result) -> {
              runActionAt(
                  method.equals("execute") ? Point.BEFORE_COMMIT : Point.BEFORE_SEND, source);
              return result;
            });
    runActionAt(Point.BEFORE_FENCE, source);
    return executor.execute(
        intercept(
            WorkContext.class,
            work,
            (method, result) ->
                switch (method) {
                  case "fence" -> fence;
                  case "cancellation" -> source.token();
                  default -> result;
                }));
  }

  private void runActionAt(Point reached, CancellationSource source) {
    if (reached == point) {
      action.accept(source);
    }
  }

  /**
   * Returns a proxy for the target. After each call, {@code afterCall} receives the method name and
   * the result, and supplies the value that the proxy returns.
   */
  @SuppressWarnings("unchecked") // the proxy implements the target's interface
  private static <T> T intercept(
      Class<?> type, T target, BiFunction<String, Object, Object> afterCall) {
    return (T)
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              try {
                return afterCall.apply(method.getName(), method.invoke(target, arguments));
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }
}

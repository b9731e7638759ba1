package dev.handofffence.internal.enqueue;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.function.Supplier;

/** Injects failures into JDBC connections. */
final class FailingConnections {

  private FailingConnections() {}

  /** Returns a connection whose prepared statements throw once they have been executed. */
  static Connection afterExecution(Connection target, Supplier<SQLException> failure) {
    return proxy(Connection.class, target, failure);
  }

  private static <T> T proxy(Class<T> type, T target, Supplier<SQLException> failure) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              try {
                Object result = method.invoke(target, arguments);
                if (method.getName().equals("execute")) {
                  throw failure.get();
                }
                return method.getName().equals("prepareStatement")
                    ? proxy(PreparedStatement.class, (PreparedStatement) result, failure)
                    : result;
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            }));
  }
}

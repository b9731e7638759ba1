package dev.handofffence.internal.operations.admin;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Flyway restores the session's role with {@code SET ROLE '...'} without escaping the name, which
 * fails for an owner such as {@code o'brien@example.com}. The library's migrations never change the
 * role, so this proxy replaces that statement with one that does nothing.
 */
record UnchangedRole(Object target) implements InvocationHandler {

  static DataSource around(DataSource source) {
    return proxy(DataSource.class, source);
  }

  private static <T> T proxy(Class<T> type, T target) {
    return type.cast(
        Proxy.newProxyInstance(
            UnchangedRole.class.getClassLoader(),
            new Class<?>[] {type},
            new UnchangedRole(target)));
  }

  @Override
  public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    if (method.getName().equals("prepareStatement")
        && arguments[0].toString().startsWith("SET ROLE '")) {
      arguments[0] = "SELECT 1";
    }
    try {
      Object result = method.invoke(target, arguments);
      return method.getName().equals("getConnection")
          ? proxy(Connection.class, (Connection) result)
          : result;
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }
}

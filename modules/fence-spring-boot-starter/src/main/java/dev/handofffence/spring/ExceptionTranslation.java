package dev.handofffence.spring;

import dev.handofffence.WorkQueue;
import dev.handofffence.operator.WorkOperator;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.SQLException;
import org.jooq.exception.DataAccessException;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.support.SQLErrorCodeSQLExceptionTranslator;
import org.springframework.util.ReflectionUtils;

/** Translates the database errors of a bean, and of the views it returns, to Spring's hierarchy. */
record ExceptionTranslation(Object target) implements InvocationHandler {

  static <T> T around(Class<T> type, T target) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(), new Class<?>[] {type}, new ExceptionTranslation(target)));
  }

  @Override
  public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    if (ReflectionUtils.isEqualsMethod(method)) {
      return proxy == arguments[0];
    }
    try {
      Object result = method.invoke(target, arguments);
      if (result instanceof WorkQueue view && !method.getName().equals("unwrap")) {
        return around(WorkQueue.class, view);
      }
      return result instanceof WorkOperator view ? around(WorkOperator.class, view) : result;
    } catch (InvocationTargetException e) {
      Throwable failure = e.getTargetException();
      throw failure instanceof DataAccessException sql ? translate(method.getName(), sql) : failure;
    }
  }

  /** Keeps the library's message, because the server's may contain application data. */
  private static RuntimeException translate(String task, DataAccessException failure) {
    SQLException cause = new SQLException(failure.getMessage(), failure.sqlState(), failure);
    RuntimeException translated =
        new SQLErrorCodeSQLExceptionTranslator("PostgreSQL").translate(task, null, cause);
    // A BadSqlGrammarException would omit the message, which explains missing privileges.
    return translated == null || translated instanceof BadSqlGrammarException
        ? new UncategorizedSQLException(task, null, cause)
        : translated;
  }
}

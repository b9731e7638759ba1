package dev.handofffence.spring;

import dev.handofffence.WorkQueue;
import dev.handofffence.operator.FailoverAdmin;
import dev.handofffence.operator.FileAdmin;
import dev.handofffence.operator.FlowAdmin;
import dev.handofffence.operator.ScheduleAdmin;
import dev.handofffence.operator.SettlementAdmin;
import dev.handofffence.operator.WorkOperator;
import dev.handofffence.operator.WorkerAdmin;
import dev.handofffence.tools.ConflictGroups;
import dev.handofffence.tools.OperatorTools;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.SQLException;
import java.util.Set;
import org.jooq.exception.DataAccessException;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.support.SQLErrorCodeSQLExceptionTranslator;
import org.springframework.util.ReflectionUtils;

/**
 * A proxy that translates jOOQ exceptions to Spring's {@code DataAccessException} hierarchy. If a
 * method returns a {@link WorkQueue} or a part of {@link WorkOperator}, as {@code queue.scope(..)}
 * does, that object is proxied too.
 */
record ExceptionTranslation(Object target) implements InvocationHandler {

  private static final Set<Class<?>> OPERATOR_VIEWS =
      Set.of(
          WorkOperator.class,
          FlowAdmin.class,
          SettlementAdmin.class,
          ScheduleAdmin.class,
          FailoverAdmin.class,
          FileAdmin.class,
          WorkerAdmin.class,
          OperatorTools.class,
          ConflictGroups.class);

  static <T> T around(Class<T> type, T target) {
    return proxy(type, target);
  }

  private static <T> T proxy(Class<T> type, Object target) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(), new Class<?>[] {type}, new ExceptionTranslation(target)));
  }

  @Override
  @SuppressWarnings("ReferenceEquality")
  public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    if (ReflectionUtils.isEqualsMethod(method)) {
      return proxy == arguments[0];
    }
    try {
      Object result = method.invoke(target, arguments);
      // Workers read their settings from the result of unwrap(), so it must be the real queue.
      if (result instanceof WorkQueue view && !method.getName().equals("unwrap")) {
        return around(WorkQueue.class, view);
      }
      Class<?> type = method.getReturnType();
      return OPERATOR_VIEWS.contains(type) ? proxy(type, result) : result;
    } catch (InvocationTargetException e) {
      Throwable failure = e.getTargetException();
      throw failure instanceof DataAccessException sql ? translate(method.getName(), sql) : failure;
    }
  }

  /**
   * Returns the Spring exception for the failure's SQLSTATE. The Spring exception uses the message
   * of {@code failure}, which this library wrote. PostgreSQL's original message is not used,
   * because it may contain application data.
   */
  private static RuntimeException translate(String task, DataAccessException failure) {
    SQLException cause = new SQLException(failure.getMessage(), failure.sqlState(), failure);
    RuntimeException translated =
        new SQLErrorCodeSQLExceptionTranslator("PostgreSQL").translate(task, null, cause);
    // Spring maps a missing privilege to BadSqlGrammarException, which would hide the message.
    return translated == null || translated instanceof BadSqlGrammarException
        ? new UncategorizedSQLException(task, null, cause)
        : translated;
  }
}

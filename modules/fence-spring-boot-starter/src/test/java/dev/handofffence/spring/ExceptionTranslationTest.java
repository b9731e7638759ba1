package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.operator.WorkOperator;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.jooq.exception.DataAccessException;
import org.junit.jupiter.api.Test;

class ExceptionTranslationTest {

  @Test
  void everyPartOfTheOperator_throwsSpringsExceptions() throws Exception {
    WorkOperator operator =
        ExceptionTranslation.around(WorkOperator.class, failing(WorkOperator.class));
    List<Method> parts =
        Stream.of(WorkOperator.class.getMethods())
            .filter(ExceptionTranslationTest::returnsAPart)
            .toList();

    assertThat(parts).map(Method::getName).contains("flow", "settlements");
    for (Method method : parts) {
      Object part = method.invoke(operator);
      assertThatThrownBy(part::hashCode)
          .as(method.getName())
          .isInstanceOf(org.springframework.dao.DataAccessException.class);
    }
  }

  private static boolean returnsAPart(Method method) {
    return method.getReturnType().getSimpleName().endsWith("Admin");
  }

  /** Returns an object whose methods all fail like a query, except those that return a part. */
  private static <T> T failing(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              if (returnsAPart(method)) {
                return failing(method.getReturnType());
              }
              throw new DataAccessException("failed", new SQLException("failed", "08006"));
            }));
  }
}

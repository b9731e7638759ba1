package dev.handofffence.spring;

import dev.handofffence.WorkContext;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExecutor;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.util.ClassUtils;

/** Validates executor beans at startup. */
final class ExecutorValidator {

  private static final Method EXECUTE =
      ClassUtils.getMethod(WorkExecutor.class, "execute", WorkContext.class);

  private ExecutorValidator() {}

  /**
   * Fails if a bean is a definition without its provider call. That compiles if the bean's type is
   * inferred, as in Kotlin, and its jobs would never run.
   */
  static void rejectIncompleteDefinitions(ListableBeanFactory beans) {
    for (Class<?> step :
        List.of(WorkDefinition.AuthorizationStep.class, WorkDefinition.CallStep.class)) {
      String[] names = beans.getBeanNamesForType(step);
      if (names.length > 0) {
        throw new SetupException(
            "The bean '" + names[0] + "' is a WorkDefinition without a provider call.",
            "Complete it with authorize(..) and then send(..), submit(..) or sendWith(..).");
      }
    }
  }

  /**
   * Fails if an executor is {@code @Transactional}. A transaction around the whole attempt would
   * hold its locks during the provider call.
   */
  static void rejectTransactional(Map<String, WorkExecutor<?, ?>> executors) {
    var transactions = new AnnotationTransactionAttributeSource(false);
    executors.forEach(
        (name, executor) -> {
          Class<?> type = AopUtils.getTargetClass(executor);
          if (transactions.getTransactionAttribute(EXECUTE, type) != null) {
            throw new SetupException(
                "The executor '"
                    + name
                    + "' ("
                    + type.getName()
                    + ") runs in a transaction: @Transactional is on its class or on execute.",
                "Remove @Transactional. work.handOff(..) begins its own transaction and"
                    + " commits it before the provider is called.");
          }
        });
  }
}

package dev.handofffence.spring;

import dev.handofffence.WorkContext;
import dev.handofffence.WorkExecutor;
import java.lang.reflect.Method;
import java.util.Map;
import org.springframework.aop.support.AopUtils;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.util.ClassUtils;

/** Refuses executors that cannot work, by the name of their bean. */
final class ExecutorRules {

  private static final Method EXECUTE =
      ClassUtils.getMethod(WorkExecutor.class, "execute", WorkContext.class);

  private ExecutorRules() {}

  /** A transaction around the whole attempt would hold its locks while the provider is called. */
  static void refuseTransactions(Map<String, WorkExecutor<?, ?>> executors) {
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
                "Remove @Transactional. work.handOff(..) begins the transaction of the decision and"
                    + " commits it before the provider is called.");
          }
        });
  }
}

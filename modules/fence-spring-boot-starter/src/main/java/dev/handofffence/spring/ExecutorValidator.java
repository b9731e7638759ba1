package dev.handofffence.spring;

import dev.handofffence.DefinitionParts;
import dev.handofffence.WorkContext;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkExecutor;
import dev.handofffence.worker.Worker;
import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.util.ClassUtils;

/** Validates executor beans at startup. */
final class ExecutorValidator {

  private static final Method EXECUTE =
      ClassUtils.getMethod(WorkExecutor.class, "execute", WorkContext.class);

  private ExecutorValidator() {}

  static void validate(ConfigurableListableBeanFactory beans) {
    rejectIncompleteDefinitions(beans);
    Map<String, ?> executors = beans.getBeansOfType(WorkExecutor.class);
    rejectTransactional(executors);
    rejectUnused(executors, beans);
  }

  /**
   * Fails if no definition uses an executor, whose jobs would then never run. A lambda or a
   * decorator can hide the executor, so it also counts as used if a definition or a worker depends
   * on its bean.
   */
  private static void rejectUnused(
      Map<String, ?> executors, ConfigurableListableBeanFactory beans) {
    if (executors.isEmpty()) {
      return;
    }
    var definitions = beans.getBeansOfType(WorkDefinition.class);
    Set<String> used = new HashSet<>();
    definitions.keySet().forEach(name -> addWithDependencies(name, beans, used));
    for (Class<?> type : List.of(Worker.class, WorkerCustomizer.class)) {
      beans.getBeansOfType(type).keySet().forEach(name -> addWithDependencies(name, beans, used));
    }
    executors.forEach((name, executor) -> {
      if (!used.contains(name)
          && definitions.values().stream()
              .map(each -> DefinitionParts.of((WorkDefinition<?, ?>) each))
              .noneMatch(parts -> executor.equals(parts.executor()))) {
        throw new SetupException(
            "No WorkDefinition uses the executor '" + name + "', so it would never run.",
            "Add a @Bean method that takes the executor as a parameter and returns"
                + " WorkDefinition.of(contract).execute(executor).");
      }
    });
  }

  /**
   * Adds a bean and, recursively, the beans that it depends on. Those include the configuration
   * class that declares it, because a {@code @Bean} method can use an executor from a field.
   */
  private static void addWithDependencies(
      String name, ConfigurableListableBeanFactory beans, Set<String> used) {
    if (!used.add(name)) {
      return;
    }
    for (String dependency : beans.getDependenciesForBean(name)) {
      addWithDependencies(dependency, beans, used);
    }
    String factory =
        beans.containsBeanDefinition(name)
            ? beans.getBeanDefinition(name).getFactoryBeanName()
            : null;
    if (factory != null) {
      addWithDependencies(factory, beans, used);
    }
  }

  /**
   * Fails if a bean is a definition without its provider call. That compiles if the bean's type is
   * inferred, as in Kotlin, and its jobs would never run.
   */
  private static void rejectIncompleteDefinitions(ListableBeanFactory beans) {
    for (Class<?> step :
        List.of(
            WorkDefinition.AuthorizationStep.class,
            WorkDefinition.CallStep.class,
            WorkDefinition.ValueStep.class)) {
      String[] names = beans.getBeanNamesForType(step);
      if (names.length > 0) {
        throw new SetupException(
            "The bean '" + names[0] + "' is a WorkDefinition without a provider call.",
            "Complete it with authorize(..) and then send(..) or sendWith(..), or with execute(..).");
      }
    }
  }

  /**
   * Fails if an executor is {@code @Transactional}. A transaction around the whole attempt would
   * hold its locks during the provider call.
   */
  private static void rejectTransactional(Map<String, ?> executors) {
    var transactions = new AnnotationTransactionAttributeSource(false);
    executors.forEach((name, executor) -> {
      Class<?> type = AopUtils.getTargetClass(executor);
      if (transactions.getTransactionAttribute(EXECUTE, type) != null) {
        throw new SetupException(
            "The executor '"
                + name
                + "' ("
                + type.getName()
                + ") runs in a transaction: @Transactional is on its class or on execute.",
            "Remove @Transactional. job.handOff(..) begins its own transaction and"
                + " commits it before the provider is called.");
      }
    });
  }
}

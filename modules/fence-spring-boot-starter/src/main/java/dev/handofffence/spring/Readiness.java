package dev.handofffence.spring;

import java.util.ArrayList;
import java.util.List;
import org.springframework.beans.factory.HierarchicalBeanFactory;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationListener;

/**
 * Delays the start of the worker and of the retention thread until the application first accepts
 * traffic, because running or purging a job cannot be undone. Until then, the application's {@code
 * ApplicationRunner} beans may still be loading what jobs need, or may fail the startup.
 * Thread-safe.
 */
final class Readiness implements ApplicationListener<AvailabilityChangeEvent<ReadinessState>> {

  private final List<Runnable> waiting = new ArrayList<>();
  private boolean isReady;

  /**
   * A context that {@code SpringApplication} has not started never announces its readiness, so it
   * counts as ready at once. Such a context lacks the bean with the application's arguments.
   */
  Readiness(HierarchicalBeanFactory beans) {
    this.isReady = !beans.containsLocalBean("springApplicationArguments");
  }

  /** Runs the action now if the application is ready, and otherwise when it becomes ready. */
  synchronized void whenReady(Runnable action) {
    if (isReady) {
      action.run();
    } else {
      waiting.add(action);
    }
  }

  @Override
  public synchronized void onApplicationEvent(AvailabilityChangeEvent<ReadinessState> event) {
    if (event.getState() == ReadinessState.ACCEPTING_TRAFFIC && !isReady) {
      isReady = true;
      waiting.forEach(Runnable::run);
      waiting.clear();
    }
  }
}

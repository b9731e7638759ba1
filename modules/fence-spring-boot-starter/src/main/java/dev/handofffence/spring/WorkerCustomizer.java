package dev.handofffence.spring;

import dev.handofffence.worker.Worker;

/**
 * A bean that changes the auto-configured worker before it starts. Customizers run in their {@code
 * Order} after the {@code fence.worker.*} properties have been applied, so they take precedence.
 *
 * <pre><code>
 * &#64;Bean
 * WorkerCustomizer jobThreads(ThreadPoolTaskExecutor threads) {
 *   return worker -&gt; worker.threadPool(threads);
 * }
 * </code></pre>
 */
@FunctionalInterface
public interface WorkerCustomizer {

  /**
   * Changes the worker's options.
   *
   * @param worker the builder, with the application's executors registered; do not start it
   */
  void customize(Worker.Builder worker);
}

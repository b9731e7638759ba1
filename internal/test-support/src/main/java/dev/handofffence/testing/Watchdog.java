package dev.handofffence.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.lang.reflect.AnnotatedElement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Ends the JVM if a test hangs, and prints the test's name and a thread dump. JUnit loads this
 * listener as a service. It assumes that a JVM runs one test at a time.
 *
 * <p>JUnit's own timeout only interrupts, which a socket read ignores. Its {@code SEPARATE_THREAD}
 * mode loses thread-locals, and covers neither constructors, extensions nor {@code @AutoClose}.
 */
public final class Watchdog implements TestExecutionListener {

  private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(10);

  /** Lets a test that JUnit has interrupted clean up, so that the remaining tests can still run. */
  private static final Duration GRACE_PERIOD = Duration.ofMinutes(5);

  /** Has a second thread, because the first one does not return from {@link System#exit}. */
  private static final ScheduledExecutorService SCHEDULER =
      Executors.newScheduledThreadPool(
          2,
          task -> {
            Thread thread = new Thread(task, "test-watchdog");
            thread.setDaemon(true);
            return thread;
          });

  /** Schedules the end of the JVM. */
  interface Timer {
    Future<?> start(String test, Duration limit);
  }

  private record Running(String name, Duration timeout) {}

  private final Timer timer;
  private final Deque<Running> running = new ArrayDeque<>();
  private Future<?> scheduledExit = new CompletableFuture<>();

  /** Creates a watchdog that does nothing under a debugger. */
  public Watchdog() {
    this(isDebugged() ? (test, limit) -> new CompletableFuture<>() : Watchdog::scheduleExit);
  }

  Watchdog(Timer timer) {
    this.timer = timer;
  }

  @Override
  public synchronized void executionStarted(TestIdentifier test) {
    String name = test.getDisplayName();
    Duration timeout = running.isEmpty() ? DEFAULT_TIMEOUT : running.element().timeout();
    TestSource source = test.getSource().orElse(null);
    if (source instanceof MethodSource method) {
      name = method.getClassName() + '.' + method.getMethodName();
      timeout = extend(timeout, method.getJavaMethod());
    } else if (source instanceof ClassSource type) {
      name = type.getClassName();
      timeout = extend(timeout, type.getJavaClass());
    }
    running.push(new Running(name, timeout));
    restartTimer();
  }

  @Override
  public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
    running.pop();
    restartTimer();
  }

  private void restartTimer() {
    scheduledExit.cancel(false);
    Running innermost = running.peek();
    if (innermost != null) {
      scheduledExit = timer.start(innermost.name(), innermost.timeout().plus(GRACE_PERIOD));
    }
  }

  private static Duration extend(Duration timeout, AnnotatedElement element) {
    return AnnotationSupport.findAnnotation(element, Timeout.class)
        .map(declared -> Duration.of(declared.value(), declared.unit().toChronoUnit()))
        .filter(declared -> declared.compareTo(timeout) > 0)
        .orElse(timeout);
  }

  private static boolean isDebugged() {
    return ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .anyMatch(argument -> argument.startsWith("-agentlib:jdwp"));
  }

  static Future<?> scheduleExit(String test, Duration limit) {
    return schedule(limit, () -> exit(test, limit));
  }

  private static Future<?> schedule(Duration delay, Runnable task) {
    return SCHEDULER.schedule(task, delay.toMillis(), TimeUnit.MILLISECONDS);
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the JVM ends either way
  private static void exit(String test, Duration limit) {
    // The shutdown hooks stop the servers, but they may need a lock that the test holds.
    schedule(Duration.ofMinutes(1), () -> Runtime.getRuntime().halt(1));
    // Surefire redirects System.err to a file.
    PrintStream console = new PrintStream(new FileOutputStream(FileDescriptor.err), true, UTF_8);
    Thread.getAllStackTraces()
        .forEach((thread, frames) -> {
          console.println('"' + thread.getName() + "\" " + thread.getState());
          for (StackTraceElement frame : frames) {
            console.println("    at " + frame);
          }
        });
    console.printf(
        "%s has not finished after %d minutes. If it needs more time, give it a longer @Timeout.%n",
        test, limit.toMinutes());
    System.exit(1);
  }
}

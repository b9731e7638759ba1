package dev.handofffence.internal.thread;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;

/** Creates daemon threads and provides uninterruptible waits. */
public final class Threads {

  private static final long IDLE_SECONDS = 10;

  private Threads() {}

  /** Starts a platform thread, which is scheduled even when virtual threads occupy all carriers. */
  public static Thread start(String name, Runnable task) {
    Thread thread = new Thread(task, "handoff-fence-" + name);
    thread.setDaemon(true);
    thread.start();
    return thread;
  }

  /** Returns an unbounded executor: virtual threads if available, otherwise a cached pool. */
  public static Executor forExecutors() {
    try {
      // The library targets JDK 17, which lacks this method.
      return (ExecutorService)
          MethodHandles.publicLookup()
              .findStatic(
                  Executors.class,
                  "newVirtualThreadPerTaskExecutor",
                  MethodType.methodType(ExecutorService.class))
              .invokeExact();
    } catch (NoSuchMethodException e) {
      return pool("executor");
    } catch (Throwable e) {
      throw new IllegalStateException("Failed to create a virtual thread executor", e);
    }
  }

  /** Returns an unbounded pool of platform threads that terminate when idle. */
  public static Executor pool(String name) {
    return new ThreadPoolExecutor(
        0,
        Integer.MAX_VALUE,
        IDLE_SECONDS,
        TimeUnit.SECONDS,
        new SynchronousQueue<>(),
        named(name));
  }

  /**
   * Waits once, for at least 1 ms, on a monitor that the caller holds. Preserves the interrupt
   * flag.
   */
  public static void awaitUninterruptibly(Object monitor, long nanos) {
    long deadline = System.nanoTime() + nanos;
    boolean interrupted = false;
    boolean waiting = true;
    while (waiting) {
      try {
        TimeUnit.NANOSECONDS.timedWait(monitor, Math.max(1_000_000, deadline - System.nanoTime()));
        waiting = false;
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Parks the current thread. Returns early on interrupt, and preserves the flag. */
  public static void pause(Duration duration) {
    LockSupport.parkNanos(duration.toNanos());
  }

  /** Acquires a lock on a thread that the library owns. Returns false on timeout or interrupt. */
  public static boolean tryLock(ReentrantLock lock, Duration timeout) {
    try {
      return lock.tryLock(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      return false; // restoring the flag would make the caller's loop spin
    }
  }

  /** Waits uninterruptibly for a latch. Returns false on timeout. */
  public static boolean await(CountDownLatch latch, Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return latch.await(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Waits uninterruptibly for a thread to terminate. Returns false on timeout. */
  public static boolean join(Thread thread, Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    boolean interrupted = false;
    while (thread.isAlive() && deadline - System.nanoTime() > 0) {
      try {
        TimeUnit.NANOSECONDS.timedJoin(thread, Math.max(1_000_000, deadline - System.nanoTime()));
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return !thread.isAlive();
  }

  private static ThreadFactory named(String name) {
    AtomicInteger number = new AtomicInteger();
    return task -> {
      Thread thread = new Thread(task, "handoff-fence-" + name + "-" + number.incrementAndGet());
      thread.setDaemon(true);
      return thread;
    };
  }
}

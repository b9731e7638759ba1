package dev.handofffence.test;

import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Holds back what the current thread, and the threads that it starts, write to the console. Closing
 * prints it, unless it was discarded. The output of other threads, such as those of parallel tests,
 * is not affected.
 *
 * <p>The test kit uses this to hide expected output, such as the errors that are logged after an
 * injected fault. It replaces the standard streams instead of silencing the library's loggers,
 * because SLF4J cannot change a log level, and because the connection pool and the application log
 * such a fault too.
 */
final class HeldOutput implements AutoCloseable {

  @SuppressWarnings("ThreadLocalUsage") // each instance has its own threads
  private final ThreadLocal<Boolean> isHeld = new InheritableThreadLocal<>();

  private final List<Runnable> writes = new ArrayList<>();
  private final PrintStream originalOut = System.out;
  private final PrintStream originalErr = System.err;
  private final PrintStream out = intercept(originalOut);
  private final PrintStream err = intercept(originalErr);
  private boolean isOpen = true;

  HeldOutput() {
    isHeld.set(true);
    System.setOut(out);
    System.setErr(err);
  }

  private PrintStream intercept(PrintStream target) {
    OutputStream interceptor =
        new OutputStream() {
          @Override
          public void write(int value) {
            write(new byte[] {(byte) value}, 0, 1);
          }

          @Override
          public void write(byte[] bytes, int offset, int length) {
            byte[] copy = Arrays.copyOfRange(bytes, offset, offset + length);
            Runnable write = () -> target.write(copy, 0, length);
            if (!hold(write)) {
              write.run();
            }
          }

          @Override
          public void flush() {
            target.flush();
          }
        };
    return new PrintStream(interceptor, true, Charset.defaultCharset());
  }

  private synchronized boolean hold(Runnable write) {
    return isOpen && isHeld.get() != null && writes.add(write);
  }

  /** Forgets the output so far. */
  synchronized void discard() {
    writes.clear();
  }

  /**
   * Restores the standard streams, and prints the held output. If another test has replaced a
   * stream since, ours stays beneath it and passes everything on.
   */
  @Override
  public void close() {
    List<Runnable> held;
    synchronized (this) {
      isOpen = false;
      held = List.copyOf(writes);
      writes.clear();
    }
    isHeld.remove();
    if (out.equals(System.out)) {
      System.setOut(originalOut);
    }
    if (err.equals(System.err)) {
      System.setErr(originalErr);
    }
    held.forEach(Runnable::run);
  }
}

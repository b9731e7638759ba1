package dev.handofffence.testing;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An output stream that simulates network latency. A background thread delivers each write after a
 * fixed delay, so the writer is never slowed down.
 */
final class DelayedOutput extends OutputStream {

  /** Bytes and their delivery time. A null array marks the end of the stream. */
  private static final class Packet {

    private final long dueNanos;
    private final byte @Nullable [] bytes;

    Packet(long dueNanos, byte @Nullable [] bytes) {
      this.dueNanos = dueNanos;
      this.bytes = bytes;
    }
  }

  private final OutputStream target;
  private final long delayNanos;
  private final BlockingQueue<Packet> inFlight = new LinkedBlockingQueue<>();
  private final CountDownLatch drained = new CountDownLatch(1);

  DelayedOutput(OutputStream target, Duration delay, WireThreads threads) {
    this.target = target;
    this.delayNanos = delay.toNanos();
    threads.start("wire-delay", this::deliver);
  }

  @Override
  public void write(int b) {
    send(new byte[] {(byte) b});
  }

  @Override
  public void write(byte[] bytes, int offset, int length) {
    send(Arrays.copyOfRange(bytes, offset, offset + length));
  }

  private void send(byte @Nullable [] bytes) {
    inFlight.add(new Packet(System.nanoTime() + delayNanos, bytes));
  }

  /** Waits until all pending bytes are delivered. */
  @Override
  public void close() throws IOException {
    send(null);
    try {
      drained.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("Interrupted while delivering pending bytes");
    }
  }

  private void deliver() throws InterruptedException {
    try {
      for (Packet next = awaitNextPacket(); next.bytes != null; next = awaitNextPacket()) {
        target.write(next.bytes);
      }
    } catch (IOException e) {
      // The receiver disconnected; the sender detects this on its own socket.
    } finally {
      drained.countDown();
    }
  }

  private Packet awaitNextPacket() throws InterruptedException {
    Packet next = inFlight.take();
    TimeUnit.NANOSECONDS.sleep(next.dueNanos - System.nanoTime());
    return next;
  }
}

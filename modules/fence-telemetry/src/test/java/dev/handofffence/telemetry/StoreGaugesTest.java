package dev.handofffence.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.operator.WorkOperator;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class StoreGaugesTest {

  /** The first call fails, and so does the attempt to log that. */
  @Test
  void thread_survivesAFullHeap() throws InterruptedException {
    CountDownLatch calls = new CountDownLatch(2);
    InvocationHandler fails =
        (proxy, method, arguments) -> {
          calls.countDown();
          throw new OutOfMemoryError("Java heap space");
        };
    var operator =
        (WorkOperator)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {WorkOperator.class}, fails);
    PrintStream original = System.err;
    System.setErr(
        new PrintStream(OutputStream.nullOutputStream(), true, StandardCharsets.UTF_8) {
          @Override
          public void println(String line) {
            if (calls.getCount() == 1) {
              throw new OutOfMemoryError("Java heap space");
            }
          }
        });

    try (StoreGauges gauges =
        new StoreGauges(new SimpleMeterRegistry(), (contract, code) -> "none")) {
      gauges.start(operator);

      assertThat(calls.await(1, TimeUnit.MINUTES)).isTrue();
    } finally {
      System.setErr(original);
    }
  }
}

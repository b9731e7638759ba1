package dev.handofffence.upgrade;

import dev.handofffence.fixture.ChildJvm;
import dev.handofffence.operator.WorkFilter;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Semaphore;

/** Takes steps such as {@code run,cancel=KEY} in an existing {@link Shop}. */
final class ShopSteps {
  private ShopSteps() {}

  public static void main(String[] arguments) {
    ChildJvm.exitWithParent(() -> {});
    take(new Shop(arguments[0], /* isEncrypted= */ false), arguments[1]);
    ChildJvm.print("end");
    new Semaphore(0).acquireUninterruptibly();
  }

  static void take(Shop shop, String steps) {
    for (String step : steps.split(",", -1)) {
      String[] words = step.split("=", -1);
      WorkFilter job = WorkFilter.byKey(words[words.length - 1]);
      switch (words[0]) {
        case "run" -> shop.worker().runOnce(100, Duration.ofMinutes(1));
        case "move" -> shop.operator.reschedule(job, Instant.EPOCH, Shop.AUDIT);
        case "cancel" -> shop.operator.cancel(job, Shop.AUDIT);
        case "retry" -> shop.operator.retry(job.includingCanceled(), Shop.AUDIT);
        default -> throw new IllegalArgumentException(step);
      }
    }
  }
}

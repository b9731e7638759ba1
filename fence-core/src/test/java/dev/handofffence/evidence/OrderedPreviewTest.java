package dev.handofffence.evidence;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.operator.Preview;
import dev.handofffence.operator.WorkFilter;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests that a preview counts the jobs that are sent once an earlier job has finished. */
class OrderedPreviewTest {

  @AutoClose private final Shop shop = new Shop();

  @Test
  void retryOfScheduledJobsWithOneOrderingKey_saysThatAllAreSent() {
    List<String> installments = List.of("first", "second", "third");
    for (String key : installments) {
      shop.enqueue(key, request -> request.orderingKey("account").delay(Duration.ofDays(30)));
    }
    WorkFilter filter = Shop.byContract().includingScheduled();

    Preview preview = shop.previewRetry(filter);
    shop.retry(filter);
    installments.forEach(key -> shop.run());

    installments.forEach(key -> assertThat(shop.bank.charges(key)).isOne());
    assertThat(preview.sendingLabel()).contains("Send 3 jobs");
  }
}

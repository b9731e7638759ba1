package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpResponse;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Verifies that the cost of a page does not depend on the number of finished jobs. */
class LargeStoreTest {

  private static final int MAX_BUFFERS = 700;

  private final ConsoleFixture fixture = ConsoleFixture.unpooled();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  @Tag("slow")
  void pageReads_areBoundedWithManyFinishedJobs() {
    assertBoundedReads(50_000);
  }

  @Test
  @Tag("scale")
  void pageReads_areBoundedWithTenMillionFinishedJobs() {
    assertBoundedReads(10_000_000);
  }

  private void assertBoundedReads(int finished) {
    UUID suspended = fixture.ambiguousJob("order-ambiguous");
    fixture.failed("order-failed");
    fixture.writeSucceeded(finished);
    assertBoundedReads("just grown to " + finished, suspended);
    fixture.sql("VACUUM ANALYZE");
    assertBoundedReads("after ANALYZE", suspended);
  }

  private void assertBoundedReads(String stage, UUID work) {
    for (String page :
        List.of(
            "/",
            "/work",
            "/work?q=order-ambiguous",
            "/work?q=finished-50000",
            "/work?state=needs_attention",
            "/work?state=failed&since=hour",
            "/work?state=succeeded",
            "/work?contract=charge-card&since=week",
            "/work/" + work,
            "/work?q=finished-*",
            "/work?q=order-in",
            "/attention",
            "/calls",
            "/providers",
            "/contracts",
            "/workers",
            "/store")) {
      long before = fixture.buffers();
      HttpResponse<String> response = fixture.get("olga", page);
      long buffersRead = fixture.buffers() - before;

      assertThat(response.statusCode()).as(page).isIn(200, 303);
      assertThat(buffersRead).as("%s: %s", stage, page).isBetween(1L, (long) MAX_BUFFERS);
    }
  }
}

package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpResponse;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each page reads little, however many Works have ended. */
class LargeStoreTest {

  /** Of tables and indexes of the library, for one page. */
  private static final int MOST_BUFFERS = 700;

  private final ConsoleFixture scene = new ConsoleFixture();

  @AfterEach
  void close() {
    scene.close();
  }

  @Test
  void everyPage_readsLittleBesideManyFinishedWorks() {
    assertEveryPageReadsLittle(50_000);
  }

  @Test
  @Tag("scale")
  void everyPage_readsLittleBesideTenMillionFinishedWorks() {
    assertEveryPageReadsLittle(10_000_000);
  }

  private void assertEveryPageReadsLittle(int finished) {
    UUID suspended = scene.inDoubt("order-in-doubt");
    scene.failed("order-failed");
    scene.writeSucceeded(finished);
    assertEveryPageReadsLittle("just grown to " + finished, suspended);
    scene.sql("VACUUM ANALYZE");
    assertEveryPageReadsLittle("after ANALYZE", suspended);
  }

  private void assertEveryPageReadsLittle(String moment, UUID work) {
    for (String page :
        List.of(
            "/",
            "/work",
            "/work?q=order-in-doubt",
            "/work?q=finished-50000",
            "/work?state=suspended",
            "/work?state=failed&since=hour",
            "/work?state=succeeded",
            "/work?contract=charge-card&since=week",
            "/work/" + work,
            "/contracts",
            "/workers",
            "/store")) {
      long before = scene.buffers();
      HttpResponse<String> answer = scene.get("olga", page);
      long read = scene.buffers() - before;

      assertThat(answer.statusCode()).as(page).isIn(200, 303);
      assertThat(read).as("%s: %s", moment, page).isBetween(1L, (long) MOST_BUFFERS);
    }
  }
}

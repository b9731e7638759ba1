package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the Jobs page never presents a truncated search as complete. */
class SearchPageTest {

  @AutoClose private final ConsoleFixture fixture = ConsoleFixture.unpooled();

  @Test
  @Tag("slow")
  void searchThatStopsEarly_saysSoAndCanBeContinued() {
    fixture.failedJob("order-failed");
    fixture.insertSucceededJobs(20_100);

    String first = fixture.get("olga", "/work?code=no_such_code").body();

    assertThat(first).contains("Searched back to").doesNotContain("No jobs match");
    Matcher link = Pattern.compile("before=([0-9a-f-]{36})").matcher(first);
    assertThat(link.find()).isTrue();
    assertThat(fixture.get("olga", "/work?code=no_such_code&" + link.group()).body())
        .doesNotContain("Searched back to");
    assertThat(fixture.get("olga", "/work?state=failed").body()).contains("1 job matches");
    assertThat(fixture.get("olga", "/work?before=yesterday").statusCode()).isEqualTo(400);
  }
}

package dev.handofffence.quickstart;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Uses the console as a browser would. The console has no scripts, so its forms are enough. */
final class Reader {

  private static final Pattern SUBMITTED_INPUT =
      Pattern.compile("<input type=\"(?:hidden|checkbox)\" name=\"([^\"]+)\" value=\"([^\"]*)\"");

  private final HttpClient http = HttpClient.newHttpClient();
  private final URI jobPage;

  Reader(URI jobPage) {
    this.jobPage = jobPage;
  }

  String open(String path) {
    return send(HttpRequest.newBuilder(jobPage.resolve(path)));
  }

  /** Selects the action with this label on the job's page, ticks every box, and confirms. */
  void choose(String label) {
    String page = open(jobPage.getPath());
    Matcher choice =
        Pattern.compile("name=\"action\" value=\"(\\w+)\"[^>]*>(?:<[^>]*>|\\s)*" + label)
            .matcher(page);
    assertThat(choice.find()).as("the choice '%s' in %s", label, page).isTrue();

    String preview = submit(page, "<form class=\"actions\"", Map.of("action", choice.group(1)));
    submit(preview, "<form id=\"confirmation\"", Map.of("reason", "called the provider"));
  }

  private String submit(String page, String formStart, Map<String, String> entered) {
    assertThat(page).contains(formStart);
    int start = page.indexOf(formStart);
    Map<String, String> fields = new HashMap<>(entered);
    SUBMITTED_INPUT
        .matcher(page.substring(start, page.indexOf("</form>", start)))
        .results()
        .forEach(input -> fields.put(input.group(1), input.group(2)));
    String body =
        fields.entrySet().stream()
            .map(field -> field.getKey() + "=" + URLEncoder.encode(field.getValue(), UTF_8))
            .collect(joining("&"));
    return send(
        HttpRequest.newBuilder(jobPage)
            .header("Content-Type", "application/x-www-form-urlencoded")
            .POST(BodyPublishers.ofString(body)));
  }

  private String send(HttpRequest.Builder request) {
    try {
      HttpResponse<String> response = http.send(request.build(), BodyHandlers.ofString());
      assertThat(response.statusCode()).as(response.body()).isLessThan(400);
      return response.body();
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}

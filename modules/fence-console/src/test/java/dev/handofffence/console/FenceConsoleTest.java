package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkExit;
import java.net.http.HttpResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the console over HTTP, with restricted database roles. The user "vera" can only view jobs,
 * and "anna" can view and change them. The user "olga" has the permissions of "anna" and can also
 * read payloads.
 */
class FenceConsoleTest {

  private static final ConsoleFixture FIXTURE = new ConsoleFixture();

  @AfterAll
  static void close() {
    FIXTURE.close();
  }

  @Test
  void proxyThatReplacesTheHostHeader_isNamedInTheError() {
    var response = FIXTURE.post("anna", "/work", Map.of(), "Origin", "http://admin.example.com");

    assertThat(response.statusCode()).isEqualTo(403);
    assertThat(response.body())
        .contains("http://admin.example.com", "Host header (localhost:", "proxy");
  }

  @Test
  void ambiguousJob_isResolvedWithActorAndReason() {
    UUID work = FIXTURE.ambiguousJob("order-4711");
    assertThat(FIXTURE.get("vera", "/attention").body())
        .contains("Waiting for a decision")
        .contains("manual_resolution");
    HttpResponse<String> found = FIXTURE.get("anna", "/work?q=order-4711");
    assertThat(found.headers().firstValue("Location")).contains("/admin/fence/work/" + work);
    HttpResponse<String> page = FIXTURE.get("anna", "/work/" + work);
    assertThat(page.body()).contains("must be resolved manually");

    HttpResponse<String> outcome =
        FIXTURE.postAndConfirm(
            "anna", "/work/" + work, actionForm(page, "applied", "result", "ch_17"));

    assertThat(outcome.statusCode()).isEqualTo(303);
    assertThat(FIXTURE.get("vera", "/work/" + work).body())
        .contains("The effect happened")
        .contains("anna: ")
        .contains("seen in the dashboard");
  }

  @Test
  void doubleClick_appliesOnce() {
    UUID work = FIXTURE.failedJob("order-double");
    Map<String, String> form = retryConfirmation(work);

    assertThat(FIXTURE.post("anna", "/work/" + work, form).statusCode()).isEqualTo(303);
    assertThat(FIXTURE.post("anna", "/work/" + work, form).statusCode()).isEqualTo(303);

    assertThat(count(FIXTURE.get("anna", "/work/" + work).body(), "Retried by an operator"))
        .isEqualTo(1);
    cancel(work);
  }

  @Test
  void replayedForm_changesNothing() {
    UUID work = FIXTURE.failedJob("order-replay");
    Map<String, String> used = retryConfirmation(work);
    FIXTURE.post("anna", "/work/" + work, used);
    cancel(work);

    FIXTURE.post("anna", "/work/" + work, used);

    assertThat(FIXTURE.get("anna", "/work/" + work).body())
        .contains(">canceled<")
        .containsOnlyOnce("Retried by an operator");
  }

  @Test
  void staleForm_isRejectedWithTheCurrentState() {
    UUID work = FIXTURE.failedJob("order-stale");
    Map<String, String> stale = retryConfirmation(work);
    FIXTURE.postAndConfirm(
        "anna", "/work/" + work, actionForm(FIXTURE.get("anna", "/work/" + work), "retry"));

    HttpResponse<String> response = FIXTURE.post("anna", "/work/" + work, stale);

    assertThat(response.statusCode()).isEqualTo(409);
    assertThat(response.body())
        .contains("has changed since you opened the page")
        .contains(">retrying<");
    cancel(work);
  }

  @Test
  void forgedForm_isRefused() {
    UUID work = FIXTURE.failedJob("order-forged");
    Map<String, String> form = retryConfirmation(work);

    for (String field : List.of("token", "revision", "commandId", "issued")) {
      Map<String, String> forged = new HashMap<>(form);
      forged.put(field, "1");
      assertThat(FIXTURE.post("anna", "/work/" + work, forged).statusCode())
          .as(field)
          .isEqualTo(403);
    }
    assertThat(FIXTURE.post("olga", "/work/" + work, form).statusCode())
        .as("token of another user")
        .isEqualTo(403);
    assertThat(FIXTURE.post("anna", "/work/" + UUID.randomUUID(), form).statusCode())
        .isEqualTo(403);
    assertThat(FIXTURE.get("anna", "/work/" + work).body()).contains(">failed<");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Sec-Fetch-Site=cross-site",
        "Sec-Fetch-Site=same-site",
        "Origin=https://evil.example",
        "Origin=null"
      })
  void crossSiteForm_isRefused(String header) {
    UUID work = FIXTURE.failedJob("order-" + header.replaceAll("[^A-Za-z]", ""));
    Map<String, String> form = retryConfirmation(work);

    assertThat(FIXTURE.post("anna", "/work/" + work, form, header.split("=", 2)).statusCode())
        .isEqualTo(403);
  }

  @Test
  void postByAViewer_isRefusedByConsoleAndDatabase() {
    UUID work = FIXTURE.failedJob("order-viewer");
    assertThat(FIXTURE.get("vera", "/work/" + work).body())
        .contains("You have read-only access")
        .doesNotContain("<form class=\"actions\"");
    Map<String, String> form = retryConfirmation(work);
    assertThat(FIXTURE.post("vera", "/work/" + work, form).statusCode()).isEqualTo(403);

    try (ConsoleServer misconfigured = FIXTURE.serveWithViewerRole()) {
      HttpResponse<String> page = FIXTURE.post(misconfigured, "anna", "/work/" + work, Map.of());
      assertThat(page.statusCode()).as("missing token").isEqualTo(403);
      Map<String, String> validForm =
          actionForm(FIXTURE.get(misconfigured, "anna", "/work/" + work), "retry");

      HttpResponse<String> response =
          FIXTURE.post(
              misconfigured,
              "anna",
              "/work/" + work,
              ConsoleFixture.confirmation(
                  FIXTURE.post(misconfigured, "anna", "/work/" + work, validForm), "test"));

      assertThat(response.statusCode()).isEqualTo(403);
      assertThat(response.body()).contains("database role lacks the required privileges");
    }
    assertThat(FIXTURE.get("anna", "/work/" + work).body()).contains(">failed<");
  }

  @Test
  void markupInAPayload_isEscaped() {
    UUID work =
        FIXTURE.run(
            "order-markup",
            "<script>alert(1)</script>\"'&",
            WorkExit.failedWithoutEffect("refused"));

    HttpResponse<String> page = FIXTURE.get("olga", "/work/" + work);

    assertThat(page.body())
        .contains("&lt;script&gt;alert(1)&lt;/script&gt;&quot;&#39;&amp;")
        .doesNotContain("<script");
    assertThat(page.headers().firstValue("Content-Security-Policy").orElseThrow())
        .contains("default-src 'none'")
        .doesNotContain("unsafe");
    assertThat(FIXTURE.get("anna", "/work/" + work).body())
        .as("may not read payloads")
        .doesNotContain("alert(1)");
    assertThat(FIXTURE.get("anna", "/work?scope=%22%3E%3Cscript%3E").body())
        .doesNotContain("<script");
  }

  @Test
  void markupInAReason_isEscaped() {
    UUID work = FIXTURE.failedJob("order-reason");
    Map<String, String> form = retryConfirmation(work);
    form.put("reason", "<img src=x onerror=alert(1)>");

    FIXTURE.post("anna", "/work/" + work, form);

    assertThat(FIXTURE.get("vera", "/work/" + work).body())
        .contains("&lt;img src=x onerror=alert(1)&gt;")
        .doesNotContain("<img src=x");
    cancel(work);
  }

  @Test
  void bulkAction_isAppliedAfterAPreview() {
    FIXTURE.failedJob("order-many-1");
    FIXTURE.failedJob("order-many-2");
    String search = "/work?state=failed&code=card_declined&contract=charge-card";
    Map<String, String> form = actionForm(FIXTURE.get("anna", search), "retry");
    HttpResponse<String> preview = FIXTURE.post("anna", "/work", form);
    assertThat(preview.body()).contains("would change");
    assertThat(FIXTURE.get("anna", "/work?q=order-many-1&state=failed").statusCode())
        .isEqualTo(303);

    Map<String, String> confirmed = ConsoleFixture.confirmation(preview, "test");
    FIXTURE.failedJob("order-many-late");
    assertThat(FIXTURE.follow("anna", FIXTURE.post("anna", "/work", confirmed)).body())
        .contains("changed");

    assertThat(FIXTURE.get("anna", search).body())
        .contains("order-many-late")
        .doesNotContain("order-many-1", "order-many-2");

    // The confirmation form is signed, so its action, job list and filter cannot be altered.
    for (Map<String, String> change :
        List.of(Map.of("action", "cancel"), Map.of("jobs", UUID.randomUUID() + "*1*default"))) {
      Map<String, String> forged = new HashMap<>(confirmed);
      forged.putAll(change);
      assertThat(FIXTURE.post("anna", "/work", forged).statusCode()).isEqualTo(403);
    }
    Map<String, String> widerFilter = new HashMap<>(confirmed);
    widerFilter.remove("code");
    assertThat(FIXTURE.post("anna", "/work", widerFilter).statusCode()).isEqualTo(403);

    // Cancel the retried jobs, so that they do not run during other tests.
    FIXTURE.postAndConfirm(
        "anna", "/work", actionForm(FIXTURE.get("anna", "/work?state=retrying"), "cancel"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/",
        "/work",
        "/attention",
        "/calls",
        "/providers",
        "/contracts",
        "/workers",
        "/store",
        "/console.css",
        "/icon.svg"
      })
  void everyPage_usesTheBasePathAndRequiresAUser(String path) {
    assertThat(FIXTURE.get("vera", path).statusCode()).isEqualTo(200);
    assertThat(FIXTURE.get("vera", path).body()).doesNotContain("href=\"/work");
    assertThat(FIXTURE.get("nobody", path).statusCode()).isEqualTo(403);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/providers",
        "/calls",
        "/conflict-groups",
        "/conflicts",
        "/failovers",
        "/lookups",
        "/schedules",
        "/workers",
        "/diagnostics",
        "/work"
      })
  void unsignedForm_isRefused(String path) {
    assertThat(FIXTURE.post("anna", path, Map.of("reason", "forged")).statusCode()).isEqualTo(403);
  }

  @Test
  void emptyOrMalformedSelection_isRejected() {
    FIXTURE.run("order-selection", "a note", WorkExit.failedWithoutEffect("refused"));
    Map<String, String> form = actionForm(FIXTURE.get("anna", "/work"), "cancel");

    assertThat(FIXTURE.post("anna", "/work", form).body()).contains("Select at least one job");
    form.put("row.1", "x*y");
    assertThat(FIXTURE.post("anna", "/work", form).statusCode()).isEqualTo(400);
  }

  @Test
  void unknownPagesAndJobs_areNotFound() {
    assertThat(FIXTURE.get("vera", "/other").statusCode()).isEqualTo(404);
    assertThat(FIXTURE.get("vera", "/work/" + UUID.randomUUID()).statusCode()).isEqualTo(404);
    assertThat(FIXTURE.get("vera", "/work/x").statusCode()).isEqualTo(404);
    assertThat(FIXTURE.get("vera", "/work?q=no%0Akey").statusCode()).isEqualTo(400);
  }

  @ParameterizedTest
  @ValueSource(strings = {"state=lost", "since=month"})
  void unknownFilterValue_isRejected(String query) {
    assertThat(FIXTURE.get("vera", "/work?" + query).statusCode()).isEqualTo(400);
  }

  /** Previews a retry, and returns the form that confirms it. */
  private static Map<String, String> retryConfirmation(UUID work) {
    Map<String, String> form = actionForm(FIXTURE.get("anna", "/work/" + work), "retry");
    return ConsoleFixture.confirmation(FIXTURE.post("anna", "/work/" + work, form), "test");
  }

  private static void cancel(UUID work) {
    FIXTURE.postAndConfirm(
        "anna", "/work/" + work, actionForm(FIXTURE.get("anna", "/work/" + work), "cancel"));
  }

  /**
   * Returns the page's form, filled in for an action. The extra fields are alternating names and
   * values.
   */
  private static Map<String, String> actionForm(
      HttpResponse<String> page, String action, String... extraFields) {
    Map<String, String> form = ConsoleFixture.form(page);
    form.put("action", action);
    form.put("reason", "seen in the dashboard");
    for (int i = 0; i < extraFields.length; i += 2) {
      form.put(extraFields[i], extraFields[i + 1]);
    }
    return form;
  }

  private static int count(String text, String part) {
    return text.split(java.util.regex.Pattern.quote(part), -1).length - 1;
  }
}

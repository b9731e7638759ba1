package dev.handofffence.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkExit;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The console as a browser without scripts sees it, with the restricted logins. */
class FenceConsoleTest {

  private static final ConsoleFixture SCENE = new ConsoleFixture();

  @AfterAll
  static void close() {
    SCENE.close();
  }

  @Test
  void lostAnswer_isFoundByItsKeyAndSettledWithNameAndReason() {
    UUID work = SCENE.inDoubt("order-4711");
    assertThat(SCENE.get("vera", "/").body())
        .contains("Waits for a decision")
        .contains("manual_resolution");
    HttpResponse<String> found = SCENE.get("anna", "/work?q=order-4711");
    assertThat(found.headers().firstValue("Location")).contains("/admin/fence/work/" + work);
    HttpResponse<String> page = SCENE.get("anna", "/work/" + work);
    assertThat(page.body()).contains("Only a person can find out what happened");

    HttpResponse<String> decided =
        SCENE.post("anna", "/work/" + work, decision(page, "applied", "result", "ch_17"));

    assertThat(decided.statusCode()).isEqualTo(303);
    assertThat(SCENE.get("vera", "/work/" + work).body())
        .contains("The effect happened")
        .contains("anna: ")
        .contains("seen in the dashboard");
  }

  @Test
  void doubleClick_decidesOnce() {
    UUID work = SCENE.failed("order-double");
    Map<String, String> form = decision(SCENE.get("anna", "/work/" + work), "run_now");

    assertThat(SCENE.post("anna", "/work/" + work, form).statusCode()).isEqualTo(303);
    assertThat(SCENE.post("anna", "/work/" + work, form).statusCode()).isEqualTo(303);

    assertThat(count(SCENE.get("anna", "/work/" + work).body(), "Run again by decision"))
        .isEqualTo(1);
    cancel(work);
  }

  @Test
  void formThatIsReplayedLater_changesNothing() {
    UUID work = SCENE.failed("order-replay");
    Map<String, String> used = decision(SCENE.get("anna", "/work/" + work), "run_now");
    SCENE.post("anna", "/work/" + work, used);
    cancel(work);

    SCENE.post("anna", "/work/" + work, used);

    assertThat(SCENE.get("anna", "/work/" + work).body())
        .contains(">canceled<")
        .containsOnlyOnce("Run again by decision");
  }

  @Test
  void stalePage_isToldSoAndShowsHowItIsNow() {
    UUID work = SCENE.failed("order-stale");
    Map<String, String> stale = decision(SCENE.get("anna", "/work/" + work), "run_now");
    SCENE.post("anna", "/work/" + work, decision(SCENE.get("anna", "/work/" + work), "run_now"));

    HttpResponse<String> answer = SCENE.post("anna", "/work/" + work, stale);

    assertThat(answer.statusCode()).isEqualTo(409);
    assertThat(answer.body()).contains("has changed since you opened the page").contains(">ready<");
    cancel(work);
  }

  @Test
  void forgedForm_isRefused() {
    UUID work = SCENE.failed("order-forged");
    Map<String, String> form = decision(SCENE.get("anna", "/work/" + work), "run_now");

    for (String field : List.of("token", "revision", "decision", "issued")) {
      Map<String, String> forged = new java.util.HashMap<>(form);
      forged.put(field, "1");
      assertThat(SCENE.post("anna", "/work/" + work, forged).statusCode()).as(field).isEqualTo(403);
    }
    assertThat(SCENE.post("olga", "/work/" + work, form).statusCode())
        .as("of another person")
        .isEqualTo(403);
    assertThat(SCENE.post("anna", "/work/" + UUID.randomUUID(), form).statusCode()).isEqualTo(403);
    assertThat(SCENE.get("anna", "/work/" + work).body()).contains(">failed<");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Sec-Fetch-Site=cross-site",
        "Sec-Fetch-Site=same-site",
        "Origin=https://evil.example",
        "Origin=null"
      })
  void formOfAnotherSite_isRefused(String header) {
    UUID work = SCENE.failed("order-" + header.replaceAll("[^A-Za-z]", ""));
    Map<String, String> form = decision(SCENE.get("anna", "/work/" + work), "run_now");

    assertThat(SCENE.post("anna", "/work/" + work, form, header.split("=", 2)).statusCode())
        .isEqualTo(403);
  }

  @Test
  void viewerWhoPosts_isRefusedByConsoleAndDatabase() {
    UUID work = SCENE.failed("order-viewer");
    assertThat(SCENE.get("vera", "/work/" + work).body())
        .contains("You may look, and not decide")
        .doesNotContain("<form class=\"decide\"");
    Map<String, String> form = decision(SCENE.get("anna", "/work/" + work), "run_now");
    assertThat(SCENE.post("vera", "/work/" + work, form).statusCode()).isEqualTo(403);

    try (ConsoleServer careless = SCENE.serveWithoutRights()) {
      HttpResponse<String> page = SCENE.post(careless, "anna", "/work/" + work, Map.of());
      assertThat(page.statusCode()).as("its forms are its own").isEqualTo(403);
      Map<String, String> own = decision(SCENE.get(careless, "anna", "/work/" + work), "run_now");

      HttpResponse<String> answer = SCENE.post(careless, "anna", "/work/" + work, own);

      assertThat(answer.statusCode()).isEqualTo(403);
      assertThat(answer.body()).contains("login of the database may not do that");
    }
    assertThat(SCENE.get("anna", "/work/" + work).body()).contains(">failed<");
  }

  @Test
  void markupInAPayload_isText() {
    UUID work =
        SCENE.run(
            "order-markup",
            "<script>alert(1)</script>\"'&",
            WorkExit.failedWithoutEffect("refused"));

    HttpResponse<String> page = SCENE.get("olga", "/work/" + work);

    assertThat(page.body())
        .contains("&lt;script&gt;alert(1)&lt;/script&gt;&quot;&#39;&amp;")
        .doesNotContain("<script");
    assertThat(page.headers().firstValue("Content-Security-Policy").orElseThrow())
        .contains("default-src 'none'")
        .doesNotContain("unsafe");
    assertThat(SCENE.get("anna", "/work/" + work).body())
        .as("may not read payloads")
        .doesNotContain("alert(1)");
    assertThat(SCENE.get("anna", "/work?scope=%22%3E%3Cscript%3E").body())
        .doesNotContain("<script");
  }

  @Test
  void markupInAReason_isText() {
    UUID work = SCENE.failed("order-reason");
    Map<String, String> form = decision(SCENE.get("anna", "/work/" + work), "run_now");
    form.put("reason", "<img src=x onerror=alert(1)>");

    SCENE.post("anna", "/work/" + work, form);

    assertThat(SCENE.get("vera", "/work/" + work).body())
        .contains("&lt;img src=x onerror=alert(1)&gt;")
        .doesNotContain("<img src=x");
    cancel(work);
  }

  @Test
  void allThatMatch_areDecidedAboutAfterALook() {
    SCENE.failed("order-many-1");
    SCENE.failed("order-many-2");
    String search = "/work?state=failed&code=card_declined&contract=charge-card";
    Map<String, String> form = decision(SCENE.get("anna", search), "run_now");
    HttpResponse<String> preview = SCENE.post("anna", "/work", form);
    assertThat(preview.body()).contains("would change");
    assertThat(SCENE.get("anna", "/work?q=order-many-1&state=failed").statusCode()).isEqualTo(303);

    Map<String, String> confirmed = ConsoleFixture.form(preview);
    assertThat(SCENE.post("anna", "/work", confirmed).body()).contains("changed");

    assertThat(SCENE.get("anna", search).body()).contains("No Work matches");
    Map<String, String> wider = new java.util.HashMap<>(confirmed);
    wider.remove("code");
    assertThat(SCENE.post("anna", "/work", wider).statusCode()).isEqualTo(403);
    SCENE.post(
        "anna",
        "/work",
        ConsoleFixture.form(
            SCENE.post(
                "anna", "/work", decision(SCENE.get("anna", "/work?state=ready"), "cancel"))));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"/", "/work", "/contracts", "/workers", "/store", "/console.css", "/icon.svg"})
  void everyPage_isServedBelowItsBasePathAndToKnownPeopleOnly(String path) {
    assertThat(SCENE.get("vera", path).statusCode()).isEqualTo(200);
    assertThat(SCENE.get("vera", path).body()).doesNotContain("href=\"/work");
    assertThat(SCENE.get("nobody", path).statusCode()).isEqualTo(403);
  }

  @Test
  void unknownPagesAndWork_areNotFound() {
    assertThat(SCENE.get("vera", "/other").statusCode()).isEqualTo(404);
    assertThat(SCENE.get("vera", "/work/" + UUID.randomUUID()).statusCode()).isEqualTo(404);
    assertThat(SCENE.get("vera", "/work/x").statusCode()).isEqualTo(404);
    assertThat(SCENE.get("vera", "/work?q=no%20key").statusCode()).isEqualTo(400);
  }

  private static void cancel(UUID work) {
    SCENE.post("anna", "/work/" + work, decision(SCENE.get("anna", "/work/" + work), "cancel"));
  }

  private static Map<String, String> decision(
      HttpResponse<String> page, String action, String... more) {
    Map<String, String> form = ConsoleFixture.form(page);
    form.put("action", action);
    form.put("reason", "seen in the dashboard");
    for (int i = 0; i < more.length; i += 2) {
      form.put(more[i], more[i + 1]);
    }
    return form;
  }

  private static int count(String text, String part) {
    return text.split(java.util.regex.Pattern.quote(part), -1).length - 1;
  }
}

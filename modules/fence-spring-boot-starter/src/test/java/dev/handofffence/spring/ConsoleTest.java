package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.springframework.security.config.Customizer.withDefaults;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.Page;
import dev.handofffence.Encryption;
import dev.handofffence.WorkQueue;
import dev.handofffence.WorkState;
import dev.handofffence.testing.Chromium;
import java.io.IOException;
import java.net.CookieManager;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configuration.EnableWebSecurity;
import org.springframework.security.config.http.SessionCreationPolicy;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.provisioning.InMemoryUserDetailsManager;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.csrf.CookieCsrfTokenRepository;
import org.springframework.security.web.csrf.XorCsrfTokenRequestAttributeHandler;
import org.springframework.security.web.servlet.util.matcher.PathPatternRequestMatcher;

/** Tests the console with Spring Security, restricted roles and a context path. */
class ConsoleTest {

  private static final TestDatabase DATABASE = TestDatabase.empty();
  private static final String BASE = "/shop/admin/fence";
  private static final String ANONYMOUS = "";
  private static final String SETUP = "X-Setup";
  private static final Pattern HIDDEN_FIELD =
      Pattern.compile("<input type=\"hidden\" name=\"([^\"]*)\" value=\"([^\"]*)\">");

  private static ConfigurableApplicationContext application;

  private final HttpClient httpClient =
      HttpClient.newBuilder().cookieHandler(new CookieManager()).build();

  /**
   * The headers of every request. {@link #SETUP} selects one of the application's filter chains.
   */
  private final Map<String, String> headers = new HashMap<>();

  /**
   * An application in which Spring Security permits all requests, so that only the console's own
   * access check applies.
   */
  @EnableAutoConfiguration
  @EnableWebSecurity
  static class Application {

    @Bean
    SecurityFilterChain security(HttpSecurity http) throws Exception {
      return http.authorizeHttpRequests(requests -> requests.anyRequest().permitAll())
          .httpBasic(withDefaults())
          .build();
    }

    @Bean
    @Order(1)
    SecurityFilterChain stateless(HttpSecurity http) throws Exception {
      return statelessLogin(http, "stateless").build();
    }

    @Bean
    @Order(2)
    SecurityFilterChain statelessWithExemption(HttpSecurity http) throws Exception {
      return exemptConsole(statelessLogin(http, "stateless, exempt")).build();
    }

    @Bean
    @Order(3)
    SecurityFilterChain defaultWithExemption(HttpSecurity http) throws Exception {
      return exemptConsole(login(http, "exempt")).build();
    }

    @Bean
    @Order(4)
    SecurityFilterChain withLoginPage(HttpSecurity http) throws Exception {
      return http.securityMatcher(request -> "login page".equals(request.getHeader(SETUP)))
          .authorizeHttpRequests(requests -> requests.anyRequest().authenticated())
          .formLogin(withDefaults())
          .build();
    }

    private static HttpSecurity login(HttpSecurity http, String setup) throws Exception {
      return http.securityMatcher(request -> setup.equals(request.getHeader(SETUP)))
          .httpBasic(withDefaults());
    }

    /** Accepts only the cookie's own value as the token, which a script would send. */
    @SuppressWarnings("UnnecessaryMethodReference") // the whole handler would also unmask tokens
    private static HttpSecurity statelessLogin(HttpSecurity http, String setup) throws Exception {
      return login(http, setup)
          .sessionManagement(
              sessions -> sessions.sessionCreationPolicy(SessionCreationPolicy.STATELESS))
          .csrf(csrf ->
              csrf.csrfTokenRepository(CookieCsrfTokenRepository.withHttpOnlyFalse())
                  .csrfTokenRequestHandler(new XorCsrfTokenRequestAttributeHandler()::handle));
    }

    private static HttpSecurity exemptConsole(HttpSecurity http) throws Exception {
      var console = PathPatternRequestMatcher.withDefaults().matcher("/admin/fence/**");
      http.csrf(csrf -> csrf.ignoringRequestMatchers(console));
      return http;
    }

    @Bean
    UserDetailsService users() {
      return new InMemoryUserDetailsManager(
          user("anna", "PAYMENTS"),
          user("dora", "DIRECTORS"),
          user("vera", "SUPPORT"),
          user("carl", "CUSTOMER"));
    }

    private static UserDetails user(String name, String role) {
      return User.withUsername(name).password("{noop}" + name).roles(role).build();
    }
  }

  @BeforeAll
  static void start() {
    List<String> settings =
        new ArrayList<>(
            List.of(
                "--server.port=0",
                "--server.servlet.context-path=/shop",
                "--spring.flyway.enabled=false",
                "--fence.schema.mode=deploy",
                "--fence.console.path=/admin/fence",
                "--fence.console.roles.view=SUPPORT",
                "--fence.console.roles.read-payloads=SUPPORT",
                "--fence.console.roles.operate=PAYMENTS,DIRECTORS"));
    for (String service : List.of("owner", "dispatcher", "operator", "viewer")) {
      String role = "fence_console_" + service;
      DATABASE.createRole(role);
      settings.add("--fence." + service + ".username=" + role);
      settings.add("--fence." + service + ".password=" + TestDatabase.PASSWORD);
    }
    DATABASE.execute("alter database " + DATABASE.name() + " owner to fence_console_owner");
    application =
        SpringApplication.run(
            Application.class, DATABASE.settings(settings.toArray(String[]::new)));
  }

  @AfterAll
  static void stop() {
    application.close();
  }

  @Test
  void command_passesTheCsrfFilterAndRecordsTheActor() {
    UUID work = enqueue("order-1");
    HttpResponse<String> page = get("anna", "/work/" + work);
    assertThat(page.body()).contains("href=\"" + BASE + "/console.css\"");
    Map<String, String> form = form(post("anna", "/work/" + work, form(page)));
    form.put("understood", "yes");

    assertThat(post("anna", "/work/" + work, form).statusCode()).isEqualTo(303);

    assertThat(get("vera", "/work/" + work).body()).contains("anna: ordered by mistake");
    form.remove("_csrf");
    assertThat(post("anna", "/work/" + work, form).statusCode())
        .as("the CSRF filter is active")
        .isEqualTo(403);
  }

  @Test
  @Tag("slow")
  void eachRole_canDoItsWorkInABrowser() {
    application
        .getBean(WorkQueue.class)
        .enqueueAndCommit(
            Ping.CONTRACT.request("order-77", "").label("customer", "jo@example.com"));

    try (Chromium chromium = Chromium.start()) {
      assertThat(logIn(chromium, "carl").content()).contains("carl may not access the console");

      Page support = logIn(chromium, "vera");
      search(support, "jo@example.com");
      support.getByText("order-77").waitFor();
      assertThat(support.url()).doesNotContain("example.com");
      assertThat(support.content()).doesNotContain("Bulk action");

      Page payments = logIn(chromium, "anna");
      search(payments, "jo@example.com");
      payments.getByText("Labels were not searched").waitFor();
      search(payments, "order-77");
      payments.getByLabel("Cancel job").check();
      payments.locator("form.actions button").click();
      // The second submission is that of a user who goes back, unsure whether the first has worked.
      for (int submission = 0; submission < 2; submission++) {
        payments.getByLabel("Reason").fill("ordered by mistake");
        payments.getByLabel("I have read the warning").check();
        payments.locator("#confirmation button").click();
        payments.getByText("Action applied.").waitFor();
        payments.goBack();
      }

      support.getByText("order-77").click();
      support.getByText("You have read-only access").waitFor();
      assertThat(support.content()).containsOnlyOnce("anna: ordered by mistake");
    }
  }

  private static Page logIn(Chromium chromium, String user) {
    Page page =
        chromium
            .open(new Browser.NewContextOptions().setExtraHTTPHeaders(Map.of(SETUP, "login page")))
            .newPage();
    String port = application.getEnvironment().getProperty("local.server.port");
    page.navigate("http://localhost:" + port + BASE + "/workers");
    page.locator("[name=username]").fill(user);
    page.locator("[name=password]").fill(user);
    page.locator("[name=password]").press("Enter");
    page.waitForURL(url -> url.contains(BASE));
    return page;
  }

  private static void search(Page page, String text) {
    page.locator("[name=q]").fill(text);
    page.locator("[name=q]").press("Enter");
  }

  @Test
  void statelessCsrfSetup_refusesActionsWithoutTheExemption() {
    headers.put(SETUP, "stateless");
    String page = "/work/" + enqueue("order-2");

    assertThat(get("anna", page).statusCode()).isEqualTo(200);
    assertThat(post("anna", page, form(get("anna", page))).statusCode()).isIn(401, 403);
  }

  @ParameterizedTest
  @ValueSource(strings = {"stateless, exempt", "exempt"})
  void exemptPath_acceptsOnlyTheConsolesOwnForms(String setup) {
    headers.put(SETUP, setup);
    String page = "/work/" + enqueue(setup);
    String otherPage = "/work/" + enqueue(setup + " 2");
    Map<String, String> form = form(post("anna", page, form(get("anna", page))));
    form.put("understood", "yes");
    Map<String, String> forged = new HashMap<>(form);
    forged.put("token", "guessed");

    assertRefused(post("anna", page, Map.of("action", "cancel", "confirm", "harmless")));
    assertRefused(post("anna", page, forged));
    assertRefused(post("dora", page, form));
    assertRefused(post("anna", otherPage, form));
    for (var origin :
        Map.of("Sec-Fetch-Site", "cross-site", "Origin", "https://example.net").entrySet()) {
      headers.put(origin.getKey(), origin.getValue());
      assertRefused(post("anna", page, form));
      headers.remove(origin.getKey());
    }
    assertThat(get("vera", page).body()).doesNotContain("ordered by mistake");

    assertThat(post("anna", page, form).statusCode()).isEqualTo(303);
    assertThat(post("vera", "/search", Map.of("q", setup)).statusCode()).isEqualTo(303);

    Map<String, String> retry = form(get("anna", page));
    retry.putAll(Map.of("action", "retry", "includeCanceled", "yes"));
    retry = form(post("anna", page, retry));
    retry.putAll(Map.of("action", "retry", "reason", "wanted after all", "understood", "yes"));
    assertThat(post("anna", page, retry).statusCode()).isEqualTo(303);
    post("anna", page, form);
    assertThat(get("vera", page).body())
        .as("a replayed form does not cancel the job again")
        .containsOnlyOnce("anna: ordered by mistake");
    assertThat(
            application.getBean(WorkQueue.class).find(Ping.CONTRACT, setup).orElseThrow().state())
        .isEqualTo(WorkState.READY);
  }

  /** Asserts that the console itself has refused a form. */
  private static void assertRefused(HttpResponse<String> response) {
    assertThat(response.statusCode()).isEqualTo(403);
    assertThat(response.body()).contains(BASE + "/console.css");
  }

  @Test
  void everyPage_keepsItsContentSecurityPolicy() {
    assertThat(get("vera", "/").headers().allValues("Content-Security-Policy"))
        .singleElement()
        .asString()
        .startsWith("default-src 'none'");
    assertThat(get("vera", "/console.css").headers().firstValue("Content-Type").orElseThrow())
        .startsWith("text/css");
  }

  @Test
  void readOnlyUser_usesTheViewerRole() {
    assertThat(get("vera", "").statusCode()).isEqualTo(200);
    DATABASE.execute("alter role fence_console_viewer nologin");
    try {
      assertThat(get("vera", "").statusCode()).isEqualTo(503);
      assertThat(get("anna", "").statusCode()).isEqualTo(200);
    } finally {
      DATABASE.execute("alter role fence_console_viewer login");
    }
  }

  @Test
  void unauthorizedUser_isRejectedWithAnExplanation() {
    HttpResponse<String> customer = get("carl", "/work");
    assertThat(customer.statusCode()).isEqualTo(403);
    assertThat(customer.body()).startsWith("carl may not").contains("fence.console.roles");

    HttpResponse<String> anonymous = get(ANONYMOUS, "/work");
    assertThat(anonymous.statusCode()).isEqualTo(403);
    assertThat(anonymous.body()).contains("Authentication required");
  }

  @ParameterizedTest
  @CsvSource({
    "fence.console.path, admin, /admin/fence",
    "fence.console.path, /, /admin/fence",
    "fence.console.secret, short, openssl rand",
    "fence.dispatcher.username, x, fence.operator.password",
    "spring.mvc.servlet.path, /api, server.servlet.context-path",
  })
  void invalidProperty_failsStartupWithAFix(String setting, String value, String fix) {
    assertThat(suggestedFix(Map.of(setting, value))).contains(fix);
  }

  @Test
  void unresolvedPlaceholder_isNotAcceptedAsTheSecret() {
    var settings = Map.of("fence.console.secret", "${UNSET_SECRET_OF_THE_OPERATORS_CONSOLE}");

    assertThatThrownBy(() -> configure(settings))
        .hasMessageContaining("Could not resolve placeholder 'UNSET_SECRET");
  }

  /**
   * Configures the console with invalid settings and returns the fix that the exception suggests.
   */
  private static String suggestedFix(Map<String, String> settings) {
    return catchThrowableOfType(SetupException.class, () -> configure(settings)).fix();
  }

  private static void configure(Map<String, String> settings) {
    Map<String, Object> all = new HashMap<>(Map.of("fence.console.path", "/admin/fence"));
    all.putAll(settings);
    FenceProperties properties =
        new Binder(new MapConfigurationPropertySource(all))
            .bind("fence", FenceProperties.class)
            .get();
    DataSource unused = new PGSimpleDataSource();
    Database database =
        Database.of(properties, new StaticListableBeanFactory(Map.of("database", unused)));
    StandardEnvironment environment = new StandardEnvironment();
    environment.getPropertySources().addFirst(new MapPropertySource("test", all));
    new ConsoleAutoConfiguration()
        .fenceConsole(
            properties,
            database,
            request -> Optional.empty(),
            new StaticListableBeanFactory().getBeanProvider(Encryption.class),
            environment);
  }

  private static UUID enqueue(String key) {
    return application
        .getBean(WorkQueue.class)
        .enqueueAndCommit(Ping.CONTRACT.request(key, "a note"))
        .workId();
  }

  private HttpResponse<String> get(String user, String path) {
    return send(HttpRequest.newBuilder(), user, path);
  }

  private HttpResponse<String> post(String user, String path, Map<String, String> form) {
    String body =
        form.entrySet().stream()
            .map(field -> field.getKey() + "=" + encode(field.getValue()))
            .collect(Collectors.joining("&"));
    return send(
        HttpRequest.newBuilder()
            .header("Content-Type", "application/x-www-form-urlencoded")
            .POST(BodyPublishers.ofString(body)),
        user,
        path);
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  private HttpResponse<String> send(HttpRequest.Builder request, String user, String path) {
    String port = application.getEnvironment().getProperty("local.server.port");
    headers.forEach(request::header);
    if (!user.equals(ANONYMOUS)) {
      String credentials =
          Base64.getEncoder().encodeToString((user + ":" + user).getBytes(StandardCharsets.UTF_8));
      request.header("Authorization", "Basic " + credentials);
    }
    try {
      return httpClient.send(
          request.uri(URI.create("http://localhost:" + port + BASE + path)).build(),
          BodyHandlers.ofString());
    } catch (IOException e) {
      throw new AssertionError(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError(e);
    }
  }

  /** Returns the page's form, filled in to cancel the job. */
  private static Map<String, String> form(HttpResponse<String> page) {
    Map<String, String> form = new HashMap<>();
    HIDDEN_FIELD
        .matcher(page.body())
        .results()
        .forEach(field -> form.put(field.group(1), field.group(2)));
    form.put("action", "cancel");
    form.put("reason", "ordered by mistake");
    return form;
  }
}

package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.WorkQueue;
import dev.handofffence.testing.SourceFiles;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.jooq.codegen.GenerationTool;
import org.jooq.meta.jaxb.Property;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configuration.EnableWebSecurity;
import org.springframework.security.oauth2.jwt.Jwt;
import org.springframework.security.oauth2.jwt.JwtDecoder;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.test.annotation.DirtiesContext;

/**
 * Runs the tutorial application from docs/integrations/spring.md, and the example beans from
 * docs/reference/console.md.
 */
class SpringPageTest {

  private static final Path PAGES = Path.of("../..", "docs");

  /**
   * Matches a Markdown code block that is labeled with a file name. Group 1 is the name, and group
   * 2 is the code.
   */
  private static final Pattern CODE_BLOCK =
      Pattern.compile("^```\\w+ (\\S+)\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);

  /** Are added to the tutorial's own tests. */
  private static final String MORE_TESTS =
      """
      @Test
      void deletedOrder_isNotCharged() {
        orders.create(id, 1999);
        db.deleteFrom(ORDERS).execute();
        worker.runDue();
        assertThat(queue.find(Shop.CHARGE, id.toString()).orElseThrow().code()).contains("denied");
      }

      @Test
      void operator_usesTheSameDatabase(@Autowired dev.handofffence.operator.WorkOperator operator) {
        orders.create(id, 1999);
        assertThat(operator.list(dev.handofffence.operator.WorkFilter.all(), 10)).hasSize(1);
      }
      """;

  /** None of these servers and logins exists, so a test that uses one fails. */
  private static final String DEVELOPMENT_SETTINGS =
      """
      --spring.datasource.hikari.jdbc-url=jdbc:postgresql://localhost:1/webshop
      --spring.flyway.url=jdbc:postgresql://localhost:1/webshop
      --spring.flyway.user=webshop_owner
      --spring.liquibase.enabled=true
      --spring.liquibase.url=jdbc:postgresql://localhost:1/webshop
      --spring.liquibase.change-log=classpath:changelog.sql
      --spring.flyway.baseline-on-migrate=true
      --spring.flyway.baseline-version=0
      --fence.role-url=jdbc:postgresql://localhost:1/webshop
      --fence.owner.username=webshop_owner
      --fence.operator.username=webshop_operator
      --fence.operator.password=secret
      """;

  private static final Pattern HIDDEN_FIELD =
      Pattern.compile("<input type=\"hidden\" name=\"([^\"]*)\" value=\"([^\"]*)\">");

  @Test
  @Tag("slow")
  void tutorial_chargesACardAndPassesItsTest(@TempDir Path folder) throws Exception {
    assertThat(extractFiles("integrations/spring.md", folder)).isEqualTo(6);
    Path classes = folder.resolve("src/main/resources");
    generateTypes(folder);
    extendTest(folder, classes);
    compile(
        classes,
        Stream.of("src", "generated")
            .flatMap(sources -> SourceFiles.in(folder.resolve(sources), ".java").stream())
            .toArray(Path[]::new));

    assertChargesACard(folder, classes);
    assertPassesItsTest(classes);
  }

  /** Names the tutorial's migrations, because the class path also has unrelated ones. */
  private static String migrations(Path folder) {
    return "filesystem:"
        + folder.toString().replace('\\', '/')
        + "/src/main/resources/db/migration";
  }

  private static void generateTypes(Path folder) throws Exception {
    String generator =
        Files.readString(folder.resolve("pom.xml"))
            .replaceAll("(?s).*(<generator>.*</generator>).*", "$1");
    String xml = "<configuration>" + generator + "</configuration>";
    var settings =
        GenerationTool.load(new ByteArrayInputStream(xml.getBytes(StandardCharsets.UTF_8)));
    var locations = new Property().withKey("flyway.locations").withValue(migrations(folder));
    settings.getGenerator().getDatabase().withProperties(locations);
    settings.getGenerator().getTarget().withDirectory("generated").withLocale("en");
    GenerationTool.generate(settings.withBasedir(folder.toString()));
  }

  /**
   * Gives the tutorial's test more cases, and every setting that could lead to another database.
   */
  private static void extendTest(Path folder, Path resources) throws IOException {
    Files.writeString(resources.resolve("changelog.sql"), "CREATE TABLE notes (id integer)");
    String settings =
        Stream.concat(
                Stream.of(
                    new TestDatabase("missing")
                        .settings("--spring.flyway.locations=" + migrations(folder))),
                DEVELOPMENT_SETTINGS.lines())
            .map(argument -> '"' + argument.substring("--".length()) + '"')
            .collect(Collectors.joining(", "));
    Path test = folder.resolve("src/test/java/shop/ShopTest.java");
    Files.writeString(
        test,
        Files.readString(test)
            .replaceFirst("}\\s*$", MORE_TESTS + "}")
            .replace(
                "@SpringBootTest",
                "@TestPropertySource(properties = {%s}) @%s @SpringBootTest"
                    .formatted(settings, DirtiesContext.class.getName())));
  }

  private static void assertChargesACard(Path folder, Path classes) throws Exception {
    PrintStream originalOut = System.out;
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    Thread thread = Thread.currentThread();
    ClassLoader originalLoader = thread.getContextClassLoader();
    try (URLClassLoader loader =
        new URLClassLoader(new URL[] {classes.toUri().toURL()}, originalLoader)) {
      thread.setContextClassLoader(loader);
      System.setOut(new PrintStream(printed, true, StandardCharsets.UTF_8));
      try (ConfigurableApplicationContext application = start(folder, loader)) {
        String port = application.getEnvironment().getProperty("local.server.port");
        String order = "http://localhost:" + port + "/orders?id=" + new UUID(0, 1) + "&cents=1999";
        assertThat(post(order)).isEqualTo("accepted");
        Eventually.that(() ->
            assertThat(printed.toString(StandardCharsets.UTF_8)).contains("Charged 1999 cents"));
        assertThat(post(order)).isEqualTo("accepted");
      }
    } finally {
      System.setOut(originalOut);
      thread.setContextClassLoader(originalLoader);
    }
  }

  private static void assertPassesItsTest(Path classes) throws Exception {
    var results = new SummaryGeneratingListener();
    Thread thread = Thread.currentThread();
    ClassLoader originalLoader = thread.getContextClassLoader();
    try (var loader = new URLClassLoader(new URL[] {classes.toUri().toURL()}, originalLoader)) {
      thread.setContextClassLoader(loader);
      var selector = DiscoverySelectors.selectClass(loader.loadClass("shop.ShopTest"));
      LauncherFactory.create()
          .execute(LauncherDiscoveryRequestBuilder.request().selectors(selector).build(), results);
    } finally {
      thread.setContextClassLoader(originalLoader);
    }
    assertThat(results.getSummary().getFailures())
        .extracting(each -> each.getException())
        .isEmpty();
    assertThat(results.getSummary().getTestsSucceededCount()).isEqualTo(4);
  }

  @Test
  void consoleBean_compiles(@TempDir Path folder) throws IOException {
    extractFiles("reference/console.md", folder);
    compile(folder, folder.resolve("ConsoleAccess.java"));
  }

  @EnableAutoConfiguration
  @EnableWebSecurity
  static class TokenApplication {

    /** Accepts tokens of the form "user.ROLE". */
    @Bean
    JwtDecoder tokens() {
      return token -> {
        String[] parts = token.split("\\.", -1);
        return Jwt.withTokenValue(token)
            .header("alg", "none")
            .subject(parts[0])
            .claim("roles", List.of(parts[1]))
            .build();
      };
    }

    @Bean
    SecurityFilterChain rest(HttpSecurity http) throws Exception {
      return http.authorizeHttpRequests(requests -> requests.anyRequest().denyAll()).build();
    }
  }

  @Test
  @Tag("slow")
  void consoleBehindAProxy_acceptsBearerTokens(@TempDir Path folder) throws Exception {
    extractFiles("reference/console.md", folder);
    compile(folder, folder.resolve("ConsoleSecurity.java"));
    URL[] classes = {folder.toUri().toURL()};
    try (var loader = new URLClassLoader(classes, getClass().getClassLoader());
        var application =
            new SpringApplication(
                    new DefaultResourceLoader(loader),
                    TokenApplication.class,
                    Ping.class,
                    StripeJob.class,
                    loader.loadClass("ConsoleSecurity"))
                .run(
                    TestDatabase.empty()
                        .settings(
                            "--server.port=0",
                            "--server.forward-headers-strategy=framework",
                            "--server.request.header.forwarded.use-prefix=true",
                            "--spring.flyway.enabled=false",
                            "--spring.liquibase.enabled=false",
                            "--fence.schema.mode=deploy",
                            "--fence.worker.enabled=false",
                            "--fence.stripe.account=acct_1",
                            "--fence.stripe.api-key=sk_test_1",
                            "--fence.stripe.webhook-secret=whsec_aB3dE6gH9jK2mN5pQ8sT1vW4yZ7cF0iL",
                            "--fence.console.path=/admin/fence",
                            "--fence.console.roles.operate=PAYMENTS"))) {
      String host =
          "http://localhost:" + application.getEnvironment().getProperty("local.server.port");
      UUID job =
          application
              .getBean(WorkQueue.class)
              .enqueueAndCommit(Ping.CONTRACT.request("1", "a note"))
              .workId();
      String url = host + "/admin/fence/work/" + job;

      assertThat(viaProxy(url, "", "").statusCode()).isEqualTo(401);
      assertThat(viaProxy(url, "carl.CUSTOMER", "").statusCode()).isEqualTo(403);
      String page = viaProxy(url, "anna.PAYMENTS", "").body();
      assertThat(page).contains("href=\"/shop/admin/fence/console.css\"");

      String cancel = "action=cancel&reason=test";
      Map<String, String> fields = new HashMap<>();
      HIDDEN_FIELD
          .matcher(page)
          .results()
          .forEach(field -> fields.put(field.group(1), field.group(2)));
      fields.remove("action");
      StringBuilder signed = new StringBuilder(cancel);
      fields.forEach((name, value) ->
          signed
              .append('&')
              .append(name)
              .append('=')
              .append(URLEncoder.encode(value, StandardCharsets.UTF_8)));
      assertThat(viaProxy(url, "anna.PAYMENTS", cancel).statusCode()).as("forged").isEqualTo(403);
      assertThat(viaProxy(url, "anna.PAYMENTS", signed.toString()).statusCode()).isLessThan(400);
      assertThat(viaProxy(host + "/stripe/webhook", "", "{}").statusCode())
          .as("the webhook itself refuses an unsigned event")
          .isEqualTo(400);
    }
  }

  /** Sends a request as a proxy does that serves the application under /shop. */
  private static HttpResponse<String> viaProxy(String url, String token, String form)
      throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url))
            .headers(
                "X-Forwarded-Prefix",
                "/shop",
                "X-Forwarded-Proto",
                "https",
                "Sec-Fetch-Site",
                "same-origin");
    if (!token.isEmpty()) {
      request.header("Authorization", "Bearer " + token);
    }
    if (!form.isEmpty()) {
      request
          .header("Content-Type", "application/x-www-form-urlencoded")
          .POST(BodyPublishers.ofString(form));
    }
    return HttpClient.newHttpClient().send(request.build(), BodyHandlers.ofString());
  }

  /**
   * Writes each labeled code block of a page to a file in the folder, and returns the number of
   * files.
   */
  private static int extractFiles(String page, Path folder) throws IOException {
    int files = 0;
    for (Matcher block = CODE_BLOCK.matcher(Files.readString(PAGES.resolve(page)));
        block.find();
        files++) {
      Path file = folder.resolve(block.group(1));
      Files.createDirectories(file.getParent());
      Files.writeString(file, block.group(2));
    }
    return files;
  }

  private static void compile(Path classes, Path... sources) {
    String[] arguments =
        Stream.concat(
                Stream.of("-proc:none", "-nowarn", "-d", classes.toString()),
                Stream.of(sources).map(Path::toString))
            .toArray(String[]::new);
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
  }

  private static ConfigurableApplicationContext start(Path folder, ClassLoader loader)
      throws ReflectiveOperationException {
    Class<?> shop = loader.loadClass("shop.Shop");
    TestDatabase database = TestDatabase.empty();
    return SpringApplication.run(
        shop,
        database.settings(
            "--spring.config.location="
                + folder.resolve("src/main/resources/application.yml").toUri(),
            "--spring.flyway.locations=" + migrations(folder),
            "--spring.flyway.url=${spring.datasource.url}",
            "--spring.flyway.user=${spring.datasource.username}",
            "--spring.flyway.password=${spring.datasource.password}",
            "--spring.liquibase.enabled=false",
            "--server.port=0"));
  }

  private static String post(String address) throws IOException, InterruptedException {
    return HttpClient.newHttpClient()
        .send(
            HttpRequest.newBuilder(URI.create(address)).POST(BodyPublishers.noBody()).build(),
            BodyHandlers.ofString())
        .body();
  }
}

package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Runs the tutorial application from docs/spring.md, and compiles the example bean from
 * docs/console.md.
 */
class SpringPageTest {

  private static final Path PAGES = Path.of("../..", "docs");

  /**
   * Matches a Markdown code block that is labeled with a file name. Group 1 is the name, and group
   * 2 is the code.
   */
  private static final Pattern CODE_BLOCK =
      Pattern.compile("^```\\w+ (\\S+)\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);

  @Test
  void tutorial_chargesACard(@TempDir Path folder) throws Exception {
    assertThat(extractFiles("spring.md", folder)).isEqualTo(3);
    Path classes = Files.createDirectory(folder.resolve("classes"));
    compile(folder.resolve("src/main/java/shop/Shop.java"), classes);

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
        String order = "http://localhost:" + port + "/orders?id=4711&cents=1999";
        assertThat(post(order)).isEqualTo("accepted");
        Eventually.that(
            () ->
                assertThat(printed.toString(StandardCharsets.UTF_8))
                    .contains("Charged 1999 cents"));
        assertThat(post(order)).isEqualTo("accepted");
      }
    } finally {
      System.setOut(originalOut);
      thread.setContextClassLoader(originalLoader);
    }
  }

  @Test
  void consoleBean_compiles(@TempDir Path folder) throws IOException {
    extractFiles("console.md", folder);
    compile(folder.resolve("ConsoleAccess.java"), folder);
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

  private static void compile(Path source, Path classes) {
    String[] arguments = {"-proc:none", "-nowarn", "-d", classes.toString(), source.toString()};
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
  }

  /**
   * Starts the tutorial application. Flyway is disabled because the test class path contains
   * unrelated migrations.
   */
  private static ConfigurableApplicationContext start(Path folder, ClassLoader loader)
      throws ReflectiveOperationException {
    Class<?> shop = loader.loadClass("shop.Shop");
    TestDatabase database = TestDatabase.create();
    return SpringApplication.run(
        shop,
        database.settings(
            "--spring.config.location="
                + folder.resolve("src/main/resources/application.yml").toUri(),
            "--spring.flyway.enabled=false",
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

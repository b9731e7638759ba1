package dev.handofffence.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.fixture.DurableDatabase;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.tools.ToolProvider;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Flyway runs every callback that it finds in the package {@code db.callback}. */
class ApplicationCallbackTest {

  private static final String CALLBACK =
      """
      package db.callback;

      import org.flywaydb.core.api.callback.*;

      public class Seed extends BaseCallback {
        public void handle(Event event, Context context) {
          throw new IllegalStateException("the application's callback ran");
        }
      }
      """;

  @Test
  void deploy_doesNotRunTheApplicationsCallbacks(@TempDir Path classes) throws Exception {
    Path source = Files.writeString(classes.resolve("Seed.java"), CALLBACK);
    String[] arguments = {"-proc:none", "-d", classes.toString(), source.toString()};
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
    Thread thread = Thread.currentThread();
    ClassLoader original = thread.getContextClassLoader();
    try (DurableDatabase database = DurableDatabase.create();
        URLClassLoader application =
            new URLClassLoader(new URL[] {classes.toUri().toURL()}, original)) {
      thread.setContextClassLoader(application);
      assertThatThrownBy(() -> Flyway.configure().dataSource(database.owner()).load().migrate())
          .hasStackTraceContaining("callback ran");

      assertThat(WorkStore.of(database.owner()).deploy().check()).isEmpty();
    } finally {
      thread.setContextClassLoader(original);
    }
  }
}

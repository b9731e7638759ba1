package dev.handofffence.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.WorkQueue;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.SourceFiles;
import dev.handofffence.operator.WorkOperator;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.flywaydb.database.postgresql.PostgreSQLDatabaseType;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a missing, old or badly packaged dependency is refused with its remedy. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class UnsuitableDependencyTest {

  private static final String PLUGINS = "META-INF/services/org.flywaydb.core.extensibility.Plugin";

  @AutoClose private final DurableDatabase database = DurableDatabase.create();

  @ParameterizedTest
  @CsvSource({
    "jOOQ,   org.jooq,            Constants,  VERSION,        3.20.21",
    "pgjdbc, org.postgresql.util, DriverInfo, DRIVER_VERSION, 42.7.9"
  })
  void oldVersion_isRefusedByEveryEntryPoint(
      String name,
      String packageName,
      String type,
      String field,
      String version,
      @TempDir Path patch)
      throws Exception {
    String source =
        "package %s; public class %s { public static final String %s = \"%s\"; }"
            .formatted(packageName, type, field, version);
    assertThat(SourceFiles.compile(Map.of(type, source), patch)).isEmpty();

    try (URLClassLoader loader = new PatchedLoader(patch, "nothing")) {
      for (Class<?> entryPoint : List.of(WorkQueue.class, WorkStore.class, WorkOperator.class)) {
        assertThatThrownBy(() -> create(loader.loadClass(entryPoint.getName())))
            .cause()
            .hasMessageContainingAll(version, documentedMinimum(name) + " or later");
      }
    }
  }

  @Test
  void oldFlyway_isRefused(@TempDir Path patch) throws Exception {
    write(patch.resolve("org/flywaydb/core/internal/version.txt"), "11.20.3");

    assertDeployFails(patch, "org.flywaydb.database.", documentedMinimum("Flyway") + " or later");
  }

  @ParameterizedTest
  @CsvSource({
    "org.flywaydb.,               add org.flywaydb:flyway-database-postgresql",
    "org.flywaydb.database.,      add org.flywaydb:flyway-database-postgresql",
    "org.flywaydb.core.internal., Use the same version",
    "org.postgresql.,             Add org.postgresql:postgresql"
  })
  void missingClasses_areRefused(String hidden, String remedy, @TempDir Path patch)
      throws Exception {
    assertDeployFails(patch, hidden, remedy);
  }

  @Test
  void unmergedServiceFiles_areRefusedWhicheverOneRemains(@TempDir Path patch) throws Exception {
    List<URL> files = Flyway.class.getClassLoader().resources(PLUGINS).toList();
    assertThat(files).hasSizeGreaterThan(1);

    for (URL file : files) {
      try (InputStream in = file.openStream()) {
        write(patch.resolve(PLUGINS), new String(in.readAllBytes(), StandardCharsets.UTF_8));
      }
      assertDeployFails(patch, "nothing", "ServicesResourceTransformer");
    }
  }

  private void assertDeployFails(Path patch, String hidden, String remedy) throws Exception {
    try (URLClassLoader loader = new PatchedLoader(patch, hidden)) {
      Class<?> store = loader.loadClass(WorkStore.class.getName());
      assertThatThrownBy(() -> store.getMethod("deploy").invoke(create(store)))
          .cause()
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining(remedy);
    }
  }

  private Object create(Class<?> entryPoint) throws ReflectiveOperationException {
    return entryPoint.getName().equals(WorkQueue.class.getName())
        ? entryPoint
            .getMethod("of", DSLContext.class)
            .invoke(null, DSL.using(database.owner(), SQLDialect.POSTGRES))
        : entryPoint.getMethod("of", DataSource.class).invoke(null, database.owner());
  }

  private static String documentedMinimum(String name) throws IOException {
    return Pattern.compile("\\| " + name + " \\| ([\\d.]+)")
        .matcher(Files.readString(Path.of("../docs/operations/setup.md")))
        .results()
        .findFirst()
        .orElseThrow()
        .group(1);
  }

  private static void write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }

  /**
   * Loads a second copy of the library and of Flyway. Files in the patch directory take precedence,
   * and classes with the hidden prefix are missing. As in a shaded jar, each resource exists once.
   */
  private static final class PatchedLoader extends URLClassLoader {
    private final String hidden;

    PatchedLoader(Path patch, String hidden) throws IOException {
      super(new URL[] {patch.toUri().toURL()}, getPlatformClassLoader());
      this.hidden = hidden;
      for (Class<?> type : List.of(WorkStore.class, Flyway.class, PostgreSQLDatabaseType.class)) {
        addURL(type.getProtectionDomain().getCodeSource().getLocation());
      }
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
      if (name.startsWith(hidden)) {
        throw new ClassNotFoundException(name);
      }
      try {
        return super.findClass(name);
      } catch (ClassNotFoundException e) {
        return WorkStore.class.getClassLoader().loadClass(name);
      }
    }

    @Override
    public Enumeration<URL> findResources(String name) {
      return Collections.enumeration(Stream.ofNullable(findResource(name)).toList());
    }
  }
}

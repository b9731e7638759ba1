package dev.handofffence.store;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.handofffence.fixture.DurableDatabase;
import java.net.URL;
import java.net.URLClassLoader;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/**
 * Tests that deploying without the optional Flyway dependency fails with a message that names the
 * missing artifact.
 */
class MissingFlywayTest {

  @Test
  void deploy_namesTheMissingDependency() throws Exception {
    try (DurableDatabase database = DurableDatabase.create();
        URLClassLoader loader = new LoaderWithoutFlyway()) {
      Class<?> type = loader.loadClass(WorkStore.class.getName());
      Object store = type.getMethod("of", DataSource.class).invoke(null, database.owner());

      assertThatThrownBy(() -> type.getMethod("deploy").invoke(store))
          .cause()
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("org.flywaydb:flyway-database-postgresql");
    }
  }

  /** Loads a second copy of the library. That copy can load every dependency except Flyway. */
  private static final class LoaderWithoutFlyway extends URLClassLoader {
    LoaderWithoutFlyway() {
      super(
          new URL[] {WorkStore.class.getProtectionDomain().getCodeSource().getLocation()},
          getPlatformClassLoader());
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
      try {
        return super.findClass(name);
      } catch (ClassNotFoundException e) {
        if (name.startsWith("org.flywaydb.")) {
          throw e;
        }
        return WorkStore.class.getClassLoader().loadClass(name);
      }
    }
  }
}

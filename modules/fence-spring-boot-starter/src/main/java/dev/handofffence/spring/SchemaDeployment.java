package dev.handofffence.spring;

import dev.handofffence.spring.FenceProperties.Credentials;
import dev.handofffence.spring.FenceProperties.SchemaMode;
import dev.handofffence.store.DatabaseRoles;
import dev.handofffence.store.WorkStore;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.InitializingBean;

/** Deploys the schema after the application's migrations and before the database is used. */
final class SchemaDeployment implements InitializingBean {

  private final FenceProperties properties;
  private final Database database;

  SchemaDeployment(FenceProperties properties, Database database) {
    this.properties = properties;
    this.database = database;
  }

  @Override
  public void afterPropertiesSet() {
    if (properties.schema().mode() == SchemaMode.DEPLOY) {
      try {
        store().deploy();
      } catch (IllegalStateException e) {
        throw e.getCause() instanceof NoClassDefFoundError ? withoutFlyway() : e;
      }
    }
  }

  private static SetupException withoutFlyway() {
    return new SetupException(
        "fence.schema.mode=deploy requires Flyway, which is not on the class path.",
        "Add org.flywaydb:flyway-database-postgresql. If the application has no migrations,"
            + " also set spring.flyway.enabled=false.");
  }

  private WorkStore store() {
    Credentials owner = properties.owner();
    if (owner == null) {
      rejectRestrictedRoles();
      return WorkStore.of(database.source());
    }
    DatabaseRoles roles =
        DatabaseRoles.of(
            database.user(),
            required("dispatcher", properties.dispatcher()).username(),
            required("operator", properties.operator()).username());
    Credentials retention = properties.retention().credentials();
    if (retention != null) {
      roles = roles.retention(retention.username());
    }
    Credentials viewer = properties.viewer();
    return WorkStore.of(database.as(owner))
        .roles(viewer == null ? roles : roles.viewer(viewer.username()));
  }

  /** Without a separate owner, the runtime role would own the schema and be unrestricted. */
  private void rejectRestrictedRoles() {
    if (properties.dispatcher() != null || properties.operator() != null) {
      throw new SetupException(
          "fence.dispatcher or fence.operator is set, but fence.owner is not.",
          "Set fence.owner.username and fence.owner.password, or use a single role.");
    }
  }

  private static Credentials required(String name, @Nullable Credentials credentials) {
    if (credentials == null) {
      throw new SetupException(
          "fence.owner is set, but not fence." + name + ".username.",
          "Set both fence.dispatcher.username and fence.operator.username so that the"
              + " deployment can grant their privileges.");
    }
    return credentials;
  }
}

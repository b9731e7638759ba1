package dev.handofffence.spring;

import dev.handofffence.spring.FenceProperties.Login;
import dev.handofffence.spring.FenceProperties.Schema;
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
    if (properties.schema() == Schema.DEPLOY) {
      try {
        store().deploy();
      } catch (IllegalStateException e) {
        throw e.getCause() instanceof NoClassDefFoundError ? withoutFlyway() : e;
      }
    }
  }

  private static SetupException withoutFlyway() {
    return new SetupException(
        "fence.schema=deploy needs Flyway, which the application does not have.",
        "Add org.flywaydb:flyway-database-postgresql. Where Flyway must not migrate anything else,"
            + " also set spring.flyway.enabled=false.");
  }

  private WorkStore store() {
    Login owner = properties.owner();
    if (owner == null) {
      refuseRestrictedLogins();
      return WorkStore.of(database.source());
    }
    DatabaseRoles logins =
        DatabaseRoles.of(
            database.user(),
            required("dispatcher", properties.dispatcher()).username(),
            required("operator", properties.operator()).username());
    Login retention = properties.retention().login();
    if (retention != null) {
      logins = logins.retention(retention.username());
    }
    Login viewer = properties.viewer();
    return WorkStore.of(database.as(owner))
        .roles(viewer == null ? logins : logins.viewer(viewer.username()));
  }

  /** The application's login would own the schema, and could do what they are there to prevent. */
  private void refuseRestrictedLogins() {
    if (properties.dispatcher() != null || properties.operator() != null) {
      throw new SetupException(
          "fence.dispatcher and fence.operator are set, but not the login that owns the schema.",
          "Set fence.owner.username and fence.owner.password, or use one login for everything.");
    }
  }

  private static Login required(String name, @Nullable Login login) {
    if (login == null) {
      throw new SetupException(
          "fence.owner is set, but not fence." + name + ".username.",
          "Set the names of both, fence.dispatcher.username and fence.operator.username, so that"
              + " they can be granted what they need.");
    }
    return login;
  }
}

package dev.handofffence.cli;

import dev.handofffence.store.DatabaseRoles;
import dev.handofffence.store.WorkStore;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Sets a store up. */
@Command(
    name = "init",
    description = {
      "Sets a store up in an existing database: logins, schema, grants and the first epoch.",
      "Prints the properties of the application. Repeating it changes no password.",
      "Needs a login that may create roles and may create schemas in the database."
    })
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class InitCommand extends StoreCommand {

  @Option(
      names = "--single-role",
      description = "Creates no logins: the present one does everything. Enough to begin with.")
  private boolean hasOneLogin;

  @Option(
      names = "--application",
      paramLabel = "ROLE",
      description = "The login that the application has already; otherwise one is created.")
  private @Nullable String application;

  @Option(
      names = "--prefix",
      paramLabel = "NAME",
      defaultValue = "durable",
      description = "Begins the names of the logins; ${DEFAULT-VALUE}.")
  private String prefix;

  private final Map<String, String> properties = new LinkedHashMap<>();

  @Override
  public Integer call() throws SQLException {
    properties.put("spring.datasource.url", login.jdbcUrl());
    try (Connection connection = login.dataSource().getConnection()) {
      RolesSql roles = new RolesSql(connection);
      if (hasOneLogin) {
        deployWithOneLogin(roles);
      } else {
        deployWithLogins(roles);
      }
    }
    if (asJson) {
      Rows.of(properties.keySet().toArray(String[]::new))
          .add(properties.values().toArray())
          .printOne(out(), true);
    } else {
      properties.forEach((name, value) -> out().println(name + "=" + value));
    }
    return Exit.DONE;
  }

  private void deployWithOneLogin(RolesSql roles) throws SQLException {
    WorkStore.of(
            RolesSql.schemaOwner(login.dataSource())
                .map(login::actingAs)
                .orElseGet(login::dataSource))
        .deploy();
    roles.boundSessions(roles.currentUser());
    properties.put("spring.datasource.username", login.user());
  }

  private void deployWithLogins(RolesSql roles) throws SQLException {
    String runtime = application == null ? prefix + "_runtime" : application;
    refuseToReplaceRoles(roles);
    String owner = prepareOwner(roles, runtime);
    create(roles, runtime, "spring.datasource");
    roles.boundSessions(runtime);
    DatabaseRoles logins =
        DatabaseRoles.of(
                runtime,
                create(roles, prefix + "_dispatcher", "fence.dispatcher"),
                create(roles, prefix + "_operator", "fence.operator"))
            .retention(create(roles, prefix + "_retention", "fence.retention"))
            .viewer(create(roles, prefix + "_viewer", "fence.viewer"));
    WorkStore.of(login.actingAs(owner)).roles(logins).deploy();
  }

  /** Granting to new roles would revoke the privileges of those that are in use. */
  private void refuseToReplaceRoles(RolesSql roles) {
    if (roles.hasOtherOperatorThan(prefix + "_operator")) {
      throw usageError(
          "The store already has roles that do not start with "
              + prefix
              + "_. Pass their --prefix.");
    }
  }

  /** An existing schema keeps its owner, such as the role that ran Flyway. */
  private String prepareOwner(RolesSql roles, String runtime) throws SQLException {
    String defaultOwner = prefix + "_owner";
    String owner = RolesSql.schemaOwner(login.dataSource()).orElse(defaultOwner);
    if (owner.equals(runtime)) {
      throw usageError(
          "The role "
              + owner
              + " owns the schema and cannot be the restricted runtime role."
              + " Pass another --application, or --single-role.");
    }
    if (owner.equals(defaultOwner)) {
      roles.createOwner(owner);
    } else if (!RolesSql.mayActAs(login.dataSource(), owner)) {
      throw usageError(
          "The role " + owner + " owns the schema. Connect as that role or as a member of it.");
    }
    return owner;
  }

  private String create(RolesSql roles, String role, String property) throws SQLException {
    properties.put(property + ".username", role);
    if (roles.exists(role)) {
      err().println("The role " + role + " exists and keeps its password.");
      return role;
    }
    String password = Passwords.next();
    roles.createLogin(role, password);
    properties.put(property + ".password", password);
    return role;
  }
}

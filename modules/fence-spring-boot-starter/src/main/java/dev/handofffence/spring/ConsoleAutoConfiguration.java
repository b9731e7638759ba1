package dev.handofffence.spring;

import dev.handofffence.Encryption;
import dev.handofffence.console.ConsoleUser;
import dev.handofffence.console.ConsoleUser.Permission;
import dev.handofffence.console.FenceConsole;
import dev.handofffence.spring.FenceProperties.Console;
import dev.handofffence.spring.FenceProperties.Credentials;
import dev.handofffence.spring.FenceProperties.Roles;
import jakarta.servlet.http.HttpServletRequest;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/** Mounts the console behind the application's security filters. */
@AutoConfiguration(after = FenceAutoConfiguration.class)
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnBean(Database.class)
class ConsoleAutoConfiguration {

  private static final int MIN_SECRET_LENGTH = 32;

  @Bean
  @ConditionalOnMissingBean
  ConsoleUsers fenceConsoleUsers(FenceProperties properties) {
    return request -> userFromRoles(properties.console().roles(), request);
  }

  /**
   * Maps a user's application roles to console permissions. A user needs at least one of the
   * configured roles: being logged in is not enough, because the application's ordinary users also
   * log in.
   */
  private static Optional<ConsoleUser> userFromRoles(Roles roles, HttpServletRequest request) {
    Principal principal = request.getUserPrincipal();
    Set<Permission> permissions = EnumSet.noneOf(Permission.class);
    if (hasAnyRole(roles.operate(), request)) {
      permissions.add(Permission.OPERATE);
    }
    if (hasAnyRole(roles.readPayloads(), request)) {
      permissions.add(Permission.READ_PAYLOADS);
    }
    return principal != null && (!permissions.isEmpty() || hasAnyRole(roles.view(), request))
        ? Optional.of(ConsoleUser.of(principal.getName(), permissions))
        : Optional.empty();
  }

  private static boolean hasAnyRole(List<String> roles, HttpServletRequest request) {
    return roles.stream().anyMatch(request::isUserInRole);
  }

  @Bean
  ServletRegistrationBean<ConsoleServlet> fenceConsole(
      FenceProperties properties,
      Database fenceDatabase,
      ConsoleUsers users,
      ObjectProvider<Encryption> keys,
      Environment environment) {
    if (properties.console().path() == null) {
      return new ServletRegistrationBean<>() { // Spring Boot does not accept a null bean here
        @Override
        protected String getDescription() {
          return "The Handoff Fence console";
        }

        @Override
        public boolean isEnabled() {
          return false;
        }
      };
    }
    // The console adds a second servlet. If Spring MVC's servlet is not mapped to "/", Spring
    // Security 6 then cannot tell which servlet a path matcher refers to, and rejects the matcher.
    if (!environment.getProperty("spring.mvc.servlet.path", "/").equals("/")) {
      throw new SetupException(
          "fence.console.path cannot be combined with spring.mvc.servlet.path.",
          "Use server.servlet.context-path instead, or remove fence.console.path and run"
              + " `fence console` separately.");
    }
    Console settings = properties.console();
    String path = Objects.requireNonNull(settings.path()).replaceFirst("/$", "");
    if (!path.matches("/.+")) {
      throw new SetupException(
          "fence.console.path is '" + settings.path() + "'.",
          "Set it to a dedicated path within the application, such as /admin/fence.");
    }
    FenceConsole plain = console(properties, fenceDatabase, environment);
    FenceConsole console =
        Optional.ofNullable(keys.getIfAvailable()).map(plain::encryption).orElse(plain);
    return new ServletRegistrationBean<>(new ConsoleServlet(console, users), path + "/*");
  }

  private static FenceConsole console(
      FenceProperties properties, Database database, Environment environment) {
    Credentials operator = properties.operator();
    if (!properties.hasOperatorAccess()) {
      throw new SetupException(
          "fence.console.path is set, but the operator role's credentials are missing.",
          "Set fence.operator.username and fence.operator.password.");
    }
    // Without operator credentials, the check above passes only if the application uses one
    // database role for everything. The console then uses the application's data source.
    FenceConsole console =
        FenceConsole.of(operator == null ? database.source() : database.as(operator));
    Credentials viewer = properties.viewer();
    if (viewer != null && viewer.isUsable()) {
      console = console.viewer(database.as(viewer));
    }
    // Property binding would keep an unresolved placeholder such as ${SECRET} as text, which would
    // then serve as the secret. getProperty() fails instead.
    String secret = environment.getProperty("fence.console.secret");
    return secret == null ? console : console.secret(bytes(secret));
  }

  private static byte[] bytes(String secret) {
    if (secret.length() < MIN_SECRET_LENGTH) {
      throw new SetupException(
          "fence.console.secret is too short.",
          "Set it to "
              + MIN_SECRET_LENGTH
              + " or more random characters, for example from `openssl rand -hex 32`.");
    }
    return secret.getBytes(StandardCharsets.UTF_8);
  }
}

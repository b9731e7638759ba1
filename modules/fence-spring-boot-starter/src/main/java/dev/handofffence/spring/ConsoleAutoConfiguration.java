package dev.handofffence.spring;

import dev.handofffence.console.ConsoleUser;
import dev.handofffence.console.ConsoleUser.Permission;
import dev.handofffence.console.FenceConsole;
import dev.handofffence.spring.FenceProperties.Console;
import dev.handofffence.spring.FenceProperties.Login;
import dev.handofffence.spring.FenceProperties.Roles;
import jakarta.servlet.http.HttpServletRequest;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.annotation.Bean;

/** Serves the console inside the application, behind its own security. */
@AutoConfiguration(after = FenceAutoConfiguration.class)
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnProperty("fence.console.path")
class ConsoleAutoConfiguration {

  private static final int SHORTEST_SECRET = 32;

  @Bean
  @ConditionalOnMissingBean
  ConsoleUsers fenceConsoleUsers(FenceProperties properties) {
    return request -> byRoles(properties.console().roles(), request);
  }

  /** Refuses people without any of the roles: customers may be logged in as well. */
  private static Optional<ConsoleUser> byRoles(Roles roles, HttpServletRequest request) {
    Principal principal = request.getUserPrincipal();
    Set<Permission> rights = EnumSet.noneOf(Permission.class);
    if (isInOneOf(roles.decide(), request)) {
      rights.add(Permission.OPERATE);
    }
    if (isInOneOf(roles.readPayloads(), request)) {
      rights.add(Permission.READ_PAYLOADS);
    }
    return principal != null && (!rights.isEmpty() || isInOneOf(roles.see(), request))
        ? Optional.of(new ConsoleUser(principal.getName(), rights))
        : Optional.empty();
  }

  private static boolean isInOneOf(List<String> roles, HttpServletRequest request) {
    return roles.stream().anyMatch(request::isUserInRole);
  }

  @Bean
  ServletRegistrationBean<ConsoleServlet> fenceConsole(
      FenceProperties properties,
      Database fenceDatabase,
      ConsoleUsers users,
      @Value("${spring.mvc.servlet.path:/}") String pathOfMvc) {
    if (!pathOfMvc.equals("/")) { // Spring Security 6 refuses rules by path beside two servlets
      throw new SetupException(
          "The console cannot be served beside spring.mvc.servlet.path.",
          "Use server.servlet.context-path instead, or remove fence.console.path and start the"
              + " command fence console.");
    }
    Console settings = properties.console();
    String path = Objects.requireNonNull(settings.path()).replaceFirst("/$", "");
    if (!path.matches("/.+")) {
      throw new SetupException(
          "fence.console.path is '" + settings.path() + "'.",
          "Set it to a path of its own below the application, such as /admin/fence.");
    }
    FenceConsole console = console(properties, fenceDatabase);
    return new ServletRegistrationBean<>(new ConsoleServlet(console, users), path + "/*");
  }

  private static FenceConsole console(FenceProperties properties, Database database) {
    Login operator = properties.operator();
    if (operator == null ? properties.dispatcher() != null : !operator.isUsable()) {
      throw new SetupException(
          "fence.console.path is set, but the application does not have the login of the operator.",
          "Set fence.operator.username and fence.operator.password.");
    }
    FenceConsole console =
        FenceConsole.of(operator == null ? database.source() : database.as(operator));
    Login viewer = properties.viewer();
    if (viewer != null && viewer.isUsable()) {
      console = console.viewer(database.as(viewer));
    }
    String secret = properties.console().secret();
    return secret == null ? console : console.secret(bytes(secret));
  }

  private static byte[] bytes(String secret) {
    if (secret.length() < SHORTEST_SECRET) {
      throw new SetupException(
          "fence.console.secret is too short.",
          "Set it to "
              + SHORTEST_SECRET
              + " random characters or more, such as those of"
              + " openssl rand -hex 32.");
    }
    return secret.getBytes(StandardCharsets.UTF_8);
  }
}

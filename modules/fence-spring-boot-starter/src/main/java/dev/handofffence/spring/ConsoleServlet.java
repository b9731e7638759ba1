package dev.handofffence.spring;

import dev.handofffence.console.ConsoleRequest;
import dev.handofffence.console.ConsoleResponse;
import dev.handofffence.console.ConsoleUser;
import dev.handofffence.console.FenceConsole;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.Serial;
import java.security.Principal;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanWrapperImpl;

/** Serves the console to users authenticated by the application. */
final class ConsoleServlet extends HttpServlet {

  @Serial private static final long serialVersionUID = 1L;

  private final transient FenceConsole console;
  private final transient ConsoleUsers users;

  ConsoleServlet(FenceConsole console, ConsoleUsers users) {
    this.console = console;
    this.users = users;
  }

  @Override
  protected void service(HttpServletRequest request, HttpServletResponse response)
      throws IOException {
    ConsoleResponse result =
        users
            .find(request)
            .map(user -> console.handle(toConsoleRequest(request, user)))
            .orElseGet(() -> console.refuse(refusal(request.getUserPrincipal())));
    response.setStatus(result.status());
    result.headers().forEach(response::setHeader);
    if (!request.getMethod().equals("HEAD")) {
      response.getOutputStream().write(result.body());
    }
  }

  private static ConsoleRequest toConsoleRequest(HttpServletRequest request, ConsoleUser user) {
    return ConsoleRequest.of(
            request.getMethod(),
            request.getContextPath() + request.getServletPath(),
            Objects.requireNonNullElse(request.getPathInfo(), "/"),
            user)
        .headers(headers(request))
        .parameters(parameters(request))
        .formFields(csrfToken(request));
  }

  private static String refusal(@Nullable Principal user) {
    return user == null
        ? "Authentication required. Configure the application to authenticate this path."
        : user.getName()
            + " may not access the console. Grant access with fence.console.roles or a"
            + " ConsoleUsers bean.";
  }

  private static Map<String, String> headers(HttpServletRequest request) {
    Map<String, String> headers = new LinkedHashMap<>();
    for (String name : Collections.list(request.getHeaderNames())) {
      headers.put(name, request.getHeader(name));
    }
    return headers;
  }

  private static Map<String, String> parameters(HttpServletRequest request) {
    Map<String, String> parameters = new LinkedHashMap<>();
    request.getParameterMap().forEach((name, values) -> parameters.put(name, values[0]));
    return parameters;
  }

  /**
   * Returns Spring Security's CSRF token as a form field, if the request has one. The token is read
   * by reflection because Spring Security is an optional dependency.
   */
  private static Map<String, String> csrfToken(HttpServletRequest request) {
    Object token = request.getAttribute("_csrf");
    if (token == null) {
      return Map.of();
    }
    BeanWrapperImpl properties = new BeanWrapperImpl(token);
    return Map.of(
        String.valueOf(properties.getPropertyValue("parameterName")),
        String.valueOf(properties.getPropertyValue("token")));
  }
}

package dev.handofffence.spring;

import dev.handofffence.ErrorRedactor;
import dev.handofffence.FenceException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;
import org.springframework.web.util.DisconnectedClientHelper;

/**
 * Keeps Spring MVC from answering 200 to a request that has lost its database connection. Spring
 * mistakes that error for a disconnected HTTP client and does not log it, and version 6.2 sets no
 * status (https://github.com/spring-projects/spring-framework/issues/34481). A webhook or an order
 * would then be acknowledged although it was not stored.
 */
@AutoConfiguration(after = FenceAutoConfiguration.class)
@ConditionalOnClass(HandlerExceptionResolver.class)
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnBean(Database.class)
class LostConnectionAutoConfiguration {

  private static final Logger LOG = LoggerFactory.getLogger(LostConnectionAutoConfiguration.class);

  @Bean
  LostConnectionStatus fenceLostConnectionStatus(ObjectProvider<ErrorRedactor> redactors) {
    return new LostConnectionStatus(new RequestFailures(redactors));
  }

  /** Only sets the status, so the application's exception handlers still run and can change it. */
  static final class LostConnectionStatus implements HandlerExceptionResolver, Ordered {

    private final RequestFailures failures;

    LostConnectionStatus(RequestFailures failures) {
      this.failures = failures;
    }

    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }

    @Override
    public @Nullable ModelAndView resolveException(
        HttpServletRequest request,
        HttpServletResponse response,
        @Nullable Object handler,
        Exception failure) {
      if (DisconnectedClientHelper.isClientDisconnectedException(failure)
          && isBackendFailure(failure)) {
        LOG.warn("A request has lost a connection", failures.redact(failure));
        response.setStatus(HttpServletResponse.SC_INTERNAL_SERVER_ERROR);
      }
      return null;
    }

    /**
     * Whether the lost connection is one that the application has opened, and not the HTTP
     * client's. That is so for the database, and for anything that a {@link FenceException} wraps,
     * such as a remote service that holds the encryption keys.
     */
    private static boolean isBackendFailure(Throwable failure) {
      return Causes.of(failure)
          .anyMatch(cause -> cause instanceof SQLException || cause instanceof FenceException);
    }
  }
}

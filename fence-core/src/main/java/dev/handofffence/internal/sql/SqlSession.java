package dev.handofffence.internal.sql;

import java.sql.Connection;
import java.util.stream.Stream;
import org.jooq.Configuration;
import org.jooq.ExecuteListenerProvider;
import org.jooq.SQLDialect;
import org.jooq.conf.Settings;
import org.jooq.impl.DefaultConfiguration;
import org.jooq.impl.DefaultExecuteListenerProvider;
import org.jooq.tools.LoggerListener;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection, with the jOOQ configuration that executes round trips on it.
 *
 * @param jooq null when there is no listener to notify, in which case round trips use JDBC directly
 */
public record SqlSession(Connection connection, @Nullable Configuration jooq) {

  private static final Logger JOOQ_LOG = LoggerFactory.getLogger(LoggerListener.class);

  public static SqlSession of(Connection connection) {
    return new SqlSession(connection, null);
  }

  /**
   * Creates a session with the execute listeners, SQL logging and custom data of the application's
   * configuration. That configuration's other settings are ignored, because they could map table
   * names, truncate results or suppress errors.
   */
  public static SqlSession of(Connection connection, Configuration caller) {
    Settings settings = caller.settings();
    boolean isLogging =
        !Boolean.FALSE.equals(settings.isExecuteLogging()) && JOOQ_LOG.isDebugEnabled();
    if (!isLogging
        && Stream.of(caller.executeListenerProviders())
            .allMatch(SqlSession::onlyTranslatesErrors)) {
      return of(connection);
    }
    Configuration jooq =
        new DefaultConfiguration()
            .set(connection)
            .set(SQLDialect.POSTGRES)
            .set(caller.executeListenerProviders())
            .set(
                new Settings()
                    .withExecuteLogging(isLogging)
                    .withExecuteListenerStartInvocationOrder(
                        settings.getExecuteListenerStartInvocationOrder())
                    .withExecuteListenerEndInvocationOrder(
                        settings.getExecuteListenerEndInvocationOrder()));
    jooq.data().putAll(caller.data());
    return new SqlSession(connection, jooq);
  }

  /**
   * Returns whether {@code provider} supplies the exception translator that Spring Boot always
   * registers. That listener can be skipped, because the library uses only the driver's original
   * exceptions.
   */
  private static boolean onlyTranslatesErrors(ExecuteListenerProvider provider) {
    if (!(provider instanceof DefaultExecuteListenerProvider)) {
      return false;
    }
    String type = provider.provide().getClass().getName();
    return type.startsWith("org.springframework.boot.")
        && type.endsWith(".DefaultExceptionTranslatorExecuteListener");
  }
}

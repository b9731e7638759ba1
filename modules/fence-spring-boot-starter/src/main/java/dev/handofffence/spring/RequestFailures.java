package dev.handofffence.spring;

import dev.handofffence.ErrorRedactor;
import dev.handofffence.FenceException;
import java.sql.SQLException;
import org.jooq.exception.DataAccessException;
import org.postgresql.util.PSQLException;
import org.springframework.beans.factory.ObjectProvider;

/** Prepares the failure of a web request for the log. */
record RequestFailures(ObjectProvider<ErrorRedactor> redactors) {

  /**
   * Applies the application's redactor, or else keeps only the library's own messages. It always
   * omits PostgreSQL's messages, which can quote rows.
   */
  Throwable redact(Exception failure) {
    ErrorRedactor own =
        redactors.getIfAvailable(() -> error -> isOwn(error) ? error.getMessage() : null);
    ErrorRedactor redactor =
        error ->
            error instanceof PSQLException sql && sql.getServerErrorMessage() != null
                ? "SQLSTATE " + sql.getSQLState()
                : own.redact(error);
    return redactor.redactAll(failure);
  }

  /**
   * The class of a database failure is not enough, because jOOQ's own exceptions quote the SQL.
   * {@link ExceptionTranslation} copies the library's message into an {@link SQLException}.
   */
  private static boolean isOwn(Throwable error) {
    StackTraceElement[] frames = error.getStackTrace();
    String origin = frames.length == 0 ? "" : frames[0].getClassName();
    return error instanceof FenceException
        || (error instanceof DataAccessException && origin.startsWith("dev.handofffence.internal."))
        || (error instanceof SQLException && origin.equals(ExceptionTranslation.class.getName()));
  }
}

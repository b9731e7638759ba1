package dev.handofffence.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Gives a test class a PostgreSQL database of its own, with the library's schema and the
 * application's migrations.
 *
 * <p>Constructors and methods may ask for a {@link TestWorker}, a {@link
 * dev.handofffence.WorkQueue}, a {@link org.jooq.DSLContext} and a {@link javax.sql.DataSource}.
 * Each test method begins with an empty queue; the tables of the application keep their rows.
 *
 * <p>The server is that of {@code FENCE_TEST_JDBC_URL} (variable or system property; 16 or newer,
 * with the user and password of a superuser). Without it the JUnit parameter {@code
 * fence.test.server} decides: {@code embedded}, {@code testcontainers} or {@code auto}, which takes
 * the first of them that is on the class path.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(FenceExtension.class)
@Execution(ExecutionMode.SAME_THREAD) // the methods of a class share its queue
public @interface FenceTest {

  /** Locations of the application's Flyway migrations; empty for none. */
  String[] migrations() default "classpath:db/migration";

  /**
   * Whether the application has a restricted login, as in a hardened set-up: another one owns the
   * library's schema. By default one login does everything.
   */
  boolean restrictedRoles() default false;
}

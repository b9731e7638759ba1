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
 * Provides a test class with a dedicated PostgreSQL database that has the library's schema and the
 * application's migrations.
 *
 * <pre>
 * &#64;FenceTest
 * class ChargeCardTest {
 *   &#64;Test
 *   void chargesOnce(TestWorker worker) {
 *     worker.register(definition).verifyFailureModes(request, bank);
 *   }
 * }
 * </pre>
 *
 * <p>Constructors and methods can declare parameters of type {@link TestWorker}, {@link
 * dev.handofffence.WorkQueue}, {@link org.jooq.DSLContext} and {@link javax.sql.DataSource}. The
 * queue is cleared before each test; application tables are not. Clearing fails while a background
 * worker has a live heartbeat, so close any worker that a test starts.
 *
 * <p>A {@code @Nested} class shares the database of its enclosing class, unless it has this
 * annotation with other settings. Its tests then get a database of their own, which is also passed
 * to the enclosing class's {@code @BeforeEach} methods and, if it runs for each test, its
 * constructor.
 *
 * <p>The test's sessions have a {@code lock_timeout} of 10 seconds and a {@code statement_timeout}
 * of 30 seconds. They may stay idle in a transaction for 24 days, so a breakpoint does not end
 * them.
 *
 * <p>To use an existing server (PostgreSQL 16 or newer), set the environment variable or system
 * property {@code FENCE_TEST_JDBC_URL} to a JDBC URL with superuser credentials. Otherwise the
 * JUnit configuration parameter {@code fence.test.server} selects {@code embedded}, {@code
 * testcontainers} or {@code auto}. The default, {@code auto}, uses embedded PostgreSQL if it is on
 * the class path, and Testcontainers otherwise.
 *
 * <p>Roles that a migration names, for example in a {@code GRANT}, are created automatically,
 * except on an existing server. If the tests run as root, the embedded server runs as the user
 * {@code nobody}. Temporary servers get random passwords.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(FenceExtension.class)
@Execution(ExecutionMode.SAME_THREAD) // the methods of a class share its queue
public @interface FenceTest {

  /**
   * The application's Flyway migrations.
   *
   * @return Flyway locations, or an empty array for none
   */
  String[] migrations() default "classpath:db/migration";

  /**
   * Whether to use separate owner, runtime and dispatcher roles, and to apply the application's
   * row-level security policies. Default: a single role, to which no policy applies.
   *
   * <p>The test still connects as the owner of the application's tables, so it does not check their
   * grants. In the test's own database, row-level security is forced on that owner, and therefore
   * also on its views and {@code SECURITY DEFINER} functions. Only policies for all roles apply. To
   * test a policy that names your runtime role, add a location to {@link #migrations} with {@code
   * ALTER POLICY ... TO PUBLIC}.
   *
   * @return true to run the application as a role that does not own the library's schema
   */
  boolean restrictedRoles() default false;
}

package dev.handofffence.test;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;

/**
 * Gives a {@code @SpringBootTest} a temporary database, on the server that {@link FenceTest}
 * describes. Do not add {@code @FenceTest} to such a test, because the parameters that it injects
 * use another database. Thread-safe.
 *
 * <pre>
 * &#64;DynamicPropertySource
 * static void database(DynamicPropertyRegistry properties) {
 *   SpringTestDatabase.register(properties::add);
 * }
 * </pre>
 */
public final class SpringTestDatabase {

  /**
   * The properties that are set to the temporary database's URL. That URL contains the user and the
   * password, which take precedence over any that the application's properties give for it.
   */
  private static final List<String> RUNTIME_URLS =
      List.of("spring.datasource.url", "spring.datasource.hikari.jdbc-url");

  private static final List<String> OWNER_URLS =
      List.of("spring.flyway.url", "spring.liquibase.url", "fence.role-url");

  private static final List<String> LOGINS =
      List.of("fence.dispatcher", "fence.operator", "fence.viewer", "fence.retention");

  private SpringTestDatabase() {}

  /**
   * Creates a database that lasts until the JVM exits, and points Spring Boot's data source,
   * Flyway, Liquibase and the starter to it, even if they have URLs or logins of their own. A
   * {@code DataSource} or {@code ConnectionDetails} bean that does not read {@code
   * spring.datasource.url} is not redirected. If the queue would use it, startup fails with {@link
   * dev.handofffence.Problem#STORE_MISMATCH}, because {@code fence.store-id} names the temporary
   * store.
   *
   * <p><b>A test can still write to your real databases through two kinds of beans,</b> so replace
   * them in the test. With a {@code StoreRouting} bean, the queue enqueues jobs in the databases of
   * that bean, and the check at startup covers only the one that {@code fence.local-store} names.
   * With a {@code @FlywayDataSource} bean, Flyway migrates the database of that bean.
   *
   * <p>The database has only the library's schema, and {@code fence.schema.mode} becomes {@code
   * check}. The application applies its own migrations, which must not include the library's. One
   * login owns everything and replaces all of the application's, so the test does not check grants,
   * and can pass the application's data source to {@link TestWorker#on}. To apply row-level
   * security, use {@link #registerRestricted}.
   *
   * <p>Keep the properties of a particular store out of the test's profile, or startup fails:
   * {@code fence.epoch} and the failover settings in {@code fence.schema}.
   *
   * @param properties the method {@code add} of Spring's {@code DynamicPropertyRegistry}
   * @param roles the unquoted, case-sensitive names of the roles that the application's migrations
   *     need, for example in a {@code GRANT}. They are created, except on an existing server.
   * @throws IllegalStateException if no server can be started
   */
  public static void register(BiConsumer<String, Supplier<Object>> properties, String... roles) {
    TestServer.Login login =
        TestServer.shared(SpringTestDatabase::junitParameter).createStore(List.of(roles));
    register(properties, login, login);
  }

  /**
   * Like {@link #register(BiConsumer, String...)}, but the application's data source gets a login
   * that owns nothing, as in production. Your row-level security policies and the library's then
   * apply to it. Flyway and Liquibase run as the owner. The login may use every table that they
   * create, so the test does not check grants.
   *
   * <pre>
   * static DataSource owner;
   *
   * &#64;DynamicPropertySource
   * static void database(DynamicPropertyRegistry properties) {
   *   owner = SpringTestDatabase.registerRestricted(properties::add, "shop_app");
   * }
   * </pre>
   *
   * @param properties the method {@code add} of Spring's {@code DynamicPropertyRegistry}
   * @param runtimeRole the role as which the application connects in production. Policies that name
   *     it apply too, except on an existing server, where only those for all roles do.
   * @param otherRoles further roles that the migrations name. Their policies do not apply.
   * @return connects as the owner, for {@link TestWorker#on} and for the rows of all tenants
   * @throws IllegalStateException if no server can be started
   */
  public static DataSource registerRestricted(
      BiConsumer<String, Supplier<Object>> properties, String runtimeRole, String... otherRoles) {
    TestServer server = TestServer.shared(SpringTestDatabase::junitParameter);
    TestServer.Login owner =
        server.createStore(Stream.concat(Stream.of(runtimeRole), Stream.of(otherRoles)).toList());
    register(properties, owner, server.createRuntimeLogin(owner, runtimeRole));
    return server.source(owner);
  }

  private static void register(
      BiConsumer<String, Supplier<Object>> properties,
      TestServer.Login login,
      TestServer.Login runtime) {
    RUNTIME_URLS.forEach(name -> properties.accept(name, runtime::url));
    OWNER_URLS.forEach(name -> properties.accept(name, login::url));
    for (String prefix : LOGINS) {
      properties.accept(prefix + ".username", login::user);
      properties.accept(prefix + ".password", login::password);
    }
    properties.accept("fence.schema.mode", () -> "check");
    properties.accept("fence.store-id", () -> login.storeId().toString());
  }

  /**
   * Reads a JUnit configuration parameter from the system properties or {@code
   * junit-platform.properties}. JUnit passes its configuration only to extensions, and this class
   * is not one.
   */
  private static Optional<String> junitParameter(String name) {
    Properties file = new Properties();
    try (InputStream in =
        SpringTestDatabase.class.getResourceAsStream("/junit-platform.properties")) {
      if (in != null) {
        file.load(in);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Optional.ofNullable(System.getProperty(name, file.getProperty(name)));
  }
}

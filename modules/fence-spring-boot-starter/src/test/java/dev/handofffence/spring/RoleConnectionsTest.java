package dev.handofffence.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.handofffence.spring.FenceProperties.Credentials;
import dev.handofffence.testing.PostgresServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Tests how the starter connects as an additional database role, such as the operator. The starter
 * must combine that role's credentials with the driver settings of the application's DataSource.
 */
class RoleConnectionsTest {

  private static final TestDatabase DATABASE = TestDatabase.empty();
  private static final String ROLE = "fence_spring_operator";
  private static final String URL =
      PostgresServer.shared().jdbcUrl(DATABASE.name()).replaceFirst("\\?.*", "");

  @BeforeAll
  static void createRole() {
    DATABASE.createRole(ROLE);
  }

  @Test
  void poolProperties_areInheritedThroughAWrapper() {
    try (HikariDataSource pool = pool()) {
      pool.setJdbcUrl(URL + "?user=" + DATABASE.username() + "&password=test&connectTimeout=300");
      assertThat(describeSession(new LazyConnectionDataSourceProxy(pool), null))
          .isEqualTo(ROLE + " shop");
    }
  }

  @Test
  void tlsRequirement_isInherited() {
    try (HikariDataSource pool = pool()) {
      pool.setJdbcUrl(URL);
      pool.addDataSourceProperty("sslmode", "verify-full");
      assertThatThrownBy(() -> describeSession(pool, null)).hasStackTraceContaining("SSL");
    }
  }

  @Test
  void dataSourceClassProperties_areInherited() {
    try (HikariDataSource pool = pool()) {
      pool.setDataSourceClassName(PGSimpleDataSource.class.getName());
      pool.addDataSourceProperty("url", URL);
      assertThat(describeSession(pool, null)).isEqualTo(ROLE + " shop");
    }
  }

  @Test
  void unknownPool_needsAnExplicitUrl() {
    DataSource unknown = new SingleConnectionDataSource(URL, true);
    assertThatThrownBy(() -> describeSession(unknown, null))
        .isInstanceOfSatisfying(
            SetupException.class, e -> assertThat(e.fix()).contains("fence.role-url"));
    assertThat(describeSession(unknown, URL + "?ApplicationName=shop")).isEqualTo(ROLE + " shop");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "postgres://anna:hunter2@localhost/db",
        "postgresql://localhost/db?password=hunter2",
        "jdbc:postgresql://anna:hunter2@localhost:5432/db"
      })
  void urlInAnotherForm_isRefusedBeforeItIsUsed_withoutQuotingIt(String url) {
    assertThatThrownBy(() -> database(new PGSimpleDataSource(), url))
        .isInstanceOf(SetupException.class)
        .hasMessageContainingAll("fence.role-url", "jdbc:postgresql://HOST:PORT/DATABASE")
        .hasMessageNotContaining("hunter2");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "jdbc:postgresql:db",
        "jdbc:postgresql://db1:5432,[::1]:5432/shop@eu?loadBalanceHosts=true",
        "jdbc:postgresql:///db?user=shop@project.iam&sslrootcert=file://a@b",
        "jdbc:aws-wrapper:postgresql://localhost/db"
      })
  void jdbcUrl_isAccepted(String url) {
    assertThat(database(new PGSimpleDataSource(), url).hasLocalStore()).isTrue();
  }

  @Test
  void severalServersInAFixedOrder_areRefused() {
    String url = "jdbc:postgresql://127.0.0.1:1,127.0.0.1:2/shop?targetServerType=primary";
    PGSimpleDataSource simple = new PGSimpleDataSource();
    simple.setUrl(url);
    try (HikariDataSource pool = pool()) {
      pool.setJdbcUrl(url);
      for (Runnable setup :
          new Runnable[] {
            () -> database(pool, null),
            () -> database(simple, null),
            () -> database(new PGSimpleDataSource(), url)
          }) {
        assertThatThrownBy(setup::run)
            .isInstanceOfSatisfying(
                SetupException.class, e -> assertThat(e.fix()).contains("loadBalanceHosts=true"));
      }

      pool.addDataSourceProperty("loadBalanceHosts", true);
      assertThat(database(pool, null).hasLocalStore()).isTrue();
    }
  }

  /** Flyway logs the URL of a connection. */
  @Test
  void sslPassword_reachesTheDriverOutsideTheUrl() throws SQLException {
    String url = URL + "?sslpassword=hunter2%26+x&password=hunter2&ApplicationName=shop";
    DataSource source =
        database(new PGSimpleDataSource(), url).as(new Credentials(ROLE, TestDatabase.PASSWORD));

    try (Connection connection = source.getConnection()) {
      assertThat(connection.getMetaData().getURL()).isEqualTo(URL + "?ApplicationName=shop");
    }
    assertThat(source.unwrap(DriverManagerDataSource.class).getConnectionProperties())
        .containsEntry("sslpassword", "hunter2& x");
  }

  private static HikariDataSource pool() {
    HikariDataSource pool = new HikariDataSource();
    pool.addDataSourceProperty("ApplicationName", "shop");
    return pool;
  }

  private static Database database(DataSource source, @Nullable String roleUrl) {
    var beans = new StaticListableBeanFactory(Map.of("dataSource", source));
    var settings =
        new MapConfigurationPropertySource(
            roleUrl == null ? Map.of() : Map.of("fence.role-url", roleUrl));
    return Database.of(new Binder(settings).bindOrCreate("fence", FenceProperties.class), beans);
  }

  /** Connects as {@link #ROLE} and returns the session's user name and application name. */
  private static @Nullable String describeSession(DataSource source, @Nullable String roleUrl) {
    return new JdbcTemplate(
            database(source, roleUrl).as(new Credentials(ROLE, TestDatabase.PASSWORD)))
        .queryForObject(
            "select session_user || ' ' || current_setting('application_name')", String.class);
  }
}

package dev.handofffence.tenants;

import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.postgresql.jdbc.PgConnection;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** Selects the thread's tenant on each connection, until that is returned to the pool. */
public class TenantDataSource extends DelegatingDataSource {

  private final TenantSetting setting;

  public TenantDataSource(DataSource pool, TenantSetting setting) {
    super(pool);
    this.setting = setting;
  }

  @Override
  public Connection getConnection() throws SQLException {
    if (CurrentTenant.NAME.get().equals(CurrentTenant.NONE)) {
      return super.getConnection();
    }
    String tenant = setting.of(CurrentTenant.NAME.get());
    Connection connection = super.getConnection();
    set(connection, tenant);
    MethodInterceptor reset =
        call -> {
          if (call.getMethod().getName().equals("close") && !connection.isClosed()) {
            set(connection, setting.name() + " = DEFAULT");
          }
          return call.proceed();
        };
    var proxy = new ProxyFactory(connection);
    proxy.addAdvice(reset);
    return (Connection) proxy.getProxy();
  }

  private static void set(Connection connection, String assignment) throws SQLException {
    try (var statement = connection.createStatement()) {
      // Outside any transaction, so that no rollback undoes it.
      statement.execute((connection.getAutoCommit() ? "SET " : "ROLLBACK; SET ") + assignment);
    } catch (SQLException e) {
      try (connection) {
        if (!connection.isClosed()) {
          // Nobody may reuse it. Call the driver, because some pools lose an aborted wrapper.
          connection.unwrap(PgConnection.class).abort(Runnable::run);
        }
        throw e;
      }
    }
  }
}

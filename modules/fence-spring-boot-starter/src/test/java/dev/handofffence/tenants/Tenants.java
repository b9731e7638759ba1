package dev.handofffence.tenants;

import javax.sql.DataSource;
import org.jooq.SQLDialect;
import org.jooq.TransactionalCallable;
import org.jooq.conf.Settings;
import org.jooq.impl.DSL;

/** Runs the transactions of an application without Spring, each as the thread's tenant. */
public record Tenants(DataSource pool, TenantSetting setting) {

  public <T> T inTenant(TransactionalCallable<T> body) {
    var unqualified = new Settings().withRenderSchema(false);
    return DSL.using(pool, SQLDialect.POSTGRES, unqualified)
        .transactionResult(tx -> {
          tx.dsl().execute("SET LOCAL " + setting.of(CurrentTenant.NAME.get()));
          return body.run(tx);
        });
  }
}

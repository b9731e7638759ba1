-- CallersSavepointSql.ENTER[0]
SAVEPOINT durable_cancel;

-- CallersSavepointSql.ENTER[1]
select
  pg_catalog.current_setting('transaction_isolation') as isolation,
  coalesce(
    pg_catalog.current_setting('durable.scopes', true),
    ''
  ) as scopes;

-- CallersSavepointSql.KEEP[0]
select pg_catalog.set_config('durable.scopes', :callers_scopes, true);

-- CallersSavepointSql.KEEP[1]: CallersSavepointSql.RELEASE

-- CallersSavepointSql.RELEASE
RELEASE SAVEPOINT durable_cancel;

-- CallersSavepointSql.UNDO[0]
ROLLBACK TO SAVEPOINT durable_cancel;

-- CallersSavepointSql.UNDO[1]: CallersSavepointSql.RELEASE

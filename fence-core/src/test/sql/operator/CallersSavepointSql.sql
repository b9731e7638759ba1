-- CallersSavepointSql.ENTER[0]
SAVEPOINT durable_cancel;

-- CallersSavepointSql.ENTER[1]: CallersSavepointSql.SETTINGS

-- CallersSavepointSql.KEEP[0]
select pg_catalog.set_config('durable.scopes', :callers_scopes, true);

-- CallersSavepointSql.KEEP[1]
RELEASE SAVEPOINT durable_cancel;

-- CallersSavepointSql.SAVEPOINT.release: CallersSavepointSql.KEEP[1]
-- CallersSavepointSql.SAVEPOINT.rollback
ROLLBACK TO SAVEPOINT durable_cancel;

-- CallersSavepointSql.SAVEPOINT.set: CallersSavepointSql.ENTER[0]
-- CallersSavepointSql.SETTINGS
select
  pg_catalog.current_setting('transaction_isolation') as isolation,
  coalesce(
    pg_catalog.current_setting('durable.scopes', true),
    ''
  ) as scopes;

-- CallersSavepointSql.UNDO[0]: CallersSavepointSql.SAVEPOINT.rollback
-- CallersSavepointSql.UNDO[1]: CallersSavepointSql.KEEP[1]

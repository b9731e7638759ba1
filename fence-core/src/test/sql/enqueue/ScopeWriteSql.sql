-- ScopeWriteSql.BEGIN[0]: StoreSql.SET_READ_COMMITTED
-- ScopeWriteSql.BEGIN[1]
select
  pg_catalog.set_config('lock_timeout', :lock_timeout, true),
  (case
    when pg_catalog.current_setting('synchronous_commit') in (
      'on', 'remote_apply'
    ) then ''
    else pg_catalog.set_config('synchronous_commit', 'on', true)
  end || pg_catalog.set_config('client_min_messages', 'warning', true)),
  pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
  pg_catalog.set_config('enable_seqscan', 'off', true),
  pg_catalog.set_config('enable_bitmapscan', 'off', true),
  pg_catalog.set_config('enable_hashjoin', 'off', true),
  pg_catalog.set_config('enable_mergejoin', 'off', true),
  pg_catalog.set_config('enable_material', 'off', true),
  pg_catalog.set_config('enable_memoize', 'off', true),
  pg_catalog.set_config('max_parallel_workers_per_gather', '0', true),
  pg_catalog.set_config('jit', 'off', true);

-- ScopeWriteSql.BEGIN[2]
select
  pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697),
  durable.check_server(),
  pg_catalog.set_config(
    'durable.scopes',
    '{' || :scope_key || '}',
    true
  ),
  pg_catalog.pg_advisory_xact_lock_shared(:scope_key),
  case
    when pg_catalog.current_setting('transaction_isolation') <> 'read committed' then durable.require_current_snapshot(array[:scope_key])
  end;

-- ScopeWriteSql.BEGIN[3]: StoreSql.READ

-- ScopeWriteSql.BEGIN_SAVEPOINT[0]
SAVEPOINT durable_write;

-- ScopeWriteSql.BEGIN_SAVEPOINT[1]
select pg_catalog.set_config(
  'durable.scopes_before_write',
  coalesce(
    pg_catalog.current_setting('durable.scopes', true),
    ''
  ),
  true
);

-- ScopeWriteSql.BEGIN_SAVEPOINT[2]
select
  pg_catalog.set_config(
    'durable.before_write_plan_cache_mode',
    pg_catalog.current_setting('plan_cache_mode'),
    true
  ),
  pg_catalog.set_config(
    'durable.before_write_enable_seqscan',
    pg_catalog.current_setting('enable_seqscan'),
    true
  ),
  pg_catalog.set_config(
    'durable.before_write_enable_bitmapscan',
    pg_catalog.current_setting('enable_bitmapscan'),
    true
  ),
  pg_catalog.set_config(
    'durable.before_write_enable_hashjoin',
    pg_catalog.current_setting('enable_hashjoin'),
    true
  ),
  pg_catalog.set_config(
    'durable.before_write_enable_mergejoin',
    pg_catalog.current_setting('enable_mergejoin'),
    true
  ),
  pg_catalog.set_config(
    'durable.before_write_enable_material',
    pg_catalog.current_setting('enable_material'),
    true
  ),
  pg_catalog.set_config(
    'durable.before_write_enable_memoize',
    pg_catalog.current_setting('enable_memoize'),
    true
  ),
  pg_catalog.set_config(
    'durable.before_write_max_parallel_workers_per_gather',
    pg_catalog.current_setting('max_parallel_workers_per_gather'),
    true
  ),
  pg_catalog.set_config(
    'durable.before_write_jit',
    pg_catalog.current_setting('jit'),
    true
  ),
  pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
  pg_catalog.set_config('enable_seqscan', 'off', true),
  pg_catalog.set_config('enable_bitmapscan', 'off', true),
  pg_catalog.set_config('enable_hashjoin', 'off', true),
  pg_catalog.set_config('enable_mergejoin', 'off', true),
  pg_catalog.set_config('enable_material', 'off', true),
  pg_catalog.set_config('enable_memoize', 'off', true),
  pg_catalog.set_config('max_parallel_workers_per_gather', '0', true),
  pg_catalog.set_config('jit', 'off', true);

-- ScopeWriteSql.BEGIN_SAVEPOINT[3]: ScopeWriteSql.BEGIN[2]
-- ScopeWriteSql.BEGIN_SAVEPOINT[4]: StoreSql.READ

-- ScopeWriteSql.BLOCKED_HANDOFFS
select l.pid from pg_catalog.pg_locks l
where l.relation = 'durable.handoff'::pg_catalog.regclass and l.mode = 'RowExclusiveLock'
  and l.database = (select oid from pg_catalog.pg_database where datname = pg_catalog.current_database())
  and l.pid in (select pid from pg_catalog.pg_locks where not granted)
;

-- ScopeWriteSql.END_SAVEPOINT[0]
select pg_catalog.set_config(
  'durable.scopes',
  coalesce(
    pg_catalog.current_setting('durable.scopes_before_write', true),
    ''
  ),
  true
);

-- ScopeWriteSql.END_SAVEPOINT[1]
select
  pg_catalog.set_config(
    'plan_cache_mode',
    pg_catalog.current_setting('durable.before_write_plan_cache_mode'),
    true
  ),
  pg_catalog.set_config(
    'enable_seqscan',
    pg_catalog.current_setting('durable.before_write_enable_seqscan'),
    true
  ),
  pg_catalog.set_config(
    'enable_bitmapscan',
    pg_catalog.current_setting('durable.before_write_enable_bitmapscan'),
    true
  ),
  pg_catalog.set_config(
    'enable_hashjoin',
    pg_catalog.current_setting('durable.before_write_enable_hashjoin'),
    true
  ),
  pg_catalog.set_config(
    'enable_mergejoin',
    pg_catalog.current_setting('durable.before_write_enable_mergejoin'),
    true
  ),
  pg_catalog.set_config(
    'enable_material',
    pg_catalog.current_setting('durable.before_write_enable_material'),
    true
  ),
  pg_catalog.set_config(
    'enable_memoize',
    pg_catalog.current_setting('durable.before_write_enable_memoize'),
    true
  ),
  pg_catalog.set_config(
    'max_parallel_workers_per_gather',
    pg_catalog.current_setting('durable.before_write_max_parallel_workers_per_gather'),
    true
  ),
  pg_catalog.set_config(
    'jit',
    pg_catalog.current_setting('durable.before_write_jit'),
    true
  );

-- ScopeWriteSql.END_SAVEPOINT[2]
RELEASE SAVEPOINT durable_write;

-- ScopeWriteSql.LOCK[0]: ScopeWriteSql.BEGIN[2]
-- ScopeWriteSql.LOCK[1]: StoreSql.READ

-- ScopeWriteSql.SAVEPOINT.release: ScopeWriteSql.END_SAVEPOINT[2]
-- ScopeWriteSql.SAVEPOINT.rollback
ROLLBACK TO SAVEPOINT durable_write;

-- ScopeWriteSql.SAVEPOINT.set: ScopeWriteSql.BEGIN_SAVEPOINT[0]

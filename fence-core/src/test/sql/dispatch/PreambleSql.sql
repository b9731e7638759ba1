-- PreambleSql.ENTER
select
  pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697),
  pg_catalog.set_config('durable.scopes', :scopes, true),
  pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
  pg_catalog.set_config('enable_seqscan', 'off', true),
  pg_catalog.set_config('enable_bitmapscan', 'off', true),
  pg_catalog.set_config('enable_hashjoin', 'off', true),
  pg_catalog.set_config('enable_mergejoin', 'off', true),
  pg_catalog.set_config('enable_material', 'off', true),
  pg_catalog.set_config('enable_memoize', 'off', true),
  pg_catalog.set_config('jit', 'off', true),
  pg_catalog.set_config('synchronous_commit', 'on', true);

-- PreambleSql.ENTER_BLOCKING
select
  pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697),
  pg_catalog.set_config('durable.scopes', :scopes, true),
  pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
  pg_catalog.set_config('enable_seqscan', 'off', true),
  pg_catalog.set_config('enable_bitmapscan', 'off', true),
  pg_catalog.set_config('enable_hashjoin', 'off', true),
  pg_catalog.set_config('enable_mergejoin', 'off', true),
  pg_catalog.set_config('enable_material', 'off', true),
  pg_catalog.set_config('enable_memoize', 'off', true),
  pg_catalog.set_config('jit', 'off', true),
  pg_catalog.set_config('synchronous_commit', 'on', true),
  pg_catalog.set_config('lock_timeout', :lock_timeout, true);

-- PreambleSql.ENTER_WITHOUT_FLUSH
select
  pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697),
  pg_catalog.set_config('durable.scopes', :scopes, true),
  pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
  pg_catalog.set_config('enable_seqscan', 'off', true),
  pg_catalog.set_config('enable_bitmapscan', 'off', true),
  pg_catalog.set_config('enable_hashjoin', 'off', true),
  pg_catalog.set_config('enable_mergejoin', 'off', true),
  pg_catalog.set_config('enable_material', 'off', true),
  pg_catalog.set_config('enable_memoize', 'off', true),
  pg_catalog.set_config('jit', 'off', true),
  pg_catalog.set_config('synchronous_commit', 'off', true);

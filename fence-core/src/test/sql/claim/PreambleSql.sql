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
  pg_catalog.set_config('max_parallel_workers_per_gather', '0', true),
  pg_catalog.set_config('jit', 'off', true),
  pg_catalog.set_config('durable.is_worker', 'on', true),
  (case
    when pg_catalog.current_setting('synchronous_commit') in (
      'on', 'remote_apply'
    ) then ''
    else pg_catalog.set_config('synchronous_commit', 'on', true)
  end || pg_catalog.set_config('client_min_messages', 'warning', true)),
  durable.check_server();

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
  pg_catalog.set_config('max_parallel_workers_per_gather', '0', true),
  pg_catalog.set_config('jit', 'off', true),
  pg_catalog.set_config('durable.is_worker', 'on', true),
  (case
    when pg_catalog.current_setting('synchronous_commit') in (
      'on', 'remote_apply'
    ) then ''
    else pg_catalog.set_config('synchronous_commit', 'on', true)
  end || pg_catalog.set_config('client_min_messages', 'warning', true)),
  pg_catalog.set_config('lock_timeout', :lock_timeout, true),
  pg_catalog.set_config('idle_in_transaction_session_timeout', '10s', true),
  durable.check_server();

-- PreambleSql.ENTER_CLAIM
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
  pg_catalog.set_config('max_parallel_workers_per_gather', '0', true),
  pg_catalog.set_config('jit', 'off', true),
  pg_catalog.set_config('durable.is_worker', 'on', true),
  (case
    when pg_catalog.current_setting('synchronous_commit') in (
      'on', 'remote_apply'
    ) then ''
    else pg_catalog.set_config('synchronous_commit', 'on', true)
  end || pg_catalog.set_config('client_min_messages', 'warning', true)),
  pg_catalog.set_config('enable_sort', 'off', true),
  durable.check_server();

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
  pg_catalog.set_config('max_parallel_workers_per_gather', '0', true),
  pg_catalog.set_config('jit', 'off', true),
  pg_catalog.set_config('durable.is_worker', 'on', true),
  pg_catalog.set_config('synchronous_commit', 'off', true),
  durable.check_server();

-- PlannerSql.OVERRIDE
select
  pg_catalog.set_config(
    'durable.callers_plan_cache_mode',
    pg_catalog.current_setting('plan_cache_mode'),
    true
  ),
  pg_catalog.set_config(
    'durable.callers_enable_seqscan',
    pg_catalog.current_setting('enable_seqscan'),
    true
  ),
  pg_catalog.set_config(
    'durable.callers_enable_bitmapscan',
    pg_catalog.current_setting('enable_bitmapscan'),
    true
  ),
  pg_catalog.set_config(
    'durable.callers_enable_hashjoin',
    pg_catalog.current_setting('enable_hashjoin'),
    true
  ),
  pg_catalog.set_config(
    'durable.callers_enable_mergejoin',
    pg_catalog.current_setting('enable_mergejoin'),
    true
  ),
  pg_catalog.set_config(
    'durable.callers_enable_material',
    pg_catalog.current_setting('enable_material'),
    true
  ),
  pg_catalog.set_config(
    'durable.callers_enable_memoize',
    pg_catalog.current_setting('enable_memoize'),
    true
  ),
  pg_catalog.set_config(
    'durable.callers_max_parallel_workers_per_gather',
    pg_catalog.current_setting('max_parallel_workers_per_gather'),
    true
  ),
  pg_catalog.set_config(
    'durable.callers_jit',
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

-- PlannerSql.RESTORE
select
  pg_catalog.set_config(
    'plan_cache_mode',
    pg_catalog.current_setting('durable.callers_plan_cache_mode'),
    true
  ),
  pg_catalog.set_config(
    'enable_seqscan',
    pg_catalog.current_setting('durable.callers_enable_seqscan'),
    true
  ),
  pg_catalog.set_config(
    'enable_bitmapscan',
    pg_catalog.current_setting('durable.callers_enable_bitmapscan'),
    true
  ),
  pg_catalog.set_config(
    'enable_hashjoin',
    pg_catalog.current_setting('durable.callers_enable_hashjoin'),
    true
  ),
  pg_catalog.set_config(
    'enable_mergejoin',
    pg_catalog.current_setting('durable.callers_enable_mergejoin'),
    true
  ),
  pg_catalog.set_config(
    'enable_material',
    pg_catalog.current_setting('durable.callers_enable_material'),
    true
  ),
  pg_catalog.set_config(
    'enable_memoize',
    pg_catalog.current_setting('durable.callers_enable_memoize'),
    true
  ),
  pg_catalog.set_config(
    'max_parallel_workers_per_gather',
    pg_catalog.current_setting('durable.callers_max_parallel_workers_per_gather'),
    true
  ),
  pg_catalog.set_config(
    'jit',
    pg_catalog.current_setting('durable.callers_jit'),
    true
  );

-- CommandSql.BEGIN[0]
select
  pg_catalog.set_config('lock_timeout', '10s', true),
  (case
    when pg_catalog.current_setting('synchronous_commit') in (
      'on', 'remote_apply'
    ) then ''
    else pg_catalog.set_config('synchronous_commit', 'on', true)
  end || pg_catalog.set_config('client_min_messages', 'warning', true)),
  pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697),
  durable.check_server(),
  pg_catalog.set_config(
    'durable.scopes',
    '{' || :scope_key || '}',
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

-- CommandSql.LOCK_REFERENCE[0]
select pg_catalog.pg_advisory_xact_lock(:reference_key);

-- CommandSql.LOCK_SCOPE[0]
select pg_catalog.pg_advisory_xact_lock_shared(:scope_key);

-- CommandSql.PREVIOUS_COMMANDS
select previous.command_id, previous.fingerprint, previous.affected
from
  unnest(cast(
    :target_command_id
    as varchar[]
  ), cast(
    :target_work_id
    as uuid[]
  )) with ordinality as target (command_id, work_id, ordinality),
  lateral (
    select durable.operator_command.command_id, durable.operator_command.fingerprint, durable.operator_command.affected
    from durable.operator_command
    where (
      durable.operator_command.scope_key = :scope_key
      and durable.operator_command.command_id = target.command_id
    )
    fetch next 1 rows only
  ) as previous;

-- CommandSql.PROVIDER_KEY
select durable.work.provider_key
from durable.work
where (
  durable.work.scope_key = :scope_key
  and durable.work.work_id = cast(:work_id as uuid)
);

-- CommandSql.READ[0]: StoreSql.READ
-- CommandSql.READ[1]: CommandSql.PREVIOUS_COMMANDS
-- CommandSql.READ[2]: CommandSql.SCOPE_STATE

-- CommandSql.RECORD[0]
insert into durable.operator_command (
  scope_key,
  command_id,
  fingerprint,
  kind,
  work_id,
  actor,
  reason,
  affected,
  arguments
)
select
  :scope_key,
  target.command_id,
  :fingerprint,
  :kind,
  nullif(target.work_id, cast('00000000-0000-0000-0000-000000000000' as uuid)),
  :actor,
  :reason,
  :affected,
  :arguments
from unnest(cast(
  :target_command_id
  as varchar[]
), cast(
  :target_work_id
  as uuid[]
)) with ordinality as target (command_id, work_id, ordinality);

-- CommandSql.REQUIRE_DURABLE_COMMIT
select (case
  when pg_catalog.current_setting('synchronous_commit') in (
    'on', 'remote_apply'
  ) then ''
  else pg_catalog.set_config('synchronous_commit', 'on', true)
end || pg_catalog.set_config('client_min_messages', 'warning', true));

-- CommandSql.SCOPE_STATE
select durable.scope.disabled_at
from durable.scope
where (
  durable.scope.scope_key = :scope_key
  and durable.scope.scope_id = :scope_id
);

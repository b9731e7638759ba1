-- CommandSql.BEGIN[0]
select
  pg_catalog.set_config('lock_timeout', '10s', true),
  pg_catalog.set_config('synchronous_commit', 'on', true),
  pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697),
  pg_catalog.set_config(
    'durable.scopes',
    (('{' || cast(:scope_key as varchar)) || '}'),
    true
  ),
  pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
  pg_catalog.set_config('enable_seqscan', 'off', true),
  pg_catalog.set_config('enable_bitmapscan', 'off', true),
  pg_catalog.set_config('enable_hashjoin', 'off', true),
  pg_catalog.set_config('enable_mergejoin', 'off', true),
  pg_catalog.set_config('enable_material', 'off', true),
  pg_catalog.set_config('enable_memoize', 'off', true),
  pg_catalog.set_config('jit', 'off', true);

-- CommandSql.BEGIN_CALLERS[0]
select
  pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697),
  pg_catalog.set_config(
    'durable.scopes',
    (('{' || cast(:scope_key as varchar)) || '}'),
    true
  );

-- CommandSql.COUNT[0]: SearchSql.SHOW
-- CommandSql.COUNT[1]
select cast(
  count(*)
  as bigint
)
from unnest(cast(
  :scope_keys
  as bigint[]
)) as given (scope_key)
  join durable.operator_command
    on (
      durable.operator_command.scope_key = given.scope_key
      and durable.operator_command.command_id > (:command_id || ':')
      and durable.operator_command.command_id < (:command_id || ';')
      and durable.operator_command.fingerprint = :fingerprint
    );

-- CommandSql.IS_JSON[0]
select pg_catalog.pg_input_is_valid(:text, 'json');

-- CommandSql.LOCK_SCOPE[0]
select pg_catalog.pg_advisory_xact_lock_shared(:scope_key);

-- CommandSql.READ[0]: StoreSql.READ
-- CommandSql.READ[1]
select durable.operator_command.command_id, durable.operator_command.fingerprint, durable.operator_command.affected
from durable.operator_command
where (
  durable.operator_command.scope_key = :scope_key
  and durable.operator_command.command_id = any (
    cast(
      :command_ids
      as varchar[]
    )
  )
);

-- CommandSql.READ[2]
select durable.scope.disabled_at
from durable.scope
where durable.scope.scope_key = :scope_key;

-- CommandSql.RECORD[0]
insert into durable.operator_command (
  scope_key,
  command_id,
  fingerprint,
  kind,
  work_id,
  actor,
  reason,
  affected
)
select
  :scope_key,
  each_work.command_ids,
  :fingerprint,
  :kind,
  nullif(each_work.work_ids, cast('00000000-0000-0000-0000-000000000000' as uuid)),
  :actor,
  :reason,
  :affected
from unnest(cast(
  :command_ids
  as varchar[]
), cast(
  :work_ids
  as uuid[]
)) with ordinality as each_work (command_ids, work_ids, number);

-- CommandSql.SHOW[0]: CommandPreambleSql.SHOW

-- CommandSql.WAKE[0]: WakeSql.NOTIFY_IF_IDLE

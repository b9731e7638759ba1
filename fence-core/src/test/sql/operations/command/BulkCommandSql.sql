-- BulkCommandSql.CHECK_SERVER[0]: CommandSql.REQUIRE_DURABLE_COMMIT
-- BulkCommandSql.CHECK_SERVER[1]
select durable.check_server();

-- BulkCommandSql.COUNT_CHANGED
select cast(
  count(*)
  as bigint
) as row_count
from
  unnest(cast(
    :scope_keys
    as bigint[]
  )) as batch (scope_key),
  lateral (
    select 1 as one
    from durable.operator_command
    where (
      durable.operator_command.scope_key = batch.scope_key
      and durable.operator_command.command_id > (:command_id || ':')
      and durable.operator_command.command_id < (:command_id || ';')
      and durable.operator_command.fingerprint = :fingerprint
    )
    offset 0 rows
  ) as command;

-- BulkCommandSql.LABELS
select job.work_id, job.label
from
  unnest(cast(
    :target_command_id
    as varchar[]
  ), cast(
    :target_work_id
    as uuid[]
  )) with ordinality as target (command_id, work_id, ordinality),
  lateral (
    select
      durable.work_state.work_id,
      pg_catalog.concat_ws(' ', durable.work_state.contract_name, durable.work_state.status, durable.work_state.code) as label
    from durable.work_state
    where (
      durable.work_state.scope_key = :scope_key
      and durable.work_state.work_id = target.work_id
    )
    fetch next 1 rows only
  ) as job;

-- RecordedCommandSql.OF_COMMAND
select command.kind, command.performed_at, command.work_id, command.arguments
from
  unnest(cast(
    :scope_keys
    as bigint[]
  )) as batch (scope_key),
  lateral (
    select durable.operator_command.kind, durable.operator_command.performed_at, durable.operator_command.work_id, durable.operator_command.arguments
    from durable.operator_command
    where (
      durable.operator_command.scope_key = batch.scope_key
      and durable.operator_command.command_id > (:command_id || ':')
      and durable.operator_command.command_id < (:command_id || ';')
      and (pg_catalog.length(durable.operator_command.command_id) = pg_catalog.length(:command_id) + 37)
      and durable.operator_command.affected > 0
    )
    offset 0 rows
  ) as command;

-- RecordedCommandSql.OF_JOB
select durable.operator_command.kind, durable.operator_command.performed_at, durable.operator_command.work_id, durable.operator_command.arguments
from durable.operator_command
where (
  durable.operator_command.work_id = cast(:work_id as uuid)
  and ((durable.operator_command.scope_key = :scope_key) is true)
  and durable.operator_command.affected > 0
);

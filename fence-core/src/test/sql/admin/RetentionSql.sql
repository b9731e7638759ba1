-- RetentionSql.REMOVE_KEYS
select
  remove_expired_keys.scope,
  remove_expired_keys.last_work,
  remove_expired_keys.examined,
  remove_expired_keys.removed,
  remove_expired_keys.removed_commands
from durable.remove_expired_keys(:keep_seconds, :from_scope, cast(:after_work as uuid), :max_rows);

-- RetentionSql.REMOVE_WORK
select remove_finished_work.scope, remove_finished_work.last_work, remove_finished_work.examined, remove_finished_work.removed
from durable.remove_finished_work(
  :keep_seconds,
  cast(
    :states
    as text[]
  ),
  :from_scope,
  cast(:after_work as uuid),
  :max_rows
);

-- RetentionSql.REMOVE_WORKERS
select durable.remove_workers(
  keep_seconds := :keep_seconds,
  max_rows := :max_rows
) as removed;

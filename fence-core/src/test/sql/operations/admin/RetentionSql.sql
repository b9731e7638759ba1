-- RetentionSql.CONTRACT_NAMES
select distinct durable.contract.name
from durable.contract;

-- RetentionSql.ERASE_SCOPE
select erase_scope.refusal, erase_scope.erased, erase_scope.last_work
from durable.erase_scope(:scope, cast(:after_work as uuid), :actor, :reason);

-- RetentionSql.ERASE_WORK
select erase_work.refusal
from durable.erase_work(
  :scope,
  :contract,
  :key,
  :actor,
  :reason
);

-- RetentionSql.RECORD_PURGE
select durable.record_purge(:policy);

-- RetentionSql.REMOVE_COMMANDS
select durable.remove_commands(
  ttl_seconds := :ttl_seconds,
  max_rows := :max_rows
) as removed;

-- RetentionSql.REMOVE_KEYS
select remove_expired_keys.last_work, remove_expired_keys.examined, remove_expired_keys.removed
from durable.remove_expired_keys(:ttl_seconds, :contract, cast(:after_work as uuid), :max_rows);

-- RetentionSql.REMOVE_WORK
select remove_finished_work.last_work, remove_finished_work.examined, remove_finished_work.removed
from durable.remove_finished_work(:ttl_seconds, :contract, cast(:after_work as uuid), :max_rows);

-- RetentionSql.REMOVE_WORKERS
select durable.remove_workers(
  ttl_seconds := :ttl_seconds,
  max_rows := :max_rows
) as removed;

-- SessionLockSql.LOCK
select pg_catalog.pg_try_advisory_lock_shared(key) as locked
from unnest(cast(
  :keys
  as bigint[]
)) as locks (key)
where not (pg_catalog.pg_backend_pid() <> :driver_pid);

-- SessionLockSql.UNLOCK
select pg_catalog.pg_advisory_unlock_shared(key) as unlocked
from unnest(cast(
  :keys
  as bigint[]
)) as locks (key);

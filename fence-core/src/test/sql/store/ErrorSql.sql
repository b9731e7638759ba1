-- ErrorSql.INSERT[0]
insert into durable.attempt_error (
  scope_key,
  work_id,
  source,
  number,
  slot,
  exception_class,
  message,
  stack_trace
)
select
  error.scope_key,
  error.work_id,
  error.source,
  error.number,
  error.slot,
  error.exception_class,
  error.message,
  error.stack_trace
from unnest(
  cast(
    :error_scope_key
    as bigint[]
  ),
  cast(
    :error_work_id
    as uuid[]
  ),
  cast(
    :error_source
    as text[]
  ),
  cast(
    :error_number
    as int[]
  ),
  cast(
    :error_slot
    as int[]
  ),
  cast(
    :error_exception_class
    as text[]
  ),
  cast(
    :error_message
    as bytea[]
  ),
  cast(
    :error_stack_trace
    as bytea[]
  )
) with ordinality as error (
  scope_key,
  work_id,
  source,
  number,
  slot,
  exception_class,
  message,
  stack_trace,
  ordinality
)
where (
  (
    select (durable.work.payload is not null)
    from durable.work
    where (
      durable.work.scope_key = error.scope_key
      and durable.work.work_id = error.work_id
    )
  )
  and (
    select durable.store.epoch_no
    from durable.store
    where (
      durable.store.store_id = cast(:store_id as uuid)
      and durable.store.active_epoch = cast(:epoch as uuid)
      and durable.store.schema_version >= 3
      and durable.store.min_writer_version <= 3
    )
  ) is not null
)
on conflict (scope_key, work_id, source, slot)
do update
set
  recorded_at = excluded.recorded_at,
  number = excluded.number,
  exception_class = excluded.exception_class,
  message = excluded.message,
  stack_trace = excluded.stack_trace;

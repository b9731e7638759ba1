-- OrderingSql.APPEND[0]
select durable.append_jobs(cast(
  :ordered_scope_key
  as bigint[]
), cast(
  :ordered_key
  as text[]
), cast(
  :ordered_work_id
  as uuid[]
));

-- OrderingSql.LOCK_KEYS[0]
select durable.lock_ordering_keys(cast(
  :ordered_scope_key
  as bigint[]
), cast(
  :ordered_key
  as text[]
));

-- OrderingSql.UNBLOCK_POSTPONED[0]
select
  case
    when coalesce(
      pg_catalog.current_setting('durable.is_worker', true),
      ''
    ) = 'on' then cast(
      pg_catalog.pg_notify(
        'durable_work',
        cast(chosen.worker_id as varchar)
      )
      as varchar
    )
    when pg_catalog.pg_try_advisory_xact_lock(1363580797972728091) then cast(
      pg_catalog.pg_notify(
        'durable_work',
        cast(chosen.worker_id as varchar)
      )
      as varchar
    )
  end
from
  (
    select
      job.contract_name,
      count(*) as jobs
    from unnest(case
      when (
        select durable.store.epoch_no
        from durable.store
        where (
          durable.store.store_id = cast(:store_id as uuid)
          and durable.store.active_epoch = cast(:epoch as uuid)
          and durable.store.schema_version >= 3
          and durable.store.min_writer_version <= 3
        )
      ) is not null then durable.unblock_postponed(scopes := cast(
        :ordered_scope_key
        as bigint[]
      ))
    end) as job (contract_name)
    group by job.contract_name
  ) as counts,
  lateral (
    select durable.worker.worker_id
    from durable.worker
    where (
      durable.worker.idle_until > pg_catalog.statement_timestamp()
      and counts.contract_name = any (
        durable.worker.contracts
      )
    )
    order by pg_catalog.random()
    fetch next counts.jobs rows only
  ) as chosen;

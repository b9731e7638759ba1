-- PollSql.ENTER
select
  pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
  pg_catalog.set_config('enable_seqscan', 'off', true),
  pg_catalog.set_config('enable_bitmapscan', 'off', true),
  pg_catalog.set_config('enable_hashjoin', 'off', true),
  pg_catalog.set_config('enable_mergejoin', 'off', true),
  pg_catalog.set_config('enable_material', 'off', true),
  pg_catalog.set_config('enable_memoize', 'off', true),
  pg_catalog.set_config('jit', 'off', true);

-- PollSql.LOOK
with recursive
  lane(contract_key, scope_key, rank, last_due, is_ours, number) as (
    select
      :after_contract,
      :after_scope,
      cast(:after_rank as smallint),
      cast(null as timestamp with time zone),
      true,
      0
    union all
    select
      next.contract_key,
      next.scope_key,
      next.rank,
      next.due_at,
      (next.contract_key = any (
        cast(
          :ours
          as bigint[]
        )
      )),
      (lane.number + 1)
    from
      lane,
      lateral (
        select p.contract_key, p.scope_key, p.rank, p.due_at
        from durable.dispatch_queue as p
        where (
          p.state = cast('ready' as durable.dispatch_state)
          and p.epoch_no = (
            select durable.store.epoch_no
            from durable.store
            where (
              durable.store.store_id = cast(:store_id as uuid)
              and durable.store.active_epoch = cast(:epoch as uuid)
              and durable.store.schema_version >= 1
              and durable.store.min_writer_version <= 1
              and durable.store.min_reader_version <= durable.store.min_writer_version
              and durable.store.min_writer_version <= durable.store.schema_version
            )
          )
          and (p.contract_key, p.scope_key, p.rank) < (
            lane.contract_key,
            case
              when lane.is_ours then lane.scope_key
              else -9223372036854775808
            end,
            lane.rank
          )
        )
        order by p.contract_key desc, p.scope_key desc, p.rank desc, p.due_at desc
        fetch next 1 rows only
      ) as next
    where lane.number < :most
  )
select
  lane.contract_key,
  lane.scope_key,
  lane.rank,
  lane.is_ours,
  pg_catalog.date_part(
    'epoch',
    (case
      when lane.last_due > pg_catalog.now() then (
        select p.due_at
        from durable.dispatch_queue as p
        where (
          p.state = cast('ready' as durable.dispatch_state)
          and p.epoch_no = (
            select durable.store.epoch_no
            from durable.store
            where (
              durable.store.store_id = cast(:store_id as uuid)
              and durable.store.active_epoch = cast(:epoch as uuid)
              and durable.store.schema_version >= 1
              and durable.store.min_writer_version <= 1
              and durable.store.min_reader_version <= durable.store.min_writer_version
              and durable.store.min_writer_version <= durable.store.schema_version
            )
          )
          and p.contract_key = lane.contract_key
          and p.scope_key = lane.scope_key
          and p.rank = lane.rank
        )
        order by p.due_at
        fetch next 1 rows only
      )
      else pg_catalog.now()
    end - pg_catalog.now())
  ) as due_in
from lane
where lane.number > 0;

-- PollSql.OVERDUE
select p.scope_key, p.work_id, p.lease_generation
from durable.dispatch_queue as p
where (
  p.state = cast('leased' as durable.dispatch_state)
  and p.epoch_no = (
    select durable.store.epoch_no
    from durable.store
    where (
      durable.store.store_id = cast(:store_id as uuid)
      and durable.store.active_epoch = cast(:epoch as uuid)
      and durable.store.schema_version >= 1
      and durable.store.min_writer_version <= 1
      and durable.store.min_reader_version <= durable.store.min_writer_version
      and durable.store.min_writer_version <= durable.store.schema_version
    )
  )
  and p.lease_expires_at <= pg_catalog.now()
)
union all
select p.scope_key, p.work_id, p.lease_generation
from durable.dispatch_queue as p
where (
  p.state = cast('ready' as durable.dispatch_state)
  and p.epoch_no = (
    select durable.store.epoch_no
    from durable.store
    where (
      durable.store.store_id = cast(:store_id as uuid)
      and durable.store.active_epoch = cast(:epoch as uuid)
      and durable.store.schema_version >= 1
      and durable.store.min_writer_version <= 1
      and durable.store.min_reader_version <= durable.store.min_writer_version
      and durable.store.min_writer_version <= durable.store.schema_version
    )
  )
  and p.expires_at <= pg_catalog.now()
)
fetch next :most rows only;

-- LateSql.RECORD_LATE
with
  own_permit as materialized (
    select
      durable.permit.lease_generation,
      (
        cast(
          coalesce(durable.permit.reported_state, durable.permit.state)
          as varchar
        ) = :permit_state
        and coalesce(durable.permit.code, '') = :code
      ) as is_duplicate,
      (
        durable.permit.state = cast('unresolved' as durable.permit_state)
        and :permit_state = 'no_effect'
      ) as resolves_permit
    from durable.permit
    where (
      durable.permit.scope_key = :scope_key
      and durable.permit.work_id = cast(:work_id as uuid)
      and durable.permit.lease_generation = :generation
      and durable.permit.lease_owner = cast(:owner as uuid)
      and (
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
      ) is not null
    )
  ),
  settled as (
    update durable.permit
    set
      reported_state = coalesce(durable.permit.reported_state, durable.permit.state),
      state = cast('no_effect' as durable.permit_state),
      resolved_at = pg_catalog.clock_timestamp()
    from own_permit
    where (
      durable.permit.scope_key = :scope_key
      and durable.permit.work_id = cast(:work_id as uuid)
      and durable.permit.lease_generation = own_permit.lease_generation
      and own_permit.resolves_permit
      and durable.permit.state = cast('unresolved' as durable.permit_state)
    )
    returning durable.permit.work_id
  ),
  recorded as (
    insert into durable.work_event (
      scope_key,
      lease_generation,
      work_id,
      event,
      code
    )
    select
      :scope_key,
      own_permit.lease_generation,
      cast(:work_id as uuid),
      'late_outcome',
      :code
    from own_permit
    where (
      not (own_permit.is_duplicate)
      and not (:was_accepted)
      and (not exists (select 1 as one
      from durable.work_event
      where (
        durable.work_event.scope_key = :scope_key
        and durable.work_event.work_id = cast(:work_id as uuid)
        and durable.work_event.lease_generation = :generation
        and durable.work_event.event = 'late_outcome'
      )))
    )
    returning durable.work_event.work_id
  )
select
  own_permit.is_duplicate,
  coalesce(
    (
      select coalesce(
        cast(durable.dispatch.reason as varchar),
        cast(durable.dispatch.state as varchar)
      )
      from durable.dispatch
      where (
        durable.dispatch.scope_key = :scope_key
        and durable.dispatch.work_id = cast(:work_id as uuid)
      )
    ),
    (
      select cast(durable.work.final_state as varchar)
      from durable.work
      where (
        durable.work.scope_key = :scope_key
        and durable.work.work_id = cast(:work_id as uuid)
      )
    ),
    'succeeded'
  ) as state
from own_permit;

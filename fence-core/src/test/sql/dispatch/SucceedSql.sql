-- SucceedSql.SUCCEED
with
  ended as (
    delete from durable.dispatch
    using (
      select
        r.scope_key,
        r.work_id,
        given.succeeded_results as result,
        given.number
      from
        unnest(cast(
          :succeeded_scopes
          as bigint[]
        ), cast(
          :succeeded_works
          as uuid[]
        ), cast(
          :succeeded_generations
          as int[]
        ), cast(
          :succeeded_results
          as bytea[]
        )) with ordinality as given (
          succeeded_scopes,
          succeeded_works,
          succeeded_generations,
          succeeded_results,
          number
        ),
        lateral (
          select r.scope_key, r.work_id
          from durable.dispatch as r
          where (
            r.scope_key = given.succeeded_scopes
            and r.work_id = given.succeeded_works
            and r.lease_generation = given.succeeded_generations
            and r.epoch_no = (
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
            and (((
              r.state = cast('leased' as durable.dispatch_state)
              and r.lease_owner = cast(:owner as uuid)
            )) is true)
            and ((r.deadline_at <= pg_catalog.clock_timestamp()) is not true)
          )
          for update skip locked
        ) as r
    ) as held
    where (
      (durable.dispatch.scope_key = any (array [held.scope_key]))
      and durable.dispatch.work_id = held.work_id
    )
    returning
      durable.dispatch.scope_key,
      durable.dispatch.work_id,
      durable.dispatch.lease_generation,
      held.result,
      held.number
  ),
  settled as (
    update durable.permit
    set
      state = cast('applied' as durable.permit_state),
      settled_at = pg_catalog.clock_timestamp(),
      result = ended.result
    from ended
    where (
      (durable.permit.scope_key = any (array [ended.scope_key]))
      and durable.permit.work_id = ended.work_id
      and durable.permit.lease_generation = ended.lease_generation
    )
    returning durable.permit.work_id
  )
select ended.number
from ended;

-- WorkDetailsSql.ERRORS
select
  durable.attempt_error.recorded_at,
  durable.attempt_error.scope_key,
  durable.attempt_error.number,
  durable.attempt_error.slot,
  durable.attempt_error.work_id,
  durable.attempt_error.source,
  durable.attempt_error.exception_class,
  durable.attempt_error.message,
  durable.attempt_error.stack_trace
from durable.attempt_error
where (
  durable.attempt_error.scope_key = :scope_key
  and durable.attempt_error.work_id = cast(:work_id as uuid)
)
order by durable.attempt_error.recorded_at;

-- WorkDetailsSql.HISTORY
select
  durable.work_history.recorded_at,
  durable.work_history.lease_generation,
  durable.work_history.step,
  durable.work_history.event,
  durable.work_history.code,
  durable.work_history.actor,
  durable.work_history.reason
from durable.work_history
where (
  durable.work_history.scope_key = :scope_key
  and durable.work_history.work_id = cast(:work_id as uuid)
)
order by durable.work_history.recorded_at desc, durable.work_history.lease_generation desc, durable.work_history.step desc, durable.work_history.event desc
fetch next 100 rows only;

-- WorkDetailsSql.JOB
select
  (((
    durable.work.finished_at < (
      select max(durable.epoch.activated_at)
      from durable.epoch
      where durable.epoch.epoch_no > 1
    )
    or (
      select durable.store.epoch_no
      from durable.store
    ) > (
      select max(durable.permit.epoch_no)
      from durable.permit
      where (
        durable.permit.scope_key = durable.work.scope_key
        and durable.permit.work_id = durable.work.work_id
      )
    )
    or (exists (select 1 as one
    from durable.failover
    where (
      durable.failover.lossless = false
      and (
        durable.work.finished_at < durable.failover.detected_at
        or (
          durable.failover.detected_at > (
            select max(durable.permit.settled_at)
            from durable.permit
            where (
              durable.permit.scope_key = durable.work.scope_key
              and durable.permit.work_id = durable.work.work_id
            )
          )
          and durable.failover.detected_at <= (
            select max(durable.outcome.recorded_at)
            from durable.outcome
            where (
              durable.outcome.scope_key = durable.work.scope_key
              and durable.outcome.work_id = durable.work.work_id
              and durable.outcome.kind = 'rejected'
            )
          )
        )
        or (
          durable.contract.provider_safety = cast('manual_resolution' as durable.provider_safety)
          and durable.work.enqueued_at between durable.failover.lost_after and (durable.failover.detected_at + make_interval(secs => cast(3.6E3 as double precision)))
        )
      )
    )))
    or (exists (select durable.outcome.reference
    from durable.outcome
    where (
      durable.outcome.scope_key = durable.work.scope_key
      and durable.outcome.work_id = durable.work.work_id
      and durable.outcome.kind = 'pending'
      and durable.outcome.recorded_at > durable.work.finished_at
    )
    except
    select durable.outcome.reference
    from durable.outcome
    where (
      durable.outcome.scope_key = durable.work.scope_key
      and durable.outcome.work_id = durable.work.work_id
      and durable.outcome.kind = 'rejected'
    )))
  )) is true) as may_have_unrecorded_effect,
  coalesce(
    (
      select durable.outcome.reference
      from durable.outcome
      where (
        durable.outcome.scope_key = durable.work.scope_key
        and durable.outcome.work_id = durable.work.work_id
        and durable.outcome.kind = 'pending'
        and (
          select durable.permit.reference
          from durable.permit
          where (
            durable.permit.scope_key = durable.work.scope_key
            and durable.permit.work_id = durable.work.work_id
            and durable.permit.reference is not null
            and (
              durable.permit.state = cast('applied' as durable.permit_state)
              or durable.permit.settled_at > durable.outcome.recorded_at
              or durable.outcome.lease_generation between 1 and durable.permit.lease_generation
            )
          )
          order by durable.permit.lease_generation desc
          fetch next 1 rows only
        ) is null
      )
      order by durable.outcome.entry desc
      fetch next 1 rows only
    ),
    (
      select durable.permit.reference
      from durable.permit
      where (
        durable.permit.scope_key = durable.work.scope_key
        and durable.permit.work_id = durable.work.work_id
        and durable.permit.reference is not null
      )
      order by durable.permit.lease_generation desc
      fetch next 1 rows only
    )
  ) as reference
from durable.work
  join durable.contract
    on durable.contract.contract_key = durable.work.contract_key
where (
  durable.work.scope_key = :scope_key
  and durable.work.work_id = cast(:work_id as uuid)
);

-- WorkDetailsSql.OUTCOMES
select durable.outcome.recorded_at, durable.outcome.kind, durable.outcome.reference
from durable.outcome
where (
  durable.outcome.scope_key = :scope_key
  and durable.outcome.work_id = cast(:work_id as uuid)
)
order by durable.outcome.recorded_at desc
fetch next 100 rows only;

-- WorkDetailsSql.PERMITS
select
  durable.permit.lease_generation,
  row_number() over (order by durable.permit.lease_generation) as number,
  coalesce(
    (
      select durable.worker.display_name
      from durable.worker
      where durable.worker.worker_id = durable.permit.lease_owner
    ),
    cast(durable.permit.lease_owner as text)
  ) as worker,
  durable.permit.code,
  durable.permit.reference,
  durable.permit.state,
  durable.permit.granted_at,
  (
    select min(durable.handoff.recorded_at)
    from durable.handoff
    where (
      durable.handoff.scope_key = durable.permit.scope_key
      and durable.handoff.work_id = durable.permit.work_id
      and durable.handoff.lease_generation = durable.permit.lease_generation
    )
  ) as handed_off_at,
  durable.permit.settled_at
from durable.permit
where (
  durable.permit.scope_key = :scope_key
  and durable.permit.work_id = cast(:work_id as uuid)
)
order by durable.permit.lease_generation desc
fetch next 100 rows only;

-- WorkDetailsSql.READ[0]: OperatorSql.USE_SCOPE
-- WorkDetailsSql.READ[1]: WorkDetailsSql.PERMITS
-- WorkDetailsSql.READ[2]: WorkDetailsSql.HISTORY
-- WorkDetailsSql.READ[3]: WorkDetailsSql.OUTCOMES
-- WorkDetailsSql.READ[4]: WorkDetailsSql.JOB

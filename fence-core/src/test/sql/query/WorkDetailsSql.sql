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
select durable.work_state.effect, durable.work_state.reference
from durable.work_state
where (
  durable.work_state.scope_key = :scope_key
  and durable.work_state.work_id = cast(:work_id as uuid)
);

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
-- WorkDetailsSql.READ[3]: WorkDetailsSql.JOB

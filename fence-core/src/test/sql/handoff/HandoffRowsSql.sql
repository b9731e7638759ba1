-- HandoffRowsSql.LOCK
select case
  when s.disabled_at is not null then 'SCOPE_DISABLED'
  when w.work_id is null then 'WORK_NOT_FOUND'
  when w.final_state is not null then 'WORK_FAILED_OR_CANCELED'
  when d.is_ours is null then 'DISPATCH_ABSENT'
  when d.is_ours = false then 'CLAIM_LOST'
  when p.state is null then 'PERMIT_ABSENT'
  when p.state <> cast('admitted' as durable.permit_state) then 'PERMIT_SETTLED'
  when d.cancel_requested_at is not null then 'CANCELLATION_REQUESTED'
  when d.lease_expires_at <= pg_catalog.clock_timestamp() then 'LEASE_EXPIRED'
  when d.deadline_at <= pg_catalog.clock_timestamp() then 'DEADLINE_PASSED'
end as refusal
from (
  select durable.scope.disabled_at
  from durable.scope
  where (
    durable.scope.scope_key = :scope_key
    and pg_catalog.current_setting('durable.handoff') <> ''
  )
) as s
  left outer join lateral (
    select durable.work.work_id, durable.work.final_state
    from durable.work
    where (
      durable.work.scope_key = :scope_key
      and durable.work.work_id = case
        when s.disabled_at is null then cast(:work_id as uuid)
      end
    )
    for no key update
  ) as w
    on true
  left outer join lateral (
    select
      (
        durable.dispatch.state = cast('leased' as durable.dispatch_state)
        and durable.dispatch.lease_generation = :lease_generation
        and durable.dispatch.lease_owner is not distinct from cast(:lease_owner as uuid)
        and cast(durable.dispatch.epoch_no as varchar) = pg_catalog.current_setting('durable.handoff')
      ) as is_ours,
      durable.dispatch.cancel_requested_at,
      durable.dispatch.lease_expires_at,
      durable.dispatch.deadline_at
    from durable.dispatch
    where (
      durable.dispatch.scope_key = :scope_key
      and durable.dispatch.work_id = case
        when w.final_state is null then w.work_id
      end
    )
    for key share
  ) as d
    on true
  left outer join lateral (
    select durable.permit.state
    from durable.permit
    where (
      durable.permit.scope_key = :scope_key
      and durable.permit.work_id = case
        when d.is_ours then cast(:work_id as uuid)
      end
      and durable.permit.lease_generation = :lease_generation
    )
    for no key update
  ) as p
    on true;

-- ScopeAdminSql.COUNT_TO_SUSPEND
select cast(
  count(*)
  as bigint
) as row_count
from durable.dispatch
where (
  durable.dispatch.scope_key = :scope_key
  and durable.dispatch.state <> cast('suspended' as durable.dispatch_state)
  and not (durable.dispatch.confirmed)
);

-- ScopeAdminSql.DISABLE[0]
update durable.scope
set
  disabled_at = pg_catalog.clock_timestamp(),
  disabled_by = :actor,
  disable_reason = :reason
where durable.scope.scope_key = :scope_key;

-- ScopeAdminSql.DISABLE[1]: ScopeAdminSql.SUSPEND_ALL
-- ScopeAdminSql.DISABLE[2]
update durable.permit
set
  state = case
    when durable.dispatch.ambiguous then cast('unresolved' as durable.permit_state)
    else cast('no_effect' as durable.permit_state)
  end,
  settled_at = durable.dispatch.due_at,
  code = :kind
from durable.dispatch
where (
  durable.dispatch.scope_key = :scope_key
  and durable.dispatch.state = cast('suspended' as durable.dispatch_state)
  and durable.permit.scope_key = durable.dispatch.scope_key
  and durable.permit.work_id = durable.dispatch.work_id
  and durable.permit.lease_generation = durable.dispatch.lease_generation
  and durable.permit.state = cast('admitted' as durable.permit_state)
);

-- ScopeAdminSql.LIST
select
  durable.all_scopes.scope_key,
  durable.all_scopes.scope_id,
  durable.all_scopes.created_at,
  durable.all_scopes.disabled_at,
  durable.all_scopes.disabled_by,
  durable.all_scopes.disable_reason
from durable.all_scopes
where durable.all_scopes.scope_id > :scope_id
order by durable.all_scopes.scope_id
fetch next :limit rows only;

-- ScopeAdminSql.LOCK[0]
select durable.lock_exclusively(
  :scope_key,
  (:lock_timeout_micros * interval '1 microsecond')
);

-- ScopeAdminSql.LOCK[1]
select 1 as one
from durable.scope
where durable.scope.scope_key = :scope_key
for key share;

-- ScopeAdminSql.SUSPEND_ALL
with
  suspended as (
    update durable.dispatch
    set
      state = cast('suspended' as durable.dispatch_state),
      reason = cast('scope_disabled' as durable.suspend_reason),
      ambiguous = (
        durable.dispatch.ambiguous
        or (
          durable.dispatch.state = cast('leased' as durable.dispatch_state)
          and not (
            (
              select durable.contract.provider_safety
              from durable.contract
              where durable.contract.contract_key = durable.dispatch.contract_key
            ) <> cast('idempotent' as durable.provider_safety)
            and not (durable.dispatch.ambiguous)
            and durable.dispatch.epoch_no = (
              select durable.store.epoch_no
              from durable.store
            )
            and (
              select count(*)
              from durable.handoff
              where (
                durable.handoff.scope_key = durable.dispatch.scope_key
                and durable.handoff.work_id = durable.dispatch.work_id
                and durable.handoff.lease_generation = durable.dispatch.lease_generation
              )
            ) = 0
          )
        )
      ),
      reconcile_at = case
        when (
          (
            durable.dispatch.ambiguous
            or (
              durable.dispatch.state = cast('leased' as durable.dispatch_state)
              and not (
                (
                  select durable.contract.provider_safety
                  from durable.contract
                  where durable.contract.contract_key = durable.dispatch.contract_key
                ) <> cast('idempotent' as durable.provider_safety)
                and not (durable.dispatch.ambiguous)
                and durable.dispatch.epoch_no = (
                  select durable.store.epoch_no
                  from durable.store
                )
                and (
                  select count(*)
                  from durable.handoff
                  where (
                    durable.handoff.scope_key = durable.dispatch.scope_key
                    and durable.handoff.work_id = durable.dispatch.work_id
                    and durable.handoff.lease_generation = durable.dispatch.lease_generation
                  )
                ) = 0
              )
            )
          )
          and durable.contract.provider_safety <> cast('manual_resolution' as durable.provider_safety)
        ) then (pg_catalog.clock_timestamp() + greatest(durable.contract.retry_initial, durable.contract.lease_duration))
      end,
      due_at = pg_catalog.clock_timestamp(),
      lease_owner = cast(null as uuid),
      leased_at = null,
      lease_expires_at = null,
      revision = (durable.dispatch.revision + 1)
    from durable.contract
    where (
      durable.dispatch.scope_key = :scope_key
      and durable.dispatch.state <> cast('suspended' as durable.dispatch_state)
      and not (durable.dispatch.confirmed)
      and durable.contract.contract_key = durable.dispatch.contract_key
    )
    returning durable.dispatch.work_id, durable.dispatch.lease_generation, durable.dispatch.due_at
  ),
  audit as (
    insert into durable.work_event (
      recorded_at,
      scope_key,
      lease_generation,
      work_id,
      event,
      code,
      actor,
      reason
    )
    select
      suspended.due_at,
      :scope_key,
      suspended.lease_generation,
      suspended.work_id,
      :kind,
      'scope_disabled',
      :actor,
      :reason
    from suspended
    returning durable.work_event.work_id
  )
select cast(
  count(*)
  as bigint
) as row_count
from suspended;

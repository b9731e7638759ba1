-- CompletionSql.CLAIM[0]
select
  pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697),
  pg_catalog.set_config(
    'durable.scopes',
    '{' || :scope_key || '}',
    true
  ),
  case
    when pg_catalog.current_setting('idle_in_transaction_session_timeout') = '0' then pg_catalog.set_config('idle_in_transaction_session_timeout', '60000', true)
  end;

-- CompletionSql.CLAIM[1]: StoreSql.READ
-- CompletionSql.CLAIM[2]: CompletionSql.DELETE
-- CompletionSql.CLAIM[3]: CompletionSql.READ_WORK

-- CompletionSql.DELETE
delete from durable.completion_event
where (
  durable.completion_event.scope_key = :scope_key
  and durable.completion_event.work_id in (
    select durable.work.work_id
    from durable.work
    where (
      durable.work.scope_key = :scope_key
      and durable.work.work_id = cast(:work_id as uuid)
    )
    for no key update skip locked
  )
  and durable.completion_event.revision <= :revision
)
returning durable.completion_event.work_id;

-- CompletionSql.DUE
select due.scope_key, due.work_id, due.revision, due.contract_key
from
  durable.contract,
  lateral (
    select
      durable.due_completion_event.scope_key,
      durable.due_completion_event.work_id,
      durable.due_completion_event.revision,
      durable.due_completion_event.contract_key,
      durable.due_completion_event.due_at
    from durable.due_completion_event
    where (
      durable.due_completion_event.contract_key = durable.contract.contract_key
      and durable.due_completion_event.due_at <= pg_catalog.now()
    )
    order by durable.due_completion_event.due_at
    fetch next :limit rows only
  ) as due
where ((durable.contract.name || '/') || durable.contract.version) = any (
  cast(
    :contracts
    as varchar[]
  )
)
order by due.due_at
fetch next :limit rows only;

-- CompletionSql.FIND[0]: CompletionSql.DUE

-- CompletionSql.POSTPONE[0]
select pg_catalog.set_config(
  'durable.scopes',
  '{' || :scope_key || '}',
  true
);

-- CompletionSql.POSTPONE[1]
update durable.completion_event
set
  attempts = (durable.completion_event.attempts + 1),
  due_at = pg_catalog.clock_timestamp() + least(power(2, least(durable.completion_event.attempts, 10)), 900) * interval '1 second',
  code = :code
where (
  durable.completion_event.scope_key = :scope_key
  and durable.completion_event.work_id = cast(:work_id as uuid)
  and durable.completion_event.revision = :revision
);

-- CompletionSql.READ_WORK
select
  durable.work_state.work_id,
  durable.scope.scope_id,
  durable.work.idempotency_key,
  durable.work.payload,
  durable.work.headers,
  durable.work_state.state,
  durable.work_state.attempt,
  durable.work_state.due_at,
  durable.contract.version,
  durable.contract.payload_format,
  durable.contract.result_format,
  (
    select durable.permit.result
    from durable.permit
    where (
      durable.permit.scope_key = durable.work.scope_key
      and durable.permit.work_id = durable.work.work_id
      and durable.permit.state = cast('applied' as durable.permit_state)
    )
    order by durable.permit.lease_generation desc
    fetch next 1 rows only
  ) as result,
  coalesce(
    durable.work_state.code,
    durable.work_state.reason,
    (
      select durable.permit.code
      from durable.permit
      where (
        durable.permit.scope_key = durable.work.scope_key
        and durable.permit.work_id = durable.work.work_id
        and durable.permit.code is not null
      )
      order by durable.permit.lease_generation desc
      fetch next 1 rows only
    )
  ) as code
from durable.work
  join durable.work_state
    on (
      durable.work_state.scope_key = durable.work.scope_key
      and durable.work_state.work_id = durable.work.work_id
    )
  join durable.contract
    on durable.contract.contract_key = durable.work.contract_key
  join durable.scope
    on durable.scope.scope_key = durable.work.scope_key
where (
  durable.work.scope_key = :scope_key
  and durable.work.work_id = cast(:work_id as uuid)
  and (not exists (select 1 as one
  from durable.completion_event
  where (
    durable.completion_event.scope_key = :scope_key
    and durable.completion_event.work_id = cast(:work_id as uuid)
    and durable.completion_event.revision > :revision
  )))
);

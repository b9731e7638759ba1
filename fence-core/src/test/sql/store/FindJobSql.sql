-- FindJobSql.BY_KEY[0]
select
  pg_catalog.set_config(
    'durable.callers_scopes',
    coalesce(
      pg_catalog.current_setting('durable.scopes', true),
      ''
    ),
    true
  ),
  pg_catalog.set_config(
    'durable.scopes',
    '{' || :scope_key || '}',
    true
  ),
  pg_catalog.set_config(
    'durable.callers_seqscan',
    pg_catalog.current_setting('enable_seqscan'),
    true
  ),
  pg_catalog.set_config('enable_seqscan', 'off', true);

-- FindJobSql.BY_KEY[1]
select
  pg_catalog.set_config(
    'durable.callers_enable_sort',
    pg_catalog.current_setting('enable_sort'),
    true
  ),
  pg_catalog.set_config('enable_sort', 'off', true);

-- FindJobSql.BY_KEY[2]: FindJobSql.FIND
-- FindJobSql.BY_KEY[3]
select pg_catalog.set_config(
  'enable_sort',
  coalesce(
    pg_catalog.current_setting('durable.callers_enable_sort', true),
    ''
  ),
  true
);

-- FindJobSql.BY_KEY[4]
select
  pg_catalog.set_config(
    'durable.scopes',
    coalesce(
      pg_catalog.current_setting('durable.callers_scopes', true),
      ''
    ),
    true
  ),
  pg_catalog.set_config(
    'enable_seqscan',
    coalesce(
      pg_catalog.current_setting('durable.callers_seqscan', true),
      ''
    ),
    true
  ) as seqscan;

-- FindJobSql.FIND
select
  durable.work_state.work_id,
  durable.scope.scope_id,
  durable.work.idempotency_key,
  durable.work.payload,
  durable.work.headers,
  durable.work_state.state,
  durable.work_state.attempt,
  durable.work_state.due_at,
  durable.work.provider_key,
  durable.contract.version,
  durable.contract.payload_format,
  durable.contract.result_format,
  coalesce(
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
    ),
    case
      when durable.work_state.effect = 'yes' then (
        select durable.outcome.result
        from durable.outcome
        where (
          durable.outcome.scope_key = durable.work.scope_key
          and durable.outcome.work_id = durable.work.work_id
          and durable.outcome.result is not null
        )
        order by durable.outcome.entry
        fetch next 1 rows only
      )
    end
  ) as result,
  durable.work_state.effect,
  durable.work_state.code,
  durable.work_state.reference,
  (case
    when durable.work_state.effect <> 'yes' then (
      select durable.pending_failover()
    )
  end is not null) as has_pending_failover,
  (
    durable.work.replaces is not null
    or durable.work.replaced_by is not null
  ) as is_in_chain,
  durable.work_state.ambiguous,
  durable.work_state.is_current,
  durable.work_state.revision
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
  and durable.work.work_id = (
    select durable.work.work_id
    from durable.work
    where (
      durable.work.scope_key = :scope_key
      and (durable.work.idempotency_key = any (array [:key::text]))
      and durable.work.contract_name = :contract
    )
    order by durable.work.idempotency_key
    fetch next 1 rows only
  )
  and durable.work.idempotency_key between :key and :key
  and durable.work_state.idempotency_key between :key and :key
);

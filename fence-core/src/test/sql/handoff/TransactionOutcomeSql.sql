-- TransactionOutcomeSql.PREAMBLE
select
  pg_catalog.set_config('durable.scopes', :scopes, true),
  (case
    when pg_catalog.current_setting('synchronous_commit') in (
      'on', 'remote_apply'
    ) then ''
    else pg_catalog.set_config('synchronous_commit', 'on', true)
  end || pg_catalog.set_config('client_min_messages', 'warning', true)),
  pg_catalog.set_config(
    'durable.callers_seqscan',
    pg_catalog.current_setting('enable_seqscan'),
    true
  ),
  pg_catalog.set_config('enable_seqscan', 'off', true);

-- TransactionOutcomeSql.READ_PERMIT
select
  durable.permit.state,
  case
    when pg_catalog.current_setting('synchronous_standby_names') <> '' then (
      select 1 as one
      from durable.work
      where (
        durable.work.scope_key = :scope_key
        and durable.work.work_id = cast(:work_id as uuid)
      )
      for key share
    )
  end as barrier
from durable.handoff, durable.permit
where (
  durable.handoff.scope_key = :scope_key
  and durable.handoff.work_id = cast(:work_id as uuid)
  and durable.handoff.lease_generation = :lease_generation
  and durable.handoff.handoff_id = :handoff_id
  and durable.permit.scope_key = :scope_key
  and durable.permit.work_id = cast(:work_id as uuid)
  and durable.permit.lease_generation = :lease_generation
  and exists (
    select 1 as one
    from durable.store
    where (
      durable.store.singleton
      and durable.store.store_id = cast(:store_id as uuid)
      and durable.store.active_epoch = cast(:epoch as uuid)
      and durable.store.schema_version >= 3
      and durable.store.min_writer_version <= 3
    )
  )
);

-- TransactionOutcomeSql.READ_RECORDS
select durable.handoff.handoff_id
from durable.handoff
where (
  durable.handoff.scope_key = :scope_key
  and durable.handoff.work_id = cast(:work_id as uuid)
  and durable.handoff.lease_generation = :lease_generation
)
fetch next 1 rows only;

-- TransactionOutcomeSql.READ_STATUS
select pg_catalog.pg_xact_status(:transaction_id::text::xid8) as status;

-- TransactionOutcomeSql.VERIFY[0]: TransactionOutcomeSql.PREAMBLE
-- TransactionOutcomeSql.VERIFY[1]: TransactionOutcomeSql.READ_PERMIT

-- ShortEntrySql.CONFIGURE_AND_LOCK
select
  coalesce(
    pg_catalog.current_setting('durable.scopes', true),
    ''
  ) as scopes,
  current_user as role_name,
  pg_catalog.current_setting('search_path') as path,
  cast(
    pg_catalog.pg_current_xact_id()
    as varchar
  ) as transaction_id,
  case
    when (
      pg_catalog.pg_try_advisory_xact_lock_shared(7521414230330205697)
      and pg_catalog.pg_try_advisory_xact_lock_shared(:scope_key)
      and pg_catalog.set_config('durable.scopes', :scopes, true) is not null
      and pg_catalog.set_config('durable.handoff', :mark, true) is not null
      and pg_catalog.set_config(
        'lock_timeout',
        coalesce(
          :lock_timeout,
          nullif(
            pg_catalog.current_setting('lock_timeout'),
            '0'
          ),
          '10000'
        ),
        true
      ) is not null
      and pg_catalog.set_config(
        'statement_timeout',
        coalesce(
          :statement_timeout,
          nullif(
            pg_catalog.current_setting('statement_timeout'),
            '0'
          ),
          '30000'
        ),
        true
      ) is not null
      and pg_catalog.set_config(
        'idle_in_transaction_session_timeout',
        coalesce(
          :idle_in_transaction_session_timeout,
          nullif(
            pg_catalog.current_setting('idle_in_transaction_session_timeout'),
            '0'
          ),
          '60000'
        ),
        true
      ) is not null
      and pg_catalog.set_config(
        'durable.callers_seqscan',
        pg_catalog.current_setting('enable_seqscan'),
        true
      ) is not null
      and pg_catalog.set_config('enable_seqscan', 'off', true) is not null
    ) then true
    else durable.stop_handoff(reason := 'EPOCH_OR_SCOPE_BUSY')
  end as locks;

-- ShortEntrySql.LOCK_AND_RECORD
insert into durable.handoff (
  scope_key,
  work_id,
  lease_generation,
  handoff_id,
  awaits_file
)
select
  durable.dispatch.scope_key,
  durable.dispatch.work_id,
  durable.dispatch.lease_generation,
  :handoff_id,
  :awaits_file
from durable.dispatch
where (
  durable.dispatch.scope_key = :scope_key
  and durable.dispatch.work_id = cast(:work_id as uuid)
  and (((
    durable.dispatch.state = cast('leased' as durable.dispatch_state)
    and durable.dispatch.lease_generation = :lease_generation
    and durable.dispatch.lease_owner is not distinct from cast(:lease_owner as uuid)
    and durable.dispatch.cancel_requested_at is null
    and not (durable.dispatch.store_changed)
    and not (durable.dispatch.has_outcome)
    and durable.dispatch.may_send
    and durable.dispatch.lease_expires_at is not null
    and least(durable.dispatch.lease_expires_at, durable.dispatch.deadline_at) > (pg_catalog.clock_timestamp() + interval '100 milliseconds')
    and pg_catalog.set_config(
      'enable_seqscan',
      coalesce(
        pg_catalog.current_setting('durable.callers_seqscan', true),
        ''
      ),
      true
    ) is not null
  )) is true)
)
for key share skip locked;

-- ShortEntrySql.LOCK_AND_RECORD_EACH
insert into durable.handoff (
  scope_key,
  work_id,
  lease_generation,
  handoff_id,
  awaits_file
)
select
  :scope_key,
  job.id,
  job.generation,
  :handoff_id,
  :awaits_file
from
  unnest((select cast(
    :job_id
    as uuid[]
  )), (select cast(
    :job_generation
    as int[]
  ))) as job (id, generation),
  lateral (
    select 1 as one
    from durable.dispatch
    where (
      durable.dispatch.scope_key = :scope_key
      and durable.dispatch.work_id = job.id
      and (((
        durable.dispatch.state = cast('leased' as durable.dispatch_state)
        and durable.dispatch.lease_generation = job.generation
        and durable.dispatch.lease_owner is not distinct from cast(:lease_owner as uuid)
        and durable.dispatch.cancel_requested_at is null
        and not (durable.dispatch.store_changed)
        and not (durable.dispatch.has_outcome)
        and durable.dispatch.may_send
        and durable.dispatch.lease_expires_at is not null
        and least(durable.dispatch.lease_expires_at, durable.dispatch.deadline_at) > (pg_catalog.clock_timestamp() + interval '100 milliseconds')
        and pg_catalog.set_config(
          'enable_seqscan',
          coalesce(
            pg_catalog.current_setting('durable.callers_seqscan', true),
            ''
          ),
          true
        ) is not null
      )) is true)
    )
    for key share skip locked
  ) as locked
returning durable.handoff.work_id;

-- ShortEntrySql.SCRIPT[0]: StoreSql.SET_READ_COMMITTED
-- ShortEntrySql.SCRIPT[1]: ShortEntrySql.CONFIGURE_AND_LOCK
-- ShortEntrySql.SCRIPT[2]: ShortEntrySql.LOCK_AND_RECORD

-- ShortEntrySql.SHARED_SCRIPT[0]: StoreSql.SET_READ_COMMITTED
-- ShortEntrySql.SHARED_SCRIPT[1]: ShortEntrySql.CONFIGURE_AND_LOCK
-- ShortEntrySql.SHARED_SCRIPT[2]: ShortEntrySql.LOCK_AND_RECORD_EACH

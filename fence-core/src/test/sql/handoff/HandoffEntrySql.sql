-- HandoffEntrySql.CHECK_SESSION_AND_LOCK_EPOCH
select
  coalesce(
    pg_catalog.current_setting('durable.scopes', true),
    ''
  ) as scopes,
  coalesce(
    pg_catalog.current_setting('durable.handoff', true),
    ''
  ) as marker,
  current_user as role_name,
  pg_catalog.current_setting('search_path') as path,
  cast(
    pg_catalog.pg_current_xact_id()
    as varchar
  ) as transaction_id,
  ('0' in (
    pg_catalog.current_setting('lock_timeout'), pg_catalog.current_setting('statement_timeout'),
    pg_catalog.current_setting('idle_in_transaction_session_timeout')
  )) as unbounded,
  case
    when case
      when (
        pg_catalog.current_setting('transaction_isolation') = 'read committed'
        and pg_catalog.current_setting('transaction_read_only') = 'off'
      ) then pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697)
    end is not null then true
    else durable.stop_handoff(reason := 'UNSUPPORTED_TRANSACTION_MODE')
  end as epoch_lock,
  pg_catalog.set_config('durable.scopes', :scopes, true) as work_scopes,
  pg_catalog.set_config('durable.handoff', '', true) as no_marker;

-- HandoffEntrySql.CONFIGURE_AND_ENTER[0]: StoreSql.SET_READ_COMMITTED
-- HandoffEntrySql.CONFIGURE_AND_ENTER[1]
select
  pg_catalog.set_config(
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
  ),
  pg_catalog.set_config(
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
  ),
  pg_catalog.set_config(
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
  );

-- HandoffEntrySql.CONFIGURE_AND_ENTER[2]
SAVEPOINT durable_op;

-- HandoffEntrySql.CONFIGURE_AND_ENTER[3]: HandoffEntrySql.CHECK_SESSION_AND_LOCK_EPOCH
-- HandoffEntrySql.CONFIGURE_AND_ENTER[4]: HandoffEntrySql.LOCK_SCOPE_IF_STORE_MATCHES
-- HandoffEntrySql.CONFIGURE_AND_ENTER[5]: HandoffEntrySql.LOCK_ROWS
-- HandoffEntrySql.CONFIGURE_AND_ENTER[6]
SAVEPOINT durable_cb;

-- HandoffEntrySql.CONFIGURE_AND_ENTER[7]
with
  recorded as (
    insert into durable.handoff (
      scope_key,
      work_id,
      lease_generation,
      handoff_id,
      awaits_file
    )
    select
      :scope_key,
      cast(:work_id as uuid),
      :lease_generation,
      :handoff_id,
      :awaits_file
    returning 1
  )
select pg_catalog.set_config('durable.handoff', :mark, true) as mark;

-- HandoffEntrySql.LOCK_ROWS
select
  case
    when s.disabled_at is not null then 'SCOPE_DISABLED'
    when w.work_id is null then 'WORK_NOT_FOUND'
    when w.final_state is not null then 'WORK_FAILED_OR_CANCELED'
    when d.matches_claim is null then 'DISPATCH_ABSENT'
    when d.matches_claim = false then 'CLAIM_LOST'
    when d.cancel_requested_at is not null then 'CANCELLATION_REQUESTED'
    when not ((d.lease_expires_at > pg_catalog.clock_timestamp()) is true) then 'LEASE_EXPIRED'
    when ((d.deadline_at <= pg_catalog.clock_timestamp()) is true) then 'DEADLINE_PASSED'
    when p.state is null then 'PERMIT_ABSENT'
    when p.state <> cast('admitted' as durable.permit_state) then 'PERMIT_ENDED'
    when d.may_send = false then 'EFFECT_CONFIRMED'
  end as refusal,
  pg_catalog.set_config(
    'enable_seqscan',
    coalesce(
      pg_catalog.current_setting('durable.callers_seqscan', true),
      ''
    ),
    true
  ) as seqscan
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
      ) as matches_claim,
      durable.dispatch.may_send,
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
        when d.matches_claim then cast(:work_id as uuid)
      end
      and durable.permit.lease_generation = :lease_generation
      and not (
        d.cancel_requested_at is not null
        or not ((d.lease_expires_at > pg_catalog.clock_timestamp()) is true)
        or ((d.deadline_at <= pg_catalog.clock_timestamp()) is true)
      )
    )
    for no key update
  ) as p
    on true;

-- HandoffEntrySql.LOCK_SCOPE_IF_STORE_MATCHES
select
  pg_catalog.pg_advisory_xact_lock_shared(:scope_key),
  pg_catalog.set_config(
    'durable.handoff',
    cast(durable.store.epoch_no as varchar),
    true
  ),
  pg_catalog.set_config(
    'durable.callers_seqscan',
    pg_catalog.current_setting('enable_seqscan'),
    true
  ),
  pg_catalog.set_config('enable_seqscan', 'off', true)
from durable.store
where (
  durable.store.store_id = cast(:store_id as uuid)
  and durable.store.active_epoch = cast(:epoch as uuid)
  and durable.store.schema_version >= 3
  and durable.store.min_writer_version <= 3
);

-- HandoffEntrySql.SCRIPT[0]: HandoffEntrySql.CONFIGURE_AND_ENTER[2]
-- HandoffEntrySql.SCRIPT[1]: HandoffEntrySql.CHECK_SESSION_AND_LOCK_EPOCH
-- HandoffEntrySql.SCRIPT[2]: HandoffEntrySql.LOCK_SCOPE_IF_STORE_MATCHES
-- HandoffEntrySql.SCRIPT[3]: HandoffEntrySql.LOCK_ROWS
-- HandoffEntrySql.SCRIPT[4]: HandoffEntrySql.CONFIGURE_AND_ENTER[6]
-- HandoffEntrySql.SCRIPT[5]: HandoffEntrySql.CONFIGURE_AND_ENTER[7]

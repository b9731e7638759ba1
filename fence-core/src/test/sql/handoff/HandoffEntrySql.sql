-- HandoffEntrySql.BEGINNING_AND_ENTRY[0]
SET TRANSACTION ISOLATION LEVEL READ COMMITTED;

-- HandoffEntrySql.BEGINNING_AND_ENTRY[1]
select
  pg_catalog.set_config('synchronous_commit', 'on', true),
  pg_catalog.set_config(
    'lock_timeout',
    coalesce(
      nullif(:lock_timeout, '0'),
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
      nullif(:statement_timeout, '0'),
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
      nullif(:idle_in_transaction_session_timeout, '0'),
      nullif(
        pg_catalog.current_setting('idle_in_transaction_session_timeout'),
        '0'
      ),
      '60000'
    ),
    true
  );

-- HandoffEntrySql.BEGINNING_AND_ENTRY[2]: HandoffEntrySql.SAVEPOINT
-- HandoffEntrySql.BEGINNING_AND_ENTRY[3]: HandoffEntrySql.READ_SESSION_AND_LOCK_EPOCH
-- HandoffEntrySql.BEGINNING_AND_ENTRY[4]: HandoffEntrySql.LOCK_SCOPE_OF_OUR_STORE
-- HandoffEntrySql.BEGINNING_AND_ENTRY[5]: HandoffRowsSql.LOCK
-- HandoffEntrySql.BEGINNING_AND_ENTRY[6]
SAVEPOINT durable_cb;

-- HandoffEntrySql.BEGINNING_AND_ENTRY[7]: HandoffEntrySql.MARK_CALLBACK

-- HandoffEntrySql.ENTRY[0]: HandoffEntrySql.SAVEPOINT
-- HandoffEntrySql.ENTRY[1]: HandoffEntrySql.READ_SESSION_AND_LOCK_EPOCH
-- HandoffEntrySql.ENTRY[2]: HandoffEntrySql.LOCK_SCOPE_OF_OUR_STORE
-- HandoffEntrySql.ENTRY[3]: HandoffRowsSql.LOCK
-- HandoffEntrySql.ENTRY[4]: HandoffEntrySql.BEGINNING_AND_ENTRY[6]
-- HandoffEntrySql.ENTRY[5]: HandoffEntrySql.MARK_CALLBACK

-- HandoffEntrySql.ENTRY_WITH_TIMEOUTS[0]: HandoffEntrySql.SAVEPOINT
-- HandoffEntrySql.ENTRY_WITH_TIMEOUTS[1]
select
  pg_catalog.set_config(
    'lock_timeout',
    coalesce(
      nullif(:lock_timeout, '0'),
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
      nullif(:statement_timeout, '0'),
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
      nullif(:idle_in_transaction_session_timeout, '0'),
      nullif(
        pg_catalog.current_setting('idle_in_transaction_session_timeout'),
        '0'
      ),
      '60000'
    ),
    true
  );

-- HandoffEntrySql.ENTRY_WITH_TIMEOUTS[2]: HandoffEntrySql.READ_SESSION_AND_LOCK_EPOCH
-- HandoffEntrySql.ENTRY_WITH_TIMEOUTS[3]: HandoffEntrySql.LOCK_SCOPE_OF_OUR_STORE
-- HandoffEntrySql.ENTRY_WITH_TIMEOUTS[4]: HandoffRowsSql.LOCK
-- HandoffEntrySql.ENTRY_WITH_TIMEOUTS[5]: HandoffEntrySql.BEGINNING_AND_ENTRY[6]
-- HandoffEntrySql.ENTRY_WITH_TIMEOUTS[6]: HandoffEntrySql.MARK_CALLBACK

-- HandoffEntrySql.LOCKS[0]: HandoffEntrySql.READ_SESSION_AND_LOCK_EPOCH
-- HandoffEntrySql.LOCKS[1]: HandoffEntrySql.LOCK_SCOPE_OF_OUR_STORE
-- HandoffEntrySql.LOCKS[2]: HandoffRowsSql.LOCK
-- HandoffEntrySql.LOCKS[3]: HandoffEntrySql.BEGINNING_AND_ENTRY[6]
-- HandoffEntrySql.LOCKS[4]: HandoffEntrySql.MARK_CALLBACK

-- HandoffEntrySql.LOCK_SCOPE_OF_OUR_STORE
select
  pg_catalog.pg_advisory_xact_lock_shared(:scope_key),
  pg_catalog.set_config(
    'durable.handoff',
    cast(durable.store.epoch_no as varchar),
    true
  )
from durable.store
where (
  durable.store.store_id = cast(:store_id as uuid)
  and durable.store.active_epoch = cast(:epoch as uuid)
  and durable.store.schema_version >= 1
  and durable.store.min_writer_version <= 1
  and durable.store.min_reader_version <= durable.store.min_writer_version
  and durable.store.min_writer_version <= durable.store.schema_version
);

-- HandoffEntrySql.MARK_CALLBACK
select
  cast(
    cast(durable.permit.xmax as varchar)
    as bigint
  ) as last_locker,
  pg_catalog.set_config('durable.handoff', :mark, true) as mark
from durable.permit
where (
  durable.permit.scope_key = :scope_key
  and durable.permit.work_id = cast(:work_id as uuid)
  and durable.permit.lease_generation = :lease_generation
);

-- HandoffEntrySql.READ_SESSION_AND_LOCK_EPOCH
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
  pg_catalog.current_setting('transaction_read_only') as read_only,
  pg_catalog.current_setting('synchronous_commit') as synchronous,
  cast(
    cast(
      pg_catalog.pg_current_xact_id()
      as varchar
    )
    as bigint
  ) as transaction_id,
  ('0' in (
    pg_catalog.current_setting('lock_timeout'), pg_catalog.current_setting('statement_timeout'),
    pg_catalog.current_setting('idle_in_transaction_session_timeout')
  )) as unbounded,
  (1 / case
    when case
      when (
        pg_catalog.current_setting('transaction_isolation') = 'read committed'
        and pg_catalog.current_setting('transaction_read_only') = 'off'
      ) then pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697)
    end is not null then 1
    else 0
  end) as epoch_lock,
  pg_catalog.set_config('durable.scopes', :scopes, true) as work_scopes,
  pg_catalog.set_config('durable.handoff', '', true) as no_marker;

-- HandoffEntrySql.SAVEPOINT
SAVEPOINT durable_op;

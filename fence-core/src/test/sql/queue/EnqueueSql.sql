-- EnqueueSql.ACCEPT
with
  given as materialized (
    select
      request.work_id,
      request.scope_key,
      request.contract_key,
      request.fingerprint,
      request.name,
      request.idempotency_key,
      request.payload,
      request.rank,
      request.delay,
      request.deadline_at,
      request.max_age,
      request.notify_on_completion,
      request.headers,
      ours.epoch_no,
      pg_catalog.clock_timestamp() as enqueued_at
    from (
      select durable.store.epoch_no
      from durable.store
      where (
        durable.store.store_id = cast(:store_id as uuid)
        and durable.store.active_epoch = cast(:epoch as uuid)
        and durable.store.schema_version >= 1
        and durable.store.min_writer_version <= 1
        and durable.store.min_reader_version <= durable.store.min_writer_version
        and durable.store.min_writer_version <= durable.store.schema_version
        and pg_catalog.current_setting('transaction_isolation') = 'read committed'
      )
    ) as ours
      cross join rows from (
        unnest(cast(
          :request_work_id
          as uuid[]
        )),
        unnest(cast(
          :request_scope_key
          as bigint[]
        )),
        unnest(cast(
          :request_contract_key
          as bigint[]
        )),
        unnest(cast(
          :request_fingerprint
          as bytea[]
        )),
        unnest(cast(
          :request_name
          as text[]
        )),
        unnest(cast(
          :request_idempotency_key
          as text[]
        )),
        unnest(cast(
          :request_payload
          as bytea[]
        )),
        unnest(cast(
          :request_rank
          as int[]
        )),
        unnest(cast(
          :request_delay
          as bigint[]
        )),
        unnest(cast(
          :request_deadline_at
          as timestamp with time zone[]
        )),
        unnest(cast(
          :request_max_age
          as bigint[]
        )),
        unnest(cast(
          :request_notify_on_completion
          as boolean[]
        )),
        unnest(cast(
          :request_headers
          as text[]
        ))
      ) as request (
        work_id,
        scope_key,
        contract_key,
        fingerprint,
        name,
        idempotency_key,
        payload,
        rank,
        delay,
        deadline_at,
        max_age,
        notify_on_completion,
        headers
      )
    where (
      (request.scope_key = any (array (select durable.scope.scope_key
      from durable.scope
      where (
        durable.scope.scope_key = any (
          cast(
            :scopes
            as bigint[]
          )
        )
        and durable.scope.disabled_at is null
      ))))
      and (request.contract_key = any (array (select durable.contract.contract_key
      from durable.contract
      where durable.contract.contract_key = any (
        cast(
          :contracts
          as bigint[]
        )
      ))))
      and coalesce(
        (request.deadline_at > pg_catalog.clock_timestamp()),
        true
      )
    )
  ),
  kept as (
    insert into durable.work (
      enqueued_at,
      scope_key,
      contract_key,
      work_id,
      fingerprint,
      contract_name,
      idempotency_key,
      payload,
      headers
    )
    select
      given.enqueued_at,
      given.scope_key,
      given.contract_key,
      given.work_id,
      given.fingerprint,
      given.name,
      given.idempotency_key,
      given.payload,
      cast(given.headers as text[])
    from given
    on conflict
    do nothing
    returning durable.work.work_id
  ),
  dispatched as (
    insert into durable.dispatch (
      due_at,
      deadline_at,
      start_deadline_at,
      scope_key,
      contract_key,
      epoch_no,
      rank,
      notify_on_completion,
      work_id
    )
    select
      coalesce(
        given.enqueued_at + given.delay * interval '1 microsecond',
        given.enqueued_at
      ),
      given.deadline_at,
      coalesce(
        given.enqueued_at + given.delay * interval '1 microsecond',
        given.enqueued_at
      ) + given.max_age * interval '1 microsecond',
      given.scope_key,
      given.contract_key,
      given.epoch_no,
      cast(
        coalesce(given.rank, 4)
        as smallint
      ),
      coalesce(given.notify_on_completion, false),
      given.work_id
    from given
    where ((given.work_id in (select work_id from kept)) is true)
    returning durable.dispatch.work_id
  )
select case when count(*) < :requests then coalesce(array_agg(work_id), '{}') end as accepted
from dispatched;

-- EnqueueSql.CALLERS[false].accept.script[0]: EnqueueSql.SAVEPOINT
-- EnqueueSql.CALLERS[false].accept.script[1]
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
    cast(cast(
      :scopes
      as bigint[]
    ) as varchar),
    true
  ),
  pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697),
  (
    select count(pg_catalog.pg_advisory_xact_lock_shared(scope.key))
    from unnest(cast(
      :scopes
      as bigint[]
    )) as scope (key)
  )
where pg_catalog.current_setting('transaction_isolation') = 'read committed';

-- EnqueueSql.CALLERS[false].accept.script[2]: EnqueueSql.ACCEPT
-- EnqueueSql.CALLERS[false].accept.script[3]: EnqueueSql.RESTORE_CALLERS
-- EnqueueSql.CALLERS[false].accept.script[4]: EnqueueSql.RELEASE

-- EnqueueSql.CALLERS[false].enqueueFirst.script[0]: EnqueueSql.SAVEPOINT
-- EnqueueSql.CALLERS[false].enqueueFirst.script[1]: EnqueueSql.CALLERS[false].accept.script[1]
-- EnqueueSql.CALLERS[false].enqueueFirst.script[2]: EnqueueSql.USE_SCOPES
-- EnqueueSql.CALLERS[false].enqueueFirst.script[3]: EnqueueSql.USE_CONTRACTS
-- EnqueueSql.CALLERS[false].enqueueFirst.script[4]: EnqueueSql.ACCEPT
-- EnqueueSql.CALLERS[false].enqueueFirst.script[5]: EnqueueSql.RESTORE_CALLERS
-- EnqueueSql.CALLERS[false].enqueueFirst.script[6]: EnqueueSql.RELEASE

-- EnqueueSql.CALLERS[false].explain.script[0]: EnqueueSql.SAVEPOINT
-- EnqueueSql.CALLERS[false].explain.script[1]: EnqueueSql.CALLERS[false].accept.script[1]
-- EnqueueSql.CALLERS[false].explain.script[2]: EnqueueSql.READ_ISOLATION
-- EnqueueSql.CALLERS[false].explain.script[3]: StoreSql.READ
-- EnqueueSql.CALLERS[false].explain.script[4]: EnqueueSql.EXPLAIN
-- EnqueueSql.CALLERS[false].explain.script[5]: EnqueueSql.RESTORE_CALLERS
-- EnqueueSql.CALLERS[false].explain.script[6]: EnqueueSql.RELEASE

-- EnqueueSql.CALLERS[false].undo[0]
ROLLBACK TO SAVEPOINT durable_enqueue;

-- EnqueueSql.CALLERS[false].undo[1]: EnqueueSql.RELEASE

-- EnqueueSql.CALLERS[true].accept.script[0]: EnqueueSql.SAVEPOINT
-- EnqueueSql.CALLERS[true].accept.script[1]: EnqueueSql.CALLERS[false].accept.script[1]
-- EnqueueSql.CALLERS[true].accept.script[2]: EnqueueSql.ACCEPT
-- EnqueueSql.CALLERS[true].accept.script[3]: WakeSql.NOTIFY_IF_IDLE
-- EnqueueSql.CALLERS[true].accept.script[4]: EnqueueSql.RESTORE_CALLERS
-- EnqueueSql.CALLERS[true].accept.script[5]: EnqueueSql.RELEASE

-- EnqueueSql.CALLERS[true].enqueueFirst.script[0]: EnqueueSql.SAVEPOINT
-- EnqueueSql.CALLERS[true].enqueueFirst.script[1]: EnqueueSql.CALLERS[false].accept.script[1]
-- EnqueueSql.CALLERS[true].enqueueFirst.script[2]: EnqueueSql.USE_SCOPES
-- EnqueueSql.CALLERS[true].enqueueFirst.script[3]: EnqueueSql.USE_CONTRACTS
-- EnqueueSql.CALLERS[true].enqueueFirst.script[4]: EnqueueSql.ACCEPT
-- EnqueueSql.CALLERS[true].enqueueFirst.script[5]: WakeSql.NOTIFY_IF_IDLE
-- EnqueueSql.CALLERS[true].enqueueFirst.script[6]: EnqueueSql.RESTORE_CALLERS
-- EnqueueSql.CALLERS[true].enqueueFirst.script[7]: EnqueueSql.RELEASE

-- EnqueueSql.CALLERS[true].explain.script[0]: EnqueueSql.SAVEPOINT
-- EnqueueSql.CALLERS[true].explain.script[1]: EnqueueSql.CALLERS[false].accept.script[1]
-- EnqueueSql.CALLERS[true].explain.script[2]: EnqueueSql.READ_ISOLATION
-- EnqueueSql.CALLERS[true].explain.script[3]: StoreSql.READ
-- EnqueueSql.CALLERS[true].explain.script[4]: EnqueueSql.EXPLAIN
-- EnqueueSql.CALLERS[true].explain.script[5]: EnqueueSql.RESTORE_CALLERS
-- EnqueueSql.CALLERS[true].explain.script[6]: EnqueueSql.RELEASE

-- EnqueueSql.CALLERS[true].undo[0]: EnqueueSql.CALLERS[false].undo[0]
-- EnqueueSql.CALLERS[true].undo[1]: EnqueueSql.RELEASE

-- EnqueueSql.EXPLAIN
select
  request.work_id,
  used.is_disabled,
  by_key.work_id as known_id,
  (by_key.fingerprint = request.fingerprint) as is_repeated,
  coalesce(
    (
      select case
        when durable.dispatch.epoch_no <> (
          select durable.store.epoch_no
          from durable.store
          where (
            durable.store.store_id = cast(:store_id as uuid)
            and durable.store.active_epoch = cast(:epoch as uuid)
            and durable.store.schema_version >= 1
            and durable.store.min_writer_version <= 1
            and durable.store.min_reader_version <= durable.store.min_writer_version
            and durable.store.min_writer_version <= durable.store.schema_version
          )
        ) then 'suspended'
        else cast(durable.dispatch.state as text)
      end
      from durable.dispatch
      where (
        durable.dispatch.scope_key = request.scope_key
        and durable.dispatch.work_id = by_key.work_id
      )
    ),
    cast(by_key.final_state as text),
    'succeeded'
  ) as known_state,
  (request.deadline_at <= pg_catalog.clock_timestamp()) as is_late
from rows from (
  unnest(cast(
    :request_work_id
    as uuid[]
  )),
  unnest(cast(
    :request_scope_key
    as bigint[]
  )),
  unnest(cast(
    :request_name
    as text[]
  )),
  unnest(cast(
    :request_idempotency_key
    as text[]
  )),
  unnest(cast(
    :request_fingerprint
    as bytea[]
  )),
  unnest(cast(
    :request_deadline_at
    as timestamp with time zone[]
  ))
) as request (
  work_id,
  scope_key,
  name,
  idempotency_key,
  fingerprint,
  deadline_at
)
  left outer join lateral (
    select (durable.scope.disabled_at is not null) as is_disabled
    from durable.scope
    where durable.scope.scope_key = request.scope_key
    offset 0 rows
  ) as used
    on true
  left outer join lateral (
    select durable.work.work_id, durable.work.fingerprint, durable.work.final_state
    from durable.work
    where (
      durable.work.scope_key = request.scope_key
      and durable.work.idempotency_key between request.idempotency_key and request.idempotency_key
      and durable.work.contract_name = request.name
    )
    order by durable.work.idempotency_key
    fetch next 1 rows only
  ) as by_key
    on true;

-- EnqueueSql.FLUSH_COMMIT[0]
select pg_catalog.set_config('synchronous_commit', 'on', true);

-- EnqueueSql.OWN[false].accept.script[0]
select
  pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
  pg_catalog.set_config('enable_seqscan', 'off', true),
  pg_catalog.set_config('enable_bitmapscan', 'off', true),
  pg_catalog.set_config('enable_hashjoin', 'off', true),
  pg_catalog.set_config('enable_mergejoin', 'off', true),
  pg_catalog.set_config('enable_material', 'off', true),
  pg_catalog.set_config('enable_memoize', 'off', true),
  pg_catalog.set_config('jit', 'off', true),
  pg_catalog.set_config('synchronous_commit', 'on', true),
  pg_catalog.set_config(
    'durable.scopes',
    cast(cast(
      :scopes
      as bigint[]
    ) as varchar),
    true
  ),
  pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697),
  (
    select count(pg_catalog.pg_advisory_xact_lock_shared(scope.key))
    from unnest(cast(
      :scopes
      as bigint[]
    )) as scope (key)
  )
where pg_catalog.current_setting('transaction_isolation') = 'read committed';

-- EnqueueSql.OWN[false].accept.script[1]: EnqueueSql.ACCEPT

-- EnqueueSql.OWN[false].enqueueFirst.script[0]: EnqueueSql.OWN[false].accept.script[0]
-- EnqueueSql.OWN[false].enqueueFirst.script[1]: EnqueueSql.USE_SCOPES
-- EnqueueSql.OWN[false].enqueueFirst.script[2]: EnqueueSql.USE_CONTRACTS
-- EnqueueSql.OWN[false].enqueueFirst.script[3]: EnqueueSql.ACCEPT

-- EnqueueSql.OWN[false].explain.script[0]: EnqueueSql.OWN[false].accept.script[0]
-- EnqueueSql.OWN[false].explain.script[1]: EnqueueSql.READ_ISOLATION
-- EnqueueSql.OWN[false].explain.script[2]: StoreSql.READ
-- EnqueueSql.OWN[false].explain.script[3]: EnqueueSql.EXPLAIN

-- EnqueueSql.OWN[true].accept.script[0]: EnqueueSql.OWN[false].accept.script[0]
-- EnqueueSql.OWN[true].accept.script[1]: EnqueueSql.ACCEPT
-- EnqueueSql.OWN[true].accept.script[2]: WakeSql.NOTIFY_IF_IDLE

-- EnqueueSql.OWN[true].enqueueFirst.script[0]: EnqueueSql.OWN[false].accept.script[0]
-- EnqueueSql.OWN[true].enqueueFirst.script[1]: EnqueueSql.USE_SCOPES
-- EnqueueSql.OWN[true].enqueueFirst.script[2]: EnqueueSql.USE_CONTRACTS
-- EnqueueSql.OWN[true].enqueueFirst.script[3]: EnqueueSql.ACCEPT
-- EnqueueSql.OWN[true].enqueueFirst.script[4]: WakeSql.NOTIFY_IF_IDLE

-- EnqueueSql.OWN[true].explain.script[0]: EnqueueSql.OWN[false].accept.script[0]
-- EnqueueSql.OWN[true].explain.script[1]: EnqueueSql.READ_ISOLATION
-- EnqueueSql.OWN[true].explain.script[2]: StoreSql.READ
-- EnqueueSql.OWN[true].explain.script[3]: EnqueueSql.EXPLAIN

-- EnqueueSql.READ_ISOLATION
select pg_catalog.current_setting('transaction_isolation') as isolation;

-- EnqueueSql.RELEASE
RELEASE SAVEPOINT durable_enqueue;

-- EnqueueSql.RESTORE_CALLERS
select pg_catalog.set_config(
  'durable.scopes',
  coalesce(
    pg_catalog.current_setting('durable.callers_scopes', true),
    ''
  ),
  true
)
where pg_catalog.current_setting('transaction_isolation') = 'read committed';

-- EnqueueSql.SAVEPOINT
SAVEPOINT durable_enqueue;

-- EnqueueSql.SHARED[false].accept.script[0]
select
  pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
  pg_catalog.set_config('enable_seqscan', 'off', true),
  pg_catalog.set_config('enable_bitmapscan', 'off', true),
  pg_catalog.set_config('enable_hashjoin', 'off', true),
  pg_catalog.set_config('enable_mergejoin', 'off', true),
  pg_catalog.set_config('enable_material', 'off', true),
  pg_catalog.set_config('enable_memoize', 'off', true),
  pg_catalog.set_config('jit', 'off', true),
  pg_catalog.set_config('synchronous_commit', 'on', true),
  pg_catalog.set_config('lock_timeout', '20ms', true),
  pg_catalog.set_config(
    'durable.scopes',
    cast(cast(
      :scopes
      as bigint[]
    ) as varchar),
    true
  ),
  pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697),
  (
    select count(pg_catalog.pg_advisory_xact_lock_shared(scope.key))
    from unnest(cast(
      :scopes
      as bigint[]
    )) as scope (key)
  )
where pg_catalog.current_setting('transaction_isolation') = 'read committed';

-- EnqueueSql.SHARED[false].accept.script[1]: EnqueueSql.ACCEPT

-- EnqueueSql.SHARED[false].enqueueFirst.script[0]: EnqueueSql.SHARED[false].accept.script[0]
-- EnqueueSql.SHARED[false].enqueueFirst.script[1]: EnqueueSql.USE_SCOPES
-- EnqueueSql.SHARED[false].enqueueFirst.script[2]: EnqueueSql.USE_CONTRACTS
-- EnqueueSql.SHARED[false].enqueueFirst.script[3]: EnqueueSql.ACCEPT

-- EnqueueSql.SHARED[false].explain.script[0]: EnqueueSql.SHARED[false].accept.script[0]
-- EnqueueSql.SHARED[false].explain.script[1]: EnqueueSql.READ_ISOLATION
-- EnqueueSql.SHARED[false].explain.script[2]: StoreSql.READ
-- EnqueueSql.SHARED[false].explain.script[3]: EnqueueSql.EXPLAIN

-- EnqueueSql.SHARED[true].accept.script[0]: EnqueueSql.SHARED[false].accept.script[0]
-- EnqueueSql.SHARED[true].accept.script[1]: EnqueueSql.ACCEPT
-- EnqueueSql.SHARED[true].accept.script[2]: WakeSql.NOTIFY_IF_IDLE

-- EnqueueSql.SHARED[true].enqueueFirst.script[0]: EnqueueSql.SHARED[false].accept.script[0]
-- EnqueueSql.SHARED[true].enqueueFirst.script[1]: EnqueueSql.USE_SCOPES
-- EnqueueSql.SHARED[true].enqueueFirst.script[2]: EnqueueSql.USE_CONTRACTS
-- EnqueueSql.SHARED[true].enqueueFirst.script[3]: EnqueueSql.ACCEPT
-- EnqueueSql.SHARED[true].enqueueFirst.script[4]: WakeSql.NOTIFY_IF_IDLE

-- EnqueueSql.SHARED[true].explain.script[0]: EnqueueSql.SHARED[false].accept.script[0]
-- EnqueueSql.SHARED[true].explain.script[1]: EnqueueSql.READ_ISOLATION
-- EnqueueSql.SHARED[true].explain.script[2]: StoreSql.READ
-- EnqueueSql.SHARED[true].explain.script[3]: EnqueueSql.EXPLAIN

-- EnqueueSql.UNDO[0]: EnqueueSql.CALLERS[false].undo[0]
-- EnqueueSql.UNDO[1]: EnqueueSql.RELEASE

-- EnqueueSql.USE_CONTRACTS
insert into durable.contract (
  contract_key,
  name,
  version,
  payload_format,
  result_format,
  provider_safety,
  max_attempts,
  retry_initial,
  retry_maximum,
  max_age,
  attempt_offsets,
  lease_duration,
  attempt_timeout,
  notify_on_completion
)
select
  request.contract_key,
  request.name,
  request.version,
  request.payload_format,
  request.result_format,
  cast(request.provider_safety as durable.provider_safety),
  request.max_attempts,
  request.retry_initial * interval '1 microsecond',
  request.retry_maximum * interval '1 microsecond',
  request.max_age * interval '1 microsecond',
  cast(request.attempt_offsets as bigint[]),
  request.lease_duration * interval '1 microsecond',
  request.attempt_timeout * interval '1 microsecond',
  coalesce(request.notify_on_completion, false)
from (
  select durable.store.epoch_no
  from durable.store
  where (
    durable.store.store_id = cast(:store_id as uuid)
    and durable.store.active_epoch = cast(:epoch as uuid)
    and durable.store.schema_version >= 1
    and durable.store.min_writer_version <= 1
    and durable.store.min_reader_version <= durable.store.min_writer_version
    and durable.store.min_writer_version <= durable.store.schema_version
    and pg_catalog.current_setting('transaction_isolation') = 'read committed'
  )
) as ours
  cross join rows from (
    unnest(cast(
      :request_contract_key
      as bigint[]
    )),
    unnest(cast(
      :request_name
      as text[]
    )),
    unnest(cast(
      :request_version
      as text[]
    )),
    unnest(cast(
      :request_payload_format
      as text[]
    )),
    unnest(cast(
      :request_result_format
      as text[]
    )),
    unnest(cast(
      :request_provider_safety
      as text[]
    )),
    unnest(cast(
      :request_max_attempts
      as int[]
    )),
    unnest(cast(
      :request_retry_initial
      as bigint[]
    )),
    unnest(cast(
      :request_retry_maximum
      as bigint[]
    )),
    unnest(cast(
      :request_max_age
      as bigint[]
    )),
    unnest(cast(
      :request_attempt_offsets
      as text[]
    )),
    unnest(cast(
      :request_lease_duration
      as bigint[]
    )),
    unnest(cast(
      :request_attempt_timeout
      as bigint[]
    )),
    unnest(cast(
      :request_notify_on_completion
      as boolean[]
    ))
  ) as request (
    contract_key,
    name,
    version,
    payload_format,
    result_format,
    provider_safety,
    max_attempts,
    retry_initial,
    retry_maximum,
    max_age,
    attempt_offsets,
    lease_duration,
    attempt_timeout,
    notify_on_completion
  )
order by request.contract_key
on conflict
do nothing;

-- EnqueueSql.USE_SCOPES
insert into durable.scope (scope_key, scope_id)
select request.scope_key, request.scope_id
from (
  select durable.store.epoch_no
  from durable.store
  where (
    durable.store.store_id = cast(:store_id as uuid)
    and durable.store.active_epoch = cast(:epoch as uuid)
    and durable.store.schema_version >= 1
    and durable.store.min_writer_version <= 1
    and durable.store.min_reader_version <= durable.store.min_writer_version
    and durable.store.min_writer_version <= durable.store.schema_version
    and pg_catalog.current_setting('transaction_isolation') = 'read committed'
  )
) as ours
  cross join rows from (
    unnest(cast(
      :request_scope_key
      as bigint[]
    )),
    unnest(cast(
      :request_scope_id
      as text[]
    ))
  ) as request (scope_key, scope_id)
order by request.scope_key
on conflict
do nothing;

-- EnqueueSql.DIAGNOSE
select
  request.work_id,
  (
    select (durable.scope.disabled_at is not null)
    from durable.scope
    where durable.scope.scope_key = request.scope_key
  ) as is_disabled,
  (
    select (durable.scope.scope_id <> request.scope_id)
    from durable.scope
    where durable.scope.scope_key = request.scope_key
  ) as scope_collides,
  existing.work_id as existing_id,
  (existing.fingerprint in (
    request.fingerprint, cast(E'' as bytea)
  )) as is_duplicate,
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
        and durable.dispatch.work_id = existing.work_id
      )
    ),
    cast(existing.final_state as text),
    'succeeded'
  ) as existing_state,
  (request.deadline_at <= pg_catalog.clock_timestamp()) as deadline_passed
from unnest(
  cast(
    :request_work_id
    as uuid[]
  ),
  cast(
    :request_scope_key
    as bigint[]
  ),
  cast(
    :request_scope_id
    as text[]
  ),
  cast(
    :request_name
    as text[]
  ),
  cast(
    :request_idempotency_key
    as text[]
  ),
  cast(
    :request_fingerprint
    as bytea[]
  ),
  cast(
    :request_deadline_at
    as timestamp with time zone[]
  )
) with ordinality as request (
  work_id,
  scope_key,
  scope_id,
  name,
  idempotency_key,
  fingerprint,
  deadline_at,
  ordinality
)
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
    for key share skip locked
  ) as existing
    on true;

-- EnqueueSql.INSERT_CONTRACTS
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
  idempotency_window,
  retry_jitter,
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
  (request.retry_initial * interval '1 microsecond'),
  (request.retry_maximum * interval '1 microsecond'),
  (request.max_age * interval '1 microsecond'),
  cast(request.attempt_offsets as bigint[]),
  (request.lease_duration * interval '1 microsecond'),
  (request.attempt_timeout * interval '1 microsecond'),
  (request.idempotency_window * interval '1 microsecond'),
  request.retry_jitter,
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
  )
) as expected_store
  cross join unnest(
    cast(
      :request_contract_key
      as bigint[]
    ),
    cast(
      :request_name
      as text[]
    ),
    cast(
      :request_version
      as text[]
    ),
    cast(
      :request_payload_format
      as text[]
    ),
    cast(
      :request_result_format
      as text[]
    ),
    cast(
      :request_provider_safety
      as text[]
    ),
    cast(
      :request_max_attempts
      as int[]
    ),
    cast(
      :request_retry_initial
      as bigint[]
    ),
    cast(
      :request_retry_maximum
      as bigint[]
    ),
    cast(
      :request_max_age
      as bigint[]
    ),
    cast(
      :request_attempt_offsets
      as text[]
    ),
    cast(
      :request_lease_duration
      as bigint[]
    ),
    cast(
      :request_attempt_timeout
      as bigint[]
    ),
    cast(
      :request_idempotency_window
      as bigint[]
    ),
    cast(
      :request_retry_jitter
      as double precision[]
    ),
    cast(
      :request_notify_on_completion
      as boolean[]
    )
  ) with ordinality as request (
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
    idempotency_window,
    retry_jitter,
    notify_on_completion,
    ordinality
  )
order by request.contract_key
on conflict
do nothing;

-- EnqueueSql.INSERT_SCOPES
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
  )
) as expected_store
  cross join unnest(cast(
    :request_scope_key
    as bigint[]
  ), cast(
    :request_scope_id
    as text[]
  )) with ordinality as request (scope_key, scope_id, ordinality)
order by request.scope_key
on conflict
do nothing;

-- EnqueueSql.JOINED.diagnose[0]
SAVEPOINT durable_enqueue;

-- EnqueueSql.JOINED.diagnose[1]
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
  ),
  case
    when pg_catalog.current_setting('transaction_isolation') <> 'read committed' then durable.require_current_snapshot(cast(
      :scopes
      as bigint[]
    ))
  end;

-- EnqueueSql.JOINED.diagnose[2]: StoreSql.READ
-- EnqueueSql.JOINED.diagnose[3]: PlannerSql.OVERRIDE
-- EnqueueSql.JOINED.diagnose[4]: EnqueueSql.DIAGNOSE
-- EnqueueSql.JOINED.diagnose[5]: PlannerSql.RESTORE
-- EnqueueSql.JOINED.diagnose[6]
select pg_catalog.set_config(
  'durable.scopes',
  coalesce(
    pg_catalog.current_setting('durable.callers_scopes', true),
    ''
  ),
  true
);

-- EnqueueSql.JOINED.diagnose[7]
RELEASE SAVEPOINT durable_enqueue;

-- EnqueueSql.JOINED.insertDelayed[0]: EnqueueSql.JOINED.diagnose[0]
-- EnqueueSql.JOINED.insertDelayed[1]: EnqueueSql.JOINED.diagnose[1]
-- EnqueueSql.JOINED.insertDelayed[2]: InsertJobsSql.BATCH
-- EnqueueSql.JOINED.insertDelayed[3]
select pg_catalog.set_config(
  'durable.scopes',
  coalesce(
    pg_catalog.current_setting('durable.callers_scopes', true),
    ''
  ),
  true
);

-- EnqueueSql.JOINED.insertDelayed[4]: EnqueueSql.JOINED.diagnose[7]

-- EnqueueSql.JOINED.insertDue[0]: EnqueueSql.JOINED.diagnose[0]
-- EnqueueSql.JOINED.insertDue[1]: EnqueueSql.JOINED.diagnose[1]
-- EnqueueSql.JOINED.insertDue[2]: InsertJobsSql.BATCH
-- EnqueueSql.JOINED.insertDue[3]: EnqueueSql.WAKE
-- EnqueueSql.JOINED.insertDue[4]
select pg_catalog.set_config(
  'durable.scopes',
  coalesce(
    pg_catalog.current_setting('durable.callers_scopes', true),
    ''
  ),
  true
);

-- EnqueueSql.JOINED.insertDue[5]: EnqueueSql.JOINED.diagnose[7]

-- EnqueueSql.JOINED.insertFirstDelayed[0]: EnqueueSql.JOINED.diagnose[0]
-- EnqueueSql.JOINED.insertFirstDelayed[1]: EnqueueSql.JOINED.diagnose[1]
-- EnqueueSql.JOINED.insertFirstDelayed[2]: EnqueueSql.INSERT_SCOPES
-- EnqueueSql.JOINED.insertFirstDelayed[3]: EnqueueSql.INSERT_CONTRACTS
-- EnqueueSql.JOINED.insertFirstDelayed[4]: InsertJobsSql.BATCH
-- EnqueueSql.JOINED.insertFirstDelayed[5]
select pg_catalog.set_config(
  'durable.scopes',
  coalesce(
    pg_catalog.current_setting('durable.callers_scopes', true),
    ''
  ),
  true
);

-- EnqueueSql.JOINED.insertFirstDelayed[6]: EnqueueSql.JOINED.diagnose[7]

-- EnqueueSql.JOINED.insertFirstDue[0]: EnqueueSql.JOINED.diagnose[0]
-- EnqueueSql.JOINED.insertFirstDue[1]: EnqueueSql.JOINED.diagnose[1]
-- EnqueueSql.JOINED.insertFirstDue[2]: EnqueueSql.INSERT_SCOPES
-- EnqueueSql.JOINED.insertFirstDue[3]: EnqueueSql.INSERT_CONTRACTS
-- EnqueueSql.JOINED.insertFirstDue[4]: InsertJobsSql.BATCH
-- EnqueueSql.JOINED.insertFirstDue[5]: EnqueueSql.WAKE
-- EnqueueSql.JOINED.insertFirstDue[6]
select pg_catalog.set_config(
  'durable.scopes',
  coalesce(
    pg_catalog.current_setting('durable.callers_scopes', true),
    ''
  ),
  true
);

-- EnqueueSql.JOINED.insertFirstDue[7]: EnqueueSql.JOINED.diagnose[7]

-- EnqueueSql.JOINED.insertSingle[0]: EnqueueSql.JOINED.diagnose[0]
-- EnqueueSql.JOINED.insertSingle[1]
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
    '{' || :single_scope_key || '}',
    true
  ),
  pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697),
  pg_catalog.pg_advisory_xact_lock_shared(:single_scope_key),
  case
    when pg_catalog.current_setting('transaction_isolation') <> 'read committed' then durable.require_current_snapshot(array[:single_scope_key])
  end;

-- EnqueueSql.JOINED.insertSingle[2]: InsertJobsSql.SINGLE
-- EnqueueSql.JOINED.insertSingle[3]
select
  case
    when :is_due then (
      select pg_catalog.pg_notify(
        'durable_work',
        cast(chosen.worker_id as varchar)
      )
      from (
        select durable.worker.worker_id
        from durable.worker
        where (
          durable.worker.idle_until > pg_catalog.statement_timestamp()
          and :single_name = any (
            durable.worker.contracts
          )
        )
        order by pg_catalog.random()
        fetch next 1 rows only
      ) as chosen
    )
  end,
  pg_catalog.set_config(
    'durable.scopes',
    coalesce(
      pg_catalog.current_setting('durable.callers_scopes', true),
      ''
    ),
    true
  );

-- EnqueueSql.JOINED.insertSingle[4]: EnqueueSql.JOINED.diagnose[7]

-- EnqueueSql.JOINED.preamble: EnqueueSql.JOINED.diagnose[1]
-- EnqueueSql.OWN.diagnose[0]
select
  pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
  pg_catalog.set_config('enable_seqscan', 'off', true),
  pg_catalog.set_config('enable_bitmapscan', 'off', true),
  pg_catalog.set_config('enable_hashjoin', 'off', true),
  pg_catalog.set_config('enable_mergejoin', 'off', true),
  pg_catalog.set_config('enable_material', 'off', true),
  pg_catalog.set_config('enable_memoize', 'off', true),
  pg_catalog.set_config('max_parallel_workers_per_gather', '0', true),
  pg_catalog.set_config('jit', 'off', true),
  (case
    when pg_catalog.current_setting('synchronous_commit') in (
      'on', 'remote_apply'
    ) then pg_catalog.current_setting('synchronous_commit')
    else pg_catalog.set_config('synchronous_commit', 'on', true)
  end || pg_catalog.set_config('client_min_messages', 'warning', true)),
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
  ),
  case
    when pg_catalog.current_setting('transaction_isolation') <> 'read committed' then durable.require_current_snapshot(cast(
      :scopes
      as bigint[]
    ))
  end;

-- EnqueueSql.OWN.diagnose[1]: StoreSql.READ
-- EnqueueSql.OWN.diagnose[2]: EnqueueSql.DIAGNOSE

-- EnqueueSql.OWN.insertDelayed[0]: EnqueueSql.OWN.diagnose[0]
-- EnqueueSql.OWN.insertDelayed[1]: InsertJobsSql.BATCH

-- EnqueueSql.OWN.insertDue[0]: EnqueueSql.OWN.diagnose[0]
-- EnqueueSql.OWN.insertDue[1]: InsertJobsSql.BATCH
-- EnqueueSql.OWN.insertDue[2]: EnqueueSql.WAKE

-- EnqueueSql.OWN.insertFirstDelayed[0]: EnqueueSql.OWN.diagnose[0]
-- EnqueueSql.OWN.insertFirstDelayed[1]: EnqueueSql.INSERT_SCOPES
-- EnqueueSql.OWN.insertFirstDelayed[2]: EnqueueSql.INSERT_CONTRACTS
-- EnqueueSql.OWN.insertFirstDelayed[3]: InsertJobsSql.BATCH

-- EnqueueSql.OWN.insertFirstDue[0]: EnqueueSql.OWN.diagnose[0]
-- EnqueueSql.OWN.insertFirstDue[1]: EnqueueSql.INSERT_SCOPES
-- EnqueueSql.OWN.insertFirstDue[2]: EnqueueSql.INSERT_CONTRACTS
-- EnqueueSql.OWN.insertFirstDue[3]: InsertJobsSql.BATCH
-- EnqueueSql.OWN.insertFirstDue[4]: EnqueueSql.WAKE

-- EnqueueSql.OWN.insertSingle[0]
select
  pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
  pg_catalog.set_config('enable_seqscan', 'off', true),
  pg_catalog.set_config('enable_bitmapscan', 'off', true),
  pg_catalog.set_config('enable_hashjoin', 'off', true),
  pg_catalog.set_config('enable_mergejoin', 'off', true),
  pg_catalog.set_config('enable_material', 'off', true),
  pg_catalog.set_config('enable_memoize', 'off', true),
  pg_catalog.set_config('max_parallel_workers_per_gather', '0', true),
  pg_catalog.set_config('jit', 'off', true),
  (case
    when pg_catalog.current_setting('synchronous_commit') in (
      'on', 'remote_apply'
    ) then pg_catalog.current_setting('synchronous_commit')
    else pg_catalog.set_config('synchronous_commit', 'on', true)
  end || pg_catalog.set_config('client_min_messages', 'warning', true)),
  pg_catalog.set_config(
    'durable.scopes',
    '{' || :single_scope_key || '}',
    true
  ),
  pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697),
  pg_catalog.pg_advisory_xact_lock_shared(:single_scope_key),
  case
    when pg_catalog.current_setting('transaction_isolation') <> 'read committed' then durable.require_current_snapshot(array[:single_scope_key])
  end;

-- EnqueueSql.OWN.insertSingle[1]: InsertJobsSql.SINGLE
-- EnqueueSql.OWN.insertSingle[2]
select case
  when :is_due then (
    select pg_catalog.pg_notify(
      'durable_work',
      cast(chosen.worker_id as varchar)
    )
    from (
      select durable.worker.worker_id
      from durable.worker
      where (
        durable.worker.idle_until > pg_catalog.statement_timestamp()
        and :single_name = any (
          durable.worker.contracts
        )
      )
      order by pg_catalog.random()
      fetch next 1 rows only
    ) as chosen
  )
end;

-- EnqueueSql.OWN.preamble: EnqueueSql.OWN.diagnose[0]
-- EnqueueSql.SAVEPOINT.release: EnqueueSql.JOINED.diagnose[7]
-- EnqueueSql.SAVEPOINT.rollback
ROLLBACK TO SAVEPOINT durable_enqueue;

-- EnqueueSql.SAVEPOINT.set: EnqueueSql.JOINED.diagnose[0]
-- EnqueueSql.SHARED.diagnose[0]
select
  pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
  pg_catalog.set_config('enable_seqscan', 'off', true),
  pg_catalog.set_config('enable_bitmapscan', 'off', true),
  pg_catalog.set_config('enable_hashjoin', 'off', true),
  pg_catalog.set_config('enable_mergejoin', 'off', true),
  pg_catalog.set_config('enable_material', 'off', true),
  pg_catalog.set_config('enable_memoize', 'off', true),
  pg_catalog.set_config('max_parallel_workers_per_gather', '0', true),
  pg_catalog.set_config('jit', 'off', true),
  (case
    when pg_catalog.current_setting('synchronous_commit') in (
      'on', 'remote_apply'
    ) then pg_catalog.current_setting('synchronous_commit')
    else pg_catalog.set_config('synchronous_commit', 'on', true)
  end || pg_catalog.set_config('client_min_messages', 'warning', true)),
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
  ),
  case
    when pg_catalog.current_setting('transaction_isolation') <> 'read committed' then durable.require_current_snapshot(cast(
      :scopes
      as bigint[]
    ))
  end;

-- EnqueueSql.SHARED.diagnose[1]: StoreSql.READ
-- EnqueueSql.SHARED.diagnose[2]: EnqueueSql.DIAGNOSE

-- EnqueueSql.SHARED.insertDelayed[0]: EnqueueSql.SHARED.diagnose[0]
-- EnqueueSql.SHARED.insertDelayed[1]: InsertJobsSql.BATCH

-- EnqueueSql.SHARED.insertDue[0]: EnqueueSql.SHARED.diagnose[0]
-- EnqueueSql.SHARED.insertDue[1]: InsertJobsSql.BATCH
-- EnqueueSql.SHARED.insertDue[2]: EnqueueSql.WAKE

-- EnqueueSql.SHARED.insertFirstDelayed[0]: EnqueueSql.SHARED.diagnose[0]
-- EnqueueSql.SHARED.insertFirstDelayed[1]: EnqueueSql.INSERT_SCOPES
-- EnqueueSql.SHARED.insertFirstDelayed[2]: EnqueueSql.INSERT_CONTRACTS
-- EnqueueSql.SHARED.insertFirstDelayed[3]: InsertJobsSql.BATCH

-- EnqueueSql.SHARED.insertFirstDue[0]: EnqueueSql.SHARED.diagnose[0]
-- EnqueueSql.SHARED.insertFirstDue[1]: EnqueueSql.INSERT_SCOPES
-- EnqueueSql.SHARED.insertFirstDue[2]: EnqueueSql.INSERT_CONTRACTS
-- EnqueueSql.SHARED.insertFirstDue[3]: InsertJobsSql.BATCH
-- EnqueueSql.SHARED.insertFirstDue[4]: EnqueueSql.WAKE

-- EnqueueSql.SHARED.insertSingle[0]
select
  pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
  pg_catalog.set_config('enable_seqscan', 'off', true),
  pg_catalog.set_config('enable_bitmapscan', 'off', true),
  pg_catalog.set_config('enable_hashjoin', 'off', true),
  pg_catalog.set_config('enable_mergejoin', 'off', true),
  pg_catalog.set_config('enable_material', 'off', true),
  pg_catalog.set_config('enable_memoize', 'off', true),
  pg_catalog.set_config('max_parallel_workers_per_gather', '0', true),
  pg_catalog.set_config('jit', 'off', true),
  (case
    when pg_catalog.current_setting('synchronous_commit') in (
      'on', 'remote_apply'
    ) then pg_catalog.current_setting('synchronous_commit')
    else pg_catalog.set_config('synchronous_commit', 'on', true)
  end || pg_catalog.set_config('client_min_messages', 'warning', true)),
  pg_catalog.set_config('lock_timeout', '20ms', true),
  pg_catalog.set_config(
    'durable.scopes',
    '{' || :single_scope_key || '}',
    true
  ),
  pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697),
  pg_catalog.pg_advisory_xact_lock_shared(:single_scope_key),
  case
    when pg_catalog.current_setting('transaction_isolation') <> 'read committed' then durable.require_current_snapshot(array[:single_scope_key])
  end;

-- EnqueueSql.SHARED.insertSingle[1]: InsertJobsSql.SINGLE
-- EnqueueSql.SHARED.insertSingle[2]
select case
  when :is_due then (
    select pg_catalog.pg_notify(
      'durable_work',
      cast(chosen.worker_id as varchar)
    )
    from (
      select durable.worker.worker_id
      from durable.worker
      where (
        durable.worker.idle_until > pg_catalog.statement_timestamp()
        and :single_name = any (
          durable.worker.contracts
        )
      )
      order by pg_catalog.random()
      fetch next 1 rows only
    ) as chosen
  )
end;

-- EnqueueSql.SHARED.preamble: EnqueueSql.SHARED.diagnose[0]
-- EnqueueSql.WAKE
select pg_catalog.pg_notify(
  'durable_work',
  cast(chosen.worker_id as varchar)
)
from
  (
    select
      contract_name,
      count(*) as jobs
    from unnest(cast(
      :request_name
      as text[]
    )) as given (contract_name)
    group by contract_name
  ) as wanted,
  lateral (
    select durable.worker.worker_id
    from durable.worker
    where (
      durable.worker.idle_until > pg_catalog.statement_timestamp()
      and contract_name = any (
        durable.worker.contracts
      )
    )
    order by pg_catalog.random()
    fetch next wanted.jobs rows only
  ) as chosen;

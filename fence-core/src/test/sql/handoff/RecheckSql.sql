-- RecheckSql.BEGIN_FILE[0]: RecheckSql.LOCK_EPOCH
-- RecheckSql.BEGIN_FILE[1]: RecheckSql.CONFIGURE
-- RecheckSql.BEGIN_FILE[2]: StoreSql.READ
-- RecheckSql.BEGIN_FILE[3]: RecheckSql.CHECK_SERVER
-- RecheckSql.BEGIN_FILE[4]: RecheckSql.READ_PAUSE
-- RecheckSql.BEGIN_FILE[5]: RecheckSql.RECORD_FILE

-- RecheckSql.CHECK_SERVER
select
  (case
    when pg_catalog.current_setting('synchronous_commit') in (
      'on', 'remote_apply'
    ) then ''
    else pg_catalog.set_config('synchronous_commit', 'on', true)
  end || pg_catalog.set_config('client_min_messages', 'warning', true)),
  durable.check_server();

-- RecheckSql.CHECK_STORE[0]: RecheckSql.LOCK_EPOCH
-- RecheckSql.CHECK_STORE[1]: RecheckSql.CONFIGURE
-- RecheckSql.CHECK_STORE[2]: StoreSql.READ
-- RecheckSql.CHECK_STORE[3]: RecheckSql.CHECK_SERVER
-- RecheckSql.CHECK_STORE[4]: RecheckSql.READ_PAUSE

-- RecheckSql.CONFIGURE
select
  pg_catalog.set_config('durable.scopes', :scopes, true),
  pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
  pg_catalog.set_config('enable_seqscan', 'off', true),
  pg_catalog.set_config('enable_bitmapscan', 'off', true),
  pg_catalog.set_config('enable_hashjoin', 'off', true),
  pg_catalog.set_config('enable_mergejoin', 'off', true),
  pg_catalog.set_config('enable_material', 'off', true),
  pg_catalog.set_config('enable_memoize', 'off', true),
  pg_catalog.set_config('max_parallel_workers_per_gather', '0', true),
  pg_catalog.set_config('jit', 'off', true);

-- RecheckSql.LOCK_EPOCH
select
  pg_catalog.set_config('lock_timeout', '1s', true),
  pg_catalog.pg_advisory_xact_lock_shared(7521414230330205697);

-- RecheckSql.READ_PAUSE
select allot_claims.wait_seconds
from durable.allot_claims(
  cast(
    :contract
    as text[]
  ),
  cast(
    :contracts
    as bigint[]
  ),
  cast(
    :scope_keys
    as bigint[]
  ),
  0,
  0
)
where allot_claims.reason = 'paused';

-- RecheckSql.READ_REFUSALS
select
  job.ordinality,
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
  (pg_catalog.current_setting('transaction_read_only') = 'off') as is_primary,
  (h.handoff_id is not null) as is_recorded
from (
  select durable.scope.disabled_at
  from durable.scope
  where durable.scope.scope_key = :scope_key
) as s
  cross join unnest(cast(
    :job_work_id
    as uuid[]
  ), cast(
    :job_generation
    as int[]
  ), cast(
    :job_handoff_id
    as bigint[]
  )) with ordinality as job (work_id, generation, handoff_id, ordinality)
  left outer join lateral (
    select durable.work.work_id, durable.work.final_state
    from durable.work
    where (
      durable.work.scope_key = :scope_key
      and durable.work.work_id = job.work_id
      and true
    )
    offset 0 rows
  ) as w
    on true
  left outer join lateral (
    select
      (
        durable.dispatch.state = cast('leased' as durable.dispatch_state)
        and durable.dispatch.lease_generation = job.generation
        and durable.dispatch.lease_owner is not distinct from cast(:lease_owner as uuid)
      ) as matches_claim,
      durable.dispatch.may_send,
      durable.dispatch.cancel_requested_at,
      durable.dispatch.lease_expires_at,
      durable.dispatch.deadline_at
    from durable.dispatch
    where (
      durable.dispatch.scope_key = :scope_key
      and durable.dispatch.work_id = job.work_id
      and true
    )
    offset 0 rows
  ) as d
    on true
  left outer join lateral (
    select durable.permit.state
    from durable.permit
    where (
      durable.permit.scope_key = :scope_key
      and durable.permit.work_id = job.work_id
      and durable.permit.lease_generation = job.generation
    )
    offset 0 rows
  ) as p
    on true
  left outer join lateral (
    select durable.handoff.handoff_id
    from durable.handoff
    where (
      durable.handoff.scope_key = :scope_key
      and durable.handoff.work_id = job.work_id
      and (durable.handoff.lease_generation, durable.handoff.handoff_id) = (job.generation, job.handoff_id)
    )
    offset 0 rows
  ) as h
    on true;

-- RecheckSql.RECHECK[0]: RecheckSql.LOCK_EPOCH
-- RecheckSql.RECHECK[1]: RecheckSql.CONFIGURE
-- RecheckSql.RECHECK[2]: StoreSql.READ
-- RecheckSql.RECHECK[3]: RecheckSql.READ_REFUSALS

-- RecheckSql.RECHECK_FILE[0]: RecheckSql.LOCK_EPOCH
-- RecheckSql.RECHECK_FILE[1]: RecheckSql.CONFIGURE
-- RecheckSql.RECHECK_FILE[2]: StoreSql.READ
-- RecheckSql.RECHECK_FILE[3]: RecheckSql.CHECK_SERVER
-- RecheckSql.RECHECK_FILE[4]: RecheckSql.READ_PAUSE
-- RecheckSql.RECHECK_FILE[5]: RecheckSql.READ_REFUSALS

-- RecheckSql.RECORD_FILE
with
  checked as materialized (
    select
      job.work_id,
      job.generation,
      job.handoff_id,
      job.ordinality,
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
      (pg_catalog.current_setting('transaction_read_only') = 'off') as is_primary,
      (h.handoff_id is not null) as is_recorded,
      f.file_id
    from (
      select durable.scope.disabled_at
      from durable.scope
      where durable.scope.scope_key = :scope_key
    ) as s
      cross join unnest(cast(
        :job_work_id
        as uuid[]
      ), cast(
        :job_generation
        as int[]
      ), cast(
        :job_handoff_id
        as bigint[]
      )) with ordinality as job (work_id, generation, handoff_id, ordinality)
      left outer join lateral (
        select durable.work.work_id, durable.work.final_state
        from durable.work
        where (
          durable.work.scope_key = :scope_key
          and durable.work.work_id = job.work_id
          and true
        )
        offset 0 rows
      ) as w
        on true
      left outer join lateral (
        select
          (
            durable.dispatch.state = cast('leased' as durable.dispatch_state)
            and durable.dispatch.lease_generation = job.generation
            and durable.dispatch.lease_owner is not distinct from cast(:lease_owner as uuid)
          ) as matches_claim,
          durable.dispatch.may_send,
          durable.dispatch.cancel_requested_at,
          durable.dispatch.lease_expires_at,
          durable.dispatch.deadline_at
        from durable.dispatch
        where (
          durable.dispatch.scope_key = :scope_key
          and durable.dispatch.work_id = job.work_id
          and true
        )
        offset 0 rows
        for key share skip locked
      ) as d
        on true
      left outer join lateral (
        select durable.permit.state
        from durable.permit
        where (
          durable.permit.scope_key = :scope_key
          and durable.permit.work_id = job.work_id
          and durable.permit.lease_generation = job.generation
        )
        offset 0 rows
      ) as p
        on true
      left outer join lateral (
        select durable.handoff.handoff_id
        from durable.handoff
        where (
          durable.handoff.scope_key = :scope_key
          and durable.handoff.work_id = job.work_id
          and (durable.handoff.lease_generation, durable.handoff.handoff_id) = (job.generation, job.handoff_id)
        )
        offset 0 rows
      ) as h
        on true
      left outer join lateral (
        select durable.handoff.file_id
        from durable.handoff
        where (
          durable.handoff.scope_key = :scope_key
          and durable.handoff.work_id = job.work_id
          and (durable.handoff.lease_generation, durable.handoff.handoff_id) = (job.generation, 0)
        )
        offset 0 rows
      ) as f
        on true
  ),
  recorded as (
    insert into durable.handoff (
      scope_key,
      work_id,
      lease_generation,
      handoff_id,
      file_id,
      members
    )
    select
      :scope_key,
      checked.work_id,
      checked.generation,
      0,
      cast(:file as uuid),
      case
        when checked.ordinality = 1 then cast(
          :members
          as uuid[]
        )
      end
    from checked
    where (
      not exists (
        select 1 as one
        from checked
        where (
          checked.refusal is not null
          or not (checked.is_recorded)
          or checked.file_id is not null
        )
      )
      and (
        select durable.store.epoch_no
        from durable.store
        where (
          durable.store.store_id = cast(:store_id as uuid)
          and durable.store.active_epoch = cast(:epoch as uuid)
          and durable.store.schema_version >= 3
          and durable.store.min_writer_version <= 3
        )
      ) is not null
      and not exists (
        select allot_claims.wait_seconds
        from durable.allot_claims(
          cast(
            :contract
            as text[]
          ),
          cast(
            :contracts
            as bigint[]
          ),
          cast(
            :scope_keys
            as bigint[]
          ),
          0,
          0
        )
        where allot_claims.reason = 'paused'
      )
    )
    returning 1
  )
select
  checked.ordinality,
  checked.refusal,
  checked.is_primary,
  checked.is_recorded,
  case
    when exists (
      select 1 as one
      from recorded
    ) then cast(:file as uuid)
    else checked.file_id
  end as recorded_file
from checked;

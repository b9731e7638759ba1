-- JobSql.ACCEPT_ALL[0]
select pg_catalog.set_config(
  'durable.accepted_jobs',
  cast(cast(
    :work_ids
    as uuid[]
  ) as varchar),
  true
);

-- JobSql.DELETE_CALLBACKS[0]
delete from durable.completion_event
using unnest(cast(
  :bound_scope_key
  as bigint[]
), cast(
  :bound_work_id
  as uuid[]
)) with ordinality as bound (scope_key, work_id, ordinality)
where (
  (durable.completion_event.scope_key = any (array [bound.scope_key]))
  and durable.completion_event.work_id = bound.work_id
  and ((bound.work_id in (
    select pg_catalog.unnest(cast(
      coalesce(
        pg_catalog.current_setting('durable.accepted_jobs', true),
        ''
      )
      as uuid[]
    ))
  )) is true)
);

-- JobSql.DELETE_CONFLICTS[0]
delete from durable.conflict
using unnest(cast(
  :bound_scope_key
  as bigint[]
), cast(
  :bound_work_id
  as uuid[]
), cast(
  :bound_kind
  as text[]
)) with ordinality as bound (scope_key, work_id, kind, ordinality)
where (
  (durable.conflict.scope_key = any (array [bound.scope_key]))
  and durable.conflict.work_id = bound.work_id
  and durable.conflict.kind = bound.kind
  and ((bound.work_id in (
    select pg_catalog.unnest(cast(
      coalesce(
        pg_catalog.current_setting('durable.accepted_jobs', true),
        ''
      )
      as uuid[]
    ))
  )) is true)
);

-- JobSql.DELETE_DISPATCH[0]
delete from durable.dispatch
using unnest(cast(
  :bound_scope_key
  as bigint[]
), cast(
  :bound_work_id
  as uuid[]
)) with ordinality as bound (scope_key, work_id, ordinality)
where (
  (durable.dispatch.scope_key = any (array [bound.scope_key]))
  and durable.dispatch.work_id = bound.work_id
  and ((bound.work_id in (
    select pg_catalog.unnest(cast(
      coalesce(
        pg_catalog.current_setting('durable.accepted_jobs', true),
        ''
      )
      as uuid[]
    ))
  )) is true)
);

-- JobSql.DELETE_MATCHED[0]
delete from durable.unmatched_outcome
using unnest(cast(
  :bound_scope_key
  as bigint[]
), cast(
  :bound_id
  as uuid[]
), cast(
  :bound_work_id
  as uuid[]
)) with ordinality as bound (scope_key, id, work_id, ordinality)
where (
  (durable.unmatched_outcome.scope_key = any (array [bound.scope_key]))
  and durable.unmatched_outcome.id = bound.id
  and ((bound.work_id in (
    select pg_catalog.unnest(cast(
      coalesce(
        pg_catalog.current_setting('durable.accepted_jobs', true),
        ''
      )
      as uuid[]
    ))
  )) is true)
);

-- JobSql.DROP_HANDED_OFF
select cast(
  pg_catalog.set_config(
    'durable.accepted_jobs',
    array(select pg_catalog.unnest(cast(
      coalesce(
        pg_catalog.current_setting('durable.accepted_jobs', true),
        ''
      )
      as uuid[]
    ))
    except
    select bound.work_id
    from
      unnest(cast(
        :bound_scope_key
        as bigint[]
      ), cast(
        :bound_work_id
        as uuid[]
      ), cast(
        :bound_lease_generation
        as int[]
      )) with ordinality as bound (scope_key, work_id, lease_generation, ordinality),
      lateral (
        select 1 as one
        from durable.handoff
        where (
          durable.handoff.scope_key = bound.scope_key
          and durable.handoff.work_id = bound.work_id
          and durable.handoff.lease_generation = bound.lease_generation
          and not (durable.handoff.awaits_file)
        )
        fetch next 1 rows only
      ) as h
    )::text,
    true
  )
  as uuid[]
) as accepted;

-- JobSql.INSERT_CALLBACKS[0]
insert into durable.completion_event (scope_key, work_id, contract_key, revision)
select bound.scope_key, bound.work_id, bound.contract_key, bound.revision
from unnest(cast(
  :bound_scope_key
  as bigint[]
), cast(
  :bound_work_id
  as uuid[]
), cast(
  :bound_contract_key
  as bigint[]
), cast(
  :bound_revision
  as int[]
)) with ordinality as bound (
  scope_key,
  work_id,
  contract_key,
  revision,
  ordinality
)
where ((bound.work_id in (
  select pg_catalog.unnest(cast(
    coalesce(
      pg_catalog.current_setting('durable.accepted_jobs', true),
      ''
    )
    as uuid[]
  ))
)) is true);

-- JobSql.INSERT_CONFLICTS[0]
insert into durable.conflict (scope_key, work_id, entry, kind)
select bound.scope_key, bound.work_id, bound.entry, bound.kind
from unnest(cast(
  :bound_scope_key
  as bigint[]
), cast(
  :bound_work_id
  as uuid[]
), cast(
  :bound_entry
  as int[]
), cast(
  :bound_kind
  as text[]
)) with ordinality as bound (
  scope_key,
  work_id,
  entry,
  kind,
  ordinality
)
where ((bound.work_id in (
  select pg_catalog.unnest(cast(
    coalesce(
      pg_catalog.current_setting('durable.accepted_jobs', true),
      ''
    )
    as uuid[]
  ))
)) is true)
on conflict
do nothing;

-- JobSql.INSERT_DISPATCH[0]
insert into durable.dispatch (
  scope_key,
  work_id,
  contract_key,
  state,
  reason,
  revision,
  failover_no,
  enqueue_failover_no,
  lease_generation,
  lost_generation,
  lease_owner,
  leased_at,
  lease_expires_at,
  attempt,
  lost_lease_count,
  decode_failure_count,
  reconcile_count,
  rank,
  due_at,
  not_before,
  deadline_at,
  retry_until,
  reconcile_at,
  awaited_worker,
  quiet_since,
  cancel_requested_at,
  rejected,
  effect,
  may_send,
  blocked,
  has_outcome,
  reference,
  repeat_until,
  failover_id
)
select
  bound.scope_key,
  bound.work_id,
  bound.contract_key,
  cast(bound.state as durable.dispatch_state),
  cast(bound.reason as durable.suspend_reason),
  bound.revision,
  bound.failover_no,
  bound.enqueue_failover_no,
  bound.lease_generation,
  bound.lost_generation,
  bound.lease_owner,
  bound.leased_at,
  bound.lease_expires_at,
  bound.attempt,
  bound.lost_lease_count,
  bound.decode_failure_count,
  bound.reconcile_count,
  bound.rank,
  bound.due_at,
  bound.not_before,
  bound.deadline_at,
  bound.retry_until,
  bound.reconcile_at,
  bound.awaited_worker,
  bound.quiet_since,
  bound.cancel_requested_at,
  bound.rejected,
  cast(bound.effect as durable.effect),
  bound.may_send,
  bound.blocked,
  bound.has_outcome,
  bound.reference,
  bound.repeat_until,
  bound.failover_id
from unnest(
  cast(
    :bound_scope_key
    as bigint[]
  ),
  cast(
    :bound_work_id
    as uuid[]
  ),
  cast(
    :bound_contract_key
    as bigint[]
  ),
  cast(
    :bound_state
    as text[]
  ),
  cast(
    :bound_reason
    as text[]
  ),
  cast(
    :bound_revision
    as int[]
  ),
  cast(
    :bound_failover_no
    as int[]
  ),
  cast(
    :bound_enqueue_failover_no
    as int[]
  ),
  cast(
    :bound_lease_generation
    as int[]
  ),
  cast(
    :bound_lost_generation
    as int[]
  ),
  cast(
    :bound_lease_owner
    as uuid[]
  ),
  cast(
    :bound_leased_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_lease_expires_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_attempt
    as int[]
  ),
  cast(
    :bound_lost_lease_count
    as smallint[]
  ),
  cast(
    :bound_decode_failure_count
    as smallint[]
  ),
  cast(
    :bound_reconcile_count
    as smallint[]
  ),
  cast(
    :bound_rank
    as smallint[]
  ),
  cast(
    :bound_due_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_not_before
    as timestamp with time zone[]
  ),
  cast(
    :bound_deadline_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_retry_until
    as timestamp with time zone[]
  ),
  cast(
    :bound_reconcile_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_awaited_worker
    as uuid[]
  ),
  cast(
    :bound_quiet_since
    as timestamp with time zone[]
  ),
  cast(
    :bound_cancel_requested_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_rejected
    as boolean[]
  ),
  cast(
    :bound_effect
    as text[]
  ),
  cast(
    :bound_may_send
    as boolean[]
  ),
  cast(
    :bound_blocked
    as boolean[]
  ),
  cast(
    :bound_has_outcome
    as boolean[]
  ),
  cast(
    :bound_reference
    as text[]
  ),
  cast(
    :bound_repeat_until
    as timestamp with time zone[]
  ),
  cast(
    :bound_failover_id
    as int[]
  )
) with ordinality as bound (
  scope_key,
  work_id,
  contract_key,
  state,
  reason,
  revision,
  failover_no,
  enqueue_failover_no,
  lease_generation,
  lost_generation,
  lease_owner,
  leased_at,
  lease_expires_at,
  attempt,
  lost_lease_count,
  decode_failure_count,
  reconcile_count,
  rank,
  due_at,
  not_before,
  deadline_at,
  retry_until,
  reconcile_at,
  awaited_worker,
  quiet_since,
  cancel_requested_at,
  rejected,
  effect,
  may_send,
  blocked,
  has_outcome,
  reference,
  repeat_until,
  failover_id,
  ordinality
)
where ((bound.work_id in (
  select pg_catalog.unnest(cast(
    coalesce(
      pg_catalog.current_setting('durable.accepted_jobs', true),
      ''
    )
    as uuid[]
  ))
)) is true);

-- JobSql.INSERT_EVENTS[0]
insert into durable.work_event (
  scope_key,
  work_id,
  recorded_at,
  lease_generation,
  event,
  code,
  actor,
  reason
)
select
  bound.scope_key,
  bound.work_id,
  bound.recorded_at,
  bound.lease_generation,
  bound.event,
  bound.code,
  bound.actor,
  bound.reason
from unnest(
  cast(
    :bound_scope_key
    as bigint[]
  ),
  cast(
    :bound_work_id
    as uuid[]
  ),
  cast(
    :bound_recorded_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_lease_generation
    as int[]
  ),
  cast(
    :bound_event
    as text[]
  ),
  cast(
    :bound_code
    as text[]
  ),
  cast(
    :bound_actor
    as text[]
  ),
  cast(
    :bound_reason
    as text[]
  )
) with ordinality as bound (
  scope_key,
  work_id,
  recorded_at,
  lease_generation,
  event,
  code,
  actor,
  reason,
  ordinality
)
where ((bound.work_id in (
  select pg_catalog.unnest(cast(
    coalesce(
      pg_catalog.current_setting('durable.accepted_jobs', true),
      ''
    )
    as uuid[]
  ))
)) is true);

-- JobSql.INSERT_OUTCOMES[0]
insert into durable.outcome (
  scope_key,
  work_id,
  entry,
  kind,
  source,
  lease_generation,
  revision,
  reference,
  code,
  result,
  amount,
  failover_id,
  provider_safety,
  destination,
  window_start,
  window_end
)
select
  bound.scope_key,
  bound.work_id,
  bound.entry,
  cast(bound.kind as durable.fact_kind),
  bound.source,
  bound.lease_generation,
  bound.revision,
  bound.reference,
  bound.code,
  bound.result,
  bound.amount,
  bound.failover_id,
  cast(bound.provider_safety as durable.provider_safety),
  bound.destination,
  bound.window_start,
  bound.window_end
from unnest(
  cast(
    :bound_scope_key
    as bigint[]
  ),
  cast(
    :bound_work_id
    as uuid[]
  ),
  cast(
    :bound_entry
    as int[]
  ),
  cast(
    :bound_kind
    as text[]
  ),
  cast(
    :bound_source
    as text[]
  ),
  cast(
    :bound_lease_generation
    as int[]
  ),
  cast(
    :bound_revision
    as int[]
  ),
  cast(
    :bound_reference
    as text[]
  ),
  cast(
    :bound_code
    as text[]
  ),
  cast(
    :bound_result
    as bytea[]
  ),
  cast(
    :bound_amount
    as bytea[]
  ),
  cast(
    :bound_failover_id
    as int[]
  ),
  cast(
    :bound_provider_safety
    as text[]
  ),
  cast(
    :bound_destination
    as text[]
  ),
  cast(
    :bound_window_start
    as timestamp with time zone[]
  ),
  cast(
    :bound_window_end
    as timestamp with time zone[]
  )
) with ordinality as bound (
  scope_key,
  work_id,
  entry,
  kind,
  source,
  lease_generation,
  revision,
  reference,
  code,
  result,
  amount,
  failover_id,
  provider_safety,
  destination,
  window_start,
  window_end,
  ordinality
)
where ((bound.work_id in (
  select pg_catalog.unnest(cast(
    coalesce(
      pg_catalog.current_setting('durable.accepted_jobs', true),
      ''
    )
    as uuid[]
  ))
)) is true);

-- JobSql.INSERT_PERMITS[0]
insert into durable.permit (
  scope_key,
  work_id,
  lease_generation,
  state,
  ended_at,
  resolved_at,
  result,
  code,
  granted_at,
  attempt
)
select
  bound.scope_key,
  bound.work_id,
  bound.lease_generation,
  cast(bound.state as durable.permit_state),
  bound.ended_at,
  bound.resolved_at,
  bound.result,
  bound.code,
  bound.granted_at,
  bound.attempt
from unnest(
  cast(
    :bound_scope_key
    as bigint[]
  ),
  cast(
    :bound_work_id
    as uuid[]
  ),
  cast(
    :bound_lease_generation
    as int[]
  ),
  cast(
    :bound_state
    as text[]
  ),
  cast(
    :bound_ended_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_resolved_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_result
    as bytea[]
  ),
  cast(
    :bound_code
    as text[]
  ),
  cast(
    :bound_granted_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_attempt
    as int[]
  )
) with ordinality as bound (
  scope_key,
  work_id,
  lease_generation,
  state,
  ended_at,
  resolved_at,
  result,
  code,
  granted_at,
  attempt,
  ordinality
)
where ((bound.work_id in (
  select pg_catalog.unnest(cast(
    coalesce(
      pg_catalog.current_setting('durable.accepted_jobs', true),
      ''
    )
    as uuid[]
  ))
)) is true);

-- JobSql.LOCK_UNCHANGED[0]
select pg_catalog.set_config(
  'durable.accepted_jobs',
  array(select d.work_id
  from
    unnest(
      cast(
        :bound_scope_key
        as bigint[]
      ),
      cast(
        :bound_work_id
        as uuid[]
      ),
      cast(
        :bound_revision
        as int[]
      ),
      cast(
        :bound_lease_expires_at
        as timestamp with time zone[]
      ),
      cast(
        :bound_failover_no
        as int[]
      )
    ) with ordinality as bound (
      scope_key,
      work_id,
      revision,
      lease_expires_at,
      failover_no,
      ordinality
    ),
    lateral (
      select durable.work.work_id
      from durable.work
      where (
        durable.work.scope_key = bound.scope_key
        and durable.work.work_id = bound.work_id
      )
      for no key update skip locked
    ) as w,
    lateral (
      select durable.dispatch.work_id
      from durable.dispatch
      where (
        durable.dispatch.scope_key = bound.scope_key
        and durable.dispatch.work_id = w.work_id
        and (((
          durable.dispatch.revision = bound.revision
          and durable.dispatch.lease_expires_at is not distinct from bound.lease_expires_at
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
          and bound.failover_no = (
            select durable.server.failover_no
            from durable.server
            where durable.server.singleton
          )
        )) is true)
      )
      for update skip locked
    ) as d
  )::text,
  true
);

-- JobSql.UNBLOCK[0]
select
  case
    when coalesce(
      pg_catalog.current_setting('durable.is_worker', true),
      ''
    ) = 'on' then cast(
      pg_catalog.pg_notify(
        'durable_work',
        cast(chosen.worker_id as varchar)
      )
      as varchar
    )
    when pg_catalog.pg_try_advisory_xact_lock(1363580797972728091) then cast(
      pg_catalog.pg_notify(
        'durable_work',
        cast(chosen.worker_id as varchar)
      )
      as varchar
    )
  end
from
  (
    select
      job.contract_name,
      count(*) as jobs
    from unnest((
      select durable.unblock_successors(
        scopes := scopes,
        keys := keys,
        positions := positions
      )
      from (
        select
          array_agg(bound.scope_key) as scopes,
          array_agg(bound.ordering_key) as keys,
          array_agg(bound.ordering_position) as positions
        from unnest(cast(
          :bound_scope_key
          as bigint[]
        ), cast(
          :bound_work_id
          as uuid[]
        ), cast(
          :bound_ordering_key
          as text[]
        ), cast(
          :bound_ordering_position
          as bigint[]
        )) with ordinality as bound (
          scope_key,
          work_id,
          ordering_key,
          ordering_position,
          ordinality
        )
        where ((bound.work_id in (
          select pg_catalog.unnest(cast(
            coalesce(
              pg_catalog.current_setting('durable.accepted_jobs', true),
              ''
            )
            as uuid[]
          ))
        )) is true)
      ) as released
    )) as job (contract_name)
    group by job.contract_name
  ) as counts,
  lateral (
    select durable.worker.worker_id
    from durable.worker
    where (
      durable.worker.idle_until > pg_catalog.statement_timestamp()
      and counts.contract_name = any (
        durable.worker.contracts
      )
    )
    order by pg_catalog.random()
    fetch next counts.jobs rows only
  ) as chosen;

-- JobSql.UPDATE_DISPATCH[0]
update durable.dispatch
set
  contract_key = bound.contract_key,
  state = cast(bound.state as durable.dispatch_state),
  reason = cast(bound.reason as durable.suspend_reason),
  revision = bound.revision,
  failover_no = bound.failover_no,
  enqueue_failover_no = bound.enqueue_failover_no,
  lease_generation = bound.lease_generation,
  lost_generation = bound.lost_generation,
  lease_owner = bound.lease_owner,
  leased_at = bound.leased_at,
  lease_expires_at = bound.lease_expires_at,
  attempt = bound.attempt,
  lost_lease_count = bound.lost_lease_count,
  decode_failure_count = bound.decode_failure_count,
  reconcile_count = bound.reconcile_count,
  rank = bound.rank,
  due_at = bound.due_at,
  not_before = bound.not_before,
  deadline_at = bound.deadline_at,
  retry_until = bound.retry_until,
  reconcile_at = bound.reconcile_at,
  awaited_worker = bound.awaited_worker,
  quiet_since = bound.quiet_since,
  cancel_requested_at = bound.cancel_requested_at,
  rejected = bound.rejected,
  effect = cast(bound.effect as durable.effect),
  may_send = bound.may_send,
  blocked = bound.blocked,
  has_outcome = bound.has_outcome,
  reference = bound.reference,
  repeat_until = bound.repeat_until,
  failover_id = bound.failover_id
from unnest(
  cast(
    :bound_scope_key
    as bigint[]
  ),
  cast(
    :bound_work_id
    as uuid[]
  ),
  cast(
    :bound_contract_key
    as bigint[]
  ),
  cast(
    :bound_state
    as text[]
  ),
  cast(
    :bound_reason
    as text[]
  ),
  cast(
    :bound_revision
    as int[]
  ),
  cast(
    :bound_failover_no
    as int[]
  ),
  cast(
    :bound_enqueue_failover_no
    as int[]
  ),
  cast(
    :bound_lease_generation
    as int[]
  ),
  cast(
    :bound_lost_generation
    as int[]
  ),
  cast(
    :bound_lease_owner
    as uuid[]
  ),
  cast(
    :bound_leased_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_lease_expires_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_attempt
    as int[]
  ),
  cast(
    :bound_lost_lease_count
    as smallint[]
  ),
  cast(
    :bound_decode_failure_count
    as smallint[]
  ),
  cast(
    :bound_reconcile_count
    as smallint[]
  ),
  cast(
    :bound_rank
    as smallint[]
  ),
  cast(
    :bound_due_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_not_before
    as timestamp with time zone[]
  ),
  cast(
    :bound_deadline_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_retry_until
    as timestamp with time zone[]
  ),
  cast(
    :bound_reconcile_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_awaited_worker
    as uuid[]
  ),
  cast(
    :bound_quiet_since
    as timestamp with time zone[]
  ),
  cast(
    :bound_cancel_requested_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_rejected
    as boolean[]
  ),
  cast(
    :bound_effect
    as text[]
  ),
  cast(
    :bound_may_send
    as boolean[]
  ),
  cast(
    :bound_blocked
    as boolean[]
  ),
  cast(
    :bound_has_outcome
    as boolean[]
  ),
  cast(
    :bound_reference
    as text[]
  ),
  cast(
    :bound_repeat_until
    as timestamp with time zone[]
  ),
  cast(
    :bound_failover_id
    as int[]
  )
) with ordinality as bound (
  scope_key,
  work_id,
  contract_key,
  state,
  reason,
  revision,
  failover_no,
  enqueue_failover_no,
  lease_generation,
  lost_generation,
  lease_owner,
  leased_at,
  lease_expires_at,
  attempt,
  lost_lease_count,
  decode_failure_count,
  reconcile_count,
  rank,
  due_at,
  not_before,
  deadline_at,
  retry_until,
  reconcile_at,
  awaited_worker,
  quiet_since,
  cancel_requested_at,
  rejected,
  effect,
  may_send,
  blocked,
  has_outcome,
  reference,
  repeat_until,
  failover_id,
  ordinality
)
where (
  (durable.dispatch.scope_key = any (array [bound.scope_key]))
  and durable.dispatch.work_id = bound.work_id
  and ((bound.work_id in (
    select pg_catalog.unnest(cast(
      coalesce(
        pg_catalog.current_setting('durable.accepted_jobs', true),
        ''
      )
      as uuid[]
    ))
  )) is true)
);

-- JobSql.UPDATE_EARLIER_EFFECTS[0]
update durable.work
set
  earlier_effect = cast(bound.earlier_effect as durable.effect)
from unnest(cast(
  :bound_scope_key
  as bigint[]
), cast(
  :bound_work_id
  as uuid[]
), cast(
  :bound_earlier_effect
  as text[]
)) with ordinality as bound (scope_key, work_id, earlier_effect, ordinality)
where (
  (durable.work.scope_key = any (array [bound.scope_key]))
  and durable.work.work_id = bound.work_id
  and ((bound.work_id in (
    select pg_catalog.unnest(cast(
      coalesce(
        pg_catalog.current_setting('durable.accepted_jobs', true),
        ''
      )
      as uuid[]
    ))
  )) is true)
);

-- JobSql.UPDATE_PERMITS[0]
update durable.permit
set
  state = cast(bound.state as durable.permit_state),
  ended_at = coalesce(durable.permit.ended_at, bound.ended_at),
  resolved_at = bound.resolved_at,
  result = bound.result,
  code = coalesce(durable.permit.code, bound.code),
  report = coalesce(
    durable.permit.report,
    cast(bound.report as durable.fact_kind)
  ),
  revision = coalesce(durable.permit.revision, bound.revision),
  reference = coalesce(durable.permit.reference, bound.reference)
from unnest(
  cast(
    :bound_scope_key
    as bigint[]
  ),
  cast(
    :bound_work_id
    as uuid[]
  ),
  cast(
    :bound_lease_generation
    as int[]
  ),
  cast(
    :bound_state
    as text[]
  ),
  cast(
    :bound_ended_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_resolved_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_result
    as bytea[]
  ),
  cast(
    :bound_code
    as text[]
  ),
  cast(
    :bound_report
    as text[]
  ),
  cast(
    :bound_revision
    as int[]
  ),
  cast(
    :bound_reference
    as text[]
  )
) with ordinality as bound (
  scope_key,
  work_id,
  lease_generation,
  state,
  ended_at,
  resolved_at,
  result,
  code,
  report,
  revision,
  reference,
  ordinality
)
where (
  (durable.permit.scope_key = any (array [bound.scope_key]))
  and durable.permit.work_id = bound.work_id
  and durable.permit.lease_generation = bound.lease_generation
  and ((bound.work_id in (
    select pg_catalog.unnest(cast(
      coalesce(
        pg_catalog.current_setting('durable.accepted_jobs', true),
        ''
      )
      as uuid[]
    ))
  )) is true)
);

-- JobSql.UPDATE_WORK[0]
update durable.work
set
  final_state = cast(bound.final_state as durable.final_state),
  effect = cast(bound.effect as durable.effect),
  finished_at = bound.finished_at,
  deadline_at = bound.deadline_at,
  not_before = bound.not_before,
  cancel_requested_at = bound.cancel_requested_at,
  revision = bound.revision,
  failover_no = bound.failover_no,
  rank = bound.rank,
  rejected = bound.rejected,
  own_doubt = bound.own_doubt,
  reference = bound.reference,
  code = bound.code,
  ordering_position = bound.ordering_position,
  yes_reported = bound.yes_reported
from unnest(
  cast(
    :bound_scope_key
    as bigint[]
  ),
  cast(
    :bound_work_id
    as uuid[]
  ),
  cast(
    :bound_final_state
    as text[]
  ),
  cast(
    :bound_effect
    as text[]
  ),
  cast(
    :bound_finished_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_deadline_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_not_before
    as timestamp with time zone[]
  ),
  cast(
    :bound_cancel_requested_at
    as timestamp with time zone[]
  ),
  cast(
    :bound_revision
    as int[]
  ),
  cast(
    :bound_failover_no
    as int[]
  ),
  cast(
    :bound_rank
    as smallint[]
  ),
  cast(
    :bound_rejected
    as boolean[]
  ),
  cast(
    :bound_own_doubt
    as boolean[]
  ),
  cast(
    :bound_reference
    as text[]
  ),
  cast(
    :bound_code
    as text[]
  ),
  cast(
    :bound_ordering_position
    as bigint[]
  ),
  cast(
    :bound_yes_reported
    as boolean[]
  )
) with ordinality as bound (
  scope_key,
  work_id,
  final_state,
  effect,
  finished_at,
  deadline_at,
  not_before,
  cancel_requested_at,
  revision,
  failover_no,
  rank,
  rejected,
  own_doubt,
  reference,
  code,
  ordering_position,
  yes_reported,
  ordinality
)
where (
  (durable.work.scope_key = any (array [bound.scope_key]))
  and durable.work.work_id = bound.work_id
  and ((bound.work_id in (
    select pg_catalog.unnest(cast(
      coalesce(
        pg_catalog.current_setting('durable.accepted_jobs', true),
        ''
      )
      as uuid[]
    ))
  )) is true)
);

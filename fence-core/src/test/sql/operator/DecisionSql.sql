-- DecisionSql.CHANGE_STATE
with
  locked as materialized (
    select
      durable.dispatch.scope_key,
      durable.dispatch.work_id,
      durable.dispatch.contract_key,
      (
        select durable.store.epoch_no
        from durable.store
      ) as epoch_no,
      durable.dispatch.state,
      durable.dispatch.attempt,
      durable.dispatch.lost_lease_count,
      durable.dispatch.decode_failure_count,
      durable.dispatch.due_at,
      durable.dispatch.reconcile_at,
      durable.dispatch.deadline_at,
      durable.dispatch.start_deadline_at,
      case
        when :decision = 'canceled' then coalesce(
          durable.dispatch.cancel_requested_at,
          pg_catalog.clock_timestamp()
        )
        else durable.dispatch.cancel_requested_at
      end as cancel_requested_at,
      (
        durable.dispatch.ambiguous
        or (
          :restored
          and durable.dispatch.epoch_no < (
            select durable.store.epoch_no
            from durable.store
          )
        )
      ) as ambiguous,
      :decision as exit,
      cast(:kind as text) as code,
      (cast(
        :result
        as bytea[]
      ))[1] as result,
      0 as ordinality,
      durable.work.enqueued_at,
      pg_catalog.clock_timestamp() as now,
      (durable.scope.disabled_at is not null) as disabled
    from durable.dispatch
      join durable.work
        on (
          durable.work.scope_key = durable.dispatch.scope_key
          and durable.work.work_id = durable.dispatch.work_id
        )
      join durable.scope
        on durable.scope.scope_key = durable.dispatch.scope_key
    where (
      durable.dispatch.scope_key = :scope_key
      and durable.dispatch.work_id = any (
        cast(
          :target_work_id
          as uuid[]
        )
      )
    )
  ),
  facts as materialized (
    select
      locked.*,
      contract.*,
      (
        locked.state = cast('leased' as durable.dispatch_state)
        and not (
          locked.exit in (
            'retry', 'no_effect', 'claim_released', 'postponed', 'unavailable'
          )
          or (
            locked.exit in ('succeeded')
            and ((locked.deadline_at <= locked.now) is not true)
          )
        )
      ) as outcome_unknown,
      case
        when (
          locked.exit in (
            'claim_released', 'postponed', 'unavailable'
          )
          or (
            locked.exit in ('lost')
            and locked.lost_lease_count < 100
          )
        ) then (locked.attempt - 1)
        when locked.exit in ('retried') then least(
          locked.attempt,
          (contract.max_attempts - 1)
        )
        else locked.attempt
      end as attempts_used
    from
      locked,
      lateral (
        select
          durable.contract.provider_safety,
          durable.contract.max_attempts,
          durable.contract.retry_initial,
          durable.contract.retry_maximum,
          durable.contract.lease_duration,
          durable.contract.attempt_offsets
        from durable.contract
        where durable.contract.contract_key = locked.contract_key
        offset 0 rows
      ) as contract
  ),
  evaluated as materialized (
    select
      facts.*,
      (
        not (facts.exit in ('not_applied'))
        and (
          facts.ambiguous
          or facts.outcome_unknown
        )
      ) as next_ambiguous,
      case
        when (
          facts.exit in (
            'retry', 'unknown', 'succeeded'
          )
          and facts.attempt_offsets is not null
        ) then (select min(facts.enqueued_at + make_interval(secs => slot.micros / 1e6)) from unnest(facts.attempt_offsets) with ordinality as slot (micros, number) where slot.number > facts.attempts_used and facts.enqueued_at + make_interval(secs => slot.micros / 1e6) > facts.now)
        when (
          facts.exit in (
            'retry', 'unknown', 'succeeded'
          )
          or facts.exit in ('lost')
        ) then (facts.now + make_interval(secs => least(
          pg_catalog.date_part('epoch', facts.retry_maximum),
          (pg_catalog.date_part('epoch', facts.retry_initial) * pg_catalog.power(
            cast(2E0 as double precision),
            least(
              greatest(
                cast(
                  (facts.attempt - 1)
                  as int
                ),
                0
              ),
              40
            )
          ))
        )))
        when facts.exit in ('postponed') then (facts.now + make_interval(secs => cast(5E0 as double precision)))
        when facts.exit in ('unavailable') then (facts.now + make_interval(secs => least(
          cast(6E1 as double precision),
          pg_catalog.power(
            cast(2E0 as double precision),
            least(
              greatest(
                cast(facts.decode_failure_count as int),
                0
              ),
              40
            )
          )
        )))
        else facts.now
      end as retry_at
    from facts
  ),
  decided as materialized (
    select
      evaluated.*,
      case
        when (
          evaluated.exit in (
            'succeeded', 'applied'
          )
          and not (evaluated.outcome_unknown)
        ) then 'succeeded'
        when (
          evaluated.disabled
          and not (evaluated.cancel_requested_at is not null)
        ) then 'scope_disabled'
        when (
          evaluated.exit in ('unavailable')
          and evaluated.decode_failure_count >= 9
          and not (evaluated.cancel_requested_at is not null)
        ) then 'contract_unavailable'
        when (
          evaluated.attempts_used < evaluated.max_attempts
          and ((evaluated.retry_at < coalesce(least(evaluated.deadline_at, evaluated.start_deadline_at), 'infinity')))
          and not (
            evaluated.cancel_requested_at is not null
            or evaluated.exit in (
              'no_effect', 'canceled'
            )
            or (
              evaluated.next_ambiguous
              and (
                evaluated.provider_safety = cast('reconcile_before_retry' as durable.provider_safety)
                or evaluated.provider_safety = cast('manual_resolution' as durable.provider_safety)
              )
            )
            or (
              evaluated.exit in ('not_applied')
              and evaluated.provider_safety = cast('manual_resolution' as durable.provider_safety)
            )
          )
        ) then 'ready'
        when (
          evaluated.next_ambiguous
          and evaluated.provider_safety = cast('reconcile_before_retry' as durable.provider_safety)
        ) then 'reconciliation_required'
        when (
          evaluated.next_ambiguous
          and evaluated.provider_safety = cast('manual_resolution' as durable.provider_safety)
        ) then 'manual_resolution'
        when evaluated.next_ambiguous then 'ambiguous_outcome'
        when evaluated.cancel_requested_at is not null then 'canceled'
        when (
          evaluated.exit in ('not_applied')
          and evaluated.provider_safety = cast('manual_resolution' as durable.provider_safety)
        ) then 'manual_resolution'
        else 'failed'
      end as next
    from evaluated
  ),
  updated as (
    update durable.dispatch
    set
      state = case
        when decided.next = 'ready' then cast('ready' as durable.dispatch_state)
        else cast('suspended' as durable.dispatch_state)
      end,
      reason = case
        when not (decided.next = 'ready') then cast(decided.next as durable.suspend_reason)
      end,
      due_at = case
        when (
          (
            decided.exit in (
              'claim_released', 'released'
            )
            and decided.next = 'ready'
          )
          or (
            decided.state = cast('suspended' as durable.dispatch_state)
            and not (decided.next = 'ready')
          )
        ) then decided.due_at
        when decided.next = 'ready' then decided.retry_at
        else decided.now
      end,
      reconcile_at = case
        when (
          decided.next_ambiguous
          and not (decided.next = 'ready')
          and not (decided.provider_safety = cast('manual_resolution' as durable.provider_safety))
        ) then coalesce(
          decided.reconcile_at,
          (decided.now + greatest(decided.retry_initial, decided.lease_duration))
        )
      end,
      reconcile_count = case
        when decided.next = 'ready' then 0
        else durable.dispatch.reconcile_count
      end,
      epoch_no = decided.epoch_no,
      revision = (durable.dispatch.revision + 1),
      attempt = decided.attempts_used,
      lost_lease_count = case
        when (
          decided.exit in ('lost')
          and decided.lost_lease_count < 100
        ) then (decided.lost_lease_count + 1)
        else decided.lost_lease_count
      end,
      decode_failure_count = case
        when decided.exit in ('unavailable') then (decided.decode_failure_count + 1)
        else 0
      end,
      ambiguous = decided.next_ambiguous,
      cancel_requested_at = decided.cancel_requested_at,
      start_deadline_at = decided.start_deadline_at,
      lease_owner = cast(null as uuid),
      leased_at = null,
      lease_expires_at = null
    from decided
    where (
      (durable.dispatch.scope_key = any (array [decided.scope_key]))
      and durable.dispatch.work_id = decided.work_id
      and not (decided.next in (
        'succeeded', 'failed', 'canceled'
      ))
    )
    returning
      durable.dispatch.scope_key,
      durable.dispatch.work_id,
      durable.dispatch.lease_generation,
      durable.dispatch.revision,
      durable.dispatch.deadline_at,
      decided.state,
      decided.ordinality,
      decided.exit,
      case
        when (
          decided.exit in ('succeeded')
          and decided.outcome_unknown
        ) then 'succeeded_after_deadline'
        else decided.code
      end as code,
      decided.result,
      decided.now,
      decided.outcome_unknown,
      decided.next
  ),
  deleted as (
    delete from durable.dispatch
    using decided
    where (
      (durable.dispatch.scope_key = any (array [decided.scope_key]))
      and durable.dispatch.work_id = decided.work_id
      and decided.next in (
        'succeeded', 'failed', 'canceled'
      )
    )
    returning
      durable.dispatch.scope_key,
      durable.dispatch.work_id,
      durable.dispatch.lease_generation,
      durable.dispatch.revision,
      durable.dispatch.deadline_at,
      decided.state,
      decided.ordinality,
      decided.exit,
      case
        when (
          decided.exit in ('succeeded')
          and decided.outcome_unknown
        ) then 'succeeded_after_deadline'
        else decided.code
      end as code,
      decided.result,
      decided.now,
      decided.outcome_unknown,
      decided.next
  ),
  output as materialized (
    select updated.*
    from updated
    union all
    select deleted.*
    from deleted
  ),
  finished as (
    update durable.work
    set
      final_state = cast(output.next as durable.final_state),
      finished_at = output.now,
      revision = (output.revision + 1),
      code = output.code,
      deadline_at = output.deadline_at
    from output
    where (
      (durable.work.scope_key = any (array [output.scope_key]))
      and durable.work.work_id = output.work_id
      and output.next in (
        'failed', 'canceled'
      )
    )
    returning durable.work.work_id
  ),
  suspension_event as (
    insert into durable.work_event (
      recorded_at,
      scope_key,
      lease_generation,
      work_id,
      event,
      code,
      reason
    )
    select
      output.now,
      output.scope_key,
      output.lease_generation,
      output.work_id,
      'suspended',
      output.code,
      output.next
    from output
    where (
      output.exit in (
        'succeeded', 'retry', 'no_effect', 'claim_released', 'postponed', 'unavailable',
        'unknown', 'lost', 'expired'
      )
      and not (output.next in (
        'succeeded', 'failed', 'canceled'
      ))
      and not (output.next = 'ready')
    )
    returning durable.work_event.work_id
  ),
  settled as (
    update durable.permit
    set
      state = case
        when output.exit = 'not_applied' then cast('no_effect' as durable.permit_state)
        else cast('applied' as durable.permit_state)
      end,
      settled_at = output.now,
      code = output.code,
      result = output.result
    from output
    where (
      (durable.permit.scope_key = any (array [output.scope_key]))
      and durable.permit.work_id = output.work_id
      and durable.permit.state = cast('unresolved' as durable.permit_state)
      and (
        output.exit = 'not_applied'
        or (
          output.exit = 'applied'
          and durable.permit.lease_generation = (
            select max(other.lease_generation)
            from durable.permit as other
            where (
              other.scope_key = durable.permit.scope_key
              and other.work_id = durable.permit.work_id
              and other.state = cast('unresolved' as durable.permit_state)
            )
          )
        )
      )
    )
    returning durable.permit.work_id
  ),
  recreated as (
    insert into durable.permit (
      scope_key,
      work_id,
      lease_generation,
      attempt,
      epoch_no,
      state,
      granted_at,
      settled_at,
      code,
      result
    )
    select
      output.scope_key,
      output.work_id,
      (output.lease_generation + 1),
      0,
      (
        select durable.store.epoch_no
        from durable.store
      ),
      cast('applied' as durable.permit_state),
      output.now,
      output.now,
      output.code,
      output.result
    from output
    where (
      output.exit = 'applied'
      and (not exists (select 1 as one
      from durable.permit
      where (
        durable.permit.scope_key = output.scope_key
        and durable.permit.work_id = output.work_id
        and durable.permit.state = cast('unresolved' as durable.permit_state)
      )))
    )
    returning durable.permit.work_id
  ),
  audit as (
    insert into durable.work_event (
      recorded_at,
      scope_key,
      lease_generation,
      work_id,
      event,
      code,
      actor,
      reason
    )
    select
      output.now,
      :scope_key,
      output.lease_generation,
      output.work_id,
      :kind,
      output.next,
      :actor,
      :reason
    from output
    returning durable.work_event.work_id
  )
select output.next
from output;

-- DecisionSql.DECIDE[0]: DecisionSql.CHANGE_STATE

-- DecisionSql.KEEP[0]: DecisionSql.KEEP_STATE

-- DecisionSql.KEEP_STATE
with
  kept as (
    update durable.dispatch
    set
      epoch_no = (
        select durable.store.epoch_no
        from durable.store
      ),
      ambiguous = (
        durable.dispatch.ambiguous
        or (
          :restored
          and durable.dispatch.epoch_no < (
            select durable.store.epoch_no
            from durable.store
          )
        )
      ),
      cancel_requested_at = case
        when :decision = 'canceled' then coalesce(
          durable.dispatch.cancel_requested_at,
          pg_catalog.clock_timestamp()
        )
        else durable.dispatch.cancel_requested_at
      end,
      reconcile_at = case
        when (
          durable.dispatch.state = cast('suspended' as durable.dispatch_state)
          and (
            durable.dispatch.ambiguous
            or (
              :restored
              and durable.dispatch.epoch_no < (
                select durable.store.epoch_no
                from durable.store
              )
            )
          )
          and durable.contract.provider_safety <> cast('manual_resolution' as durable.provider_safety)
        ) then coalesce(
          durable.dispatch.reconcile_at,
          (pg_catalog.clock_timestamp() + greatest(durable.contract.retry_initial, durable.contract.lease_duration))
        )
      end,
      revision = (durable.dispatch.revision + 1)
    from durable.contract
    where (
      durable.contract.contract_key = durable.dispatch.contract_key
      and durable.dispatch.scope_key = :scope_key
      and durable.dispatch.work_id = any (
        cast(
          :target_work_id
          as uuid[]
        )
      )
    )
    returning
      durable.dispatch.scope_key,
      durable.dispatch.work_id,
      durable.dispatch.lease_generation,
      coalesce(
        cast(durable.dispatch.reason as text),
        cast(durable.dispatch.state as text)
      ) as next,
      pg_catalog.clock_timestamp() as now
  ),
  audit as (
    insert into durable.work_event (
      recorded_at,
      scope_key,
      lease_generation,
      work_id,
      event,
      code,
      actor,
      reason
    )
    select
      kept.now,
      :scope_key,
      kept.lease_generation,
      kept.work_id,
      :kind,
      kept.next,
      :actor,
      :reason
    from kept
    returning durable.work_event.work_id
  )
select kept.next
from kept;

-- DecisionSql.LOCK[0]
select durable.work.work_id
from durable.work
where (
  durable.work.scope_key = :scope_key
  and durable.work.work_id = any (
    cast(
      :target_work_id
      as uuid[]
    )
  )
)
order by durable.work.work_id
for no key update;

-- DecisionSql.LOCK[1]
select durable.dispatch.work_id
from durable.dispatch
where (
  durable.dispatch.scope_key = :scope_key
  and durable.dispatch.work_id = any (
    cast(
      :target_work_id
      as uuid[]
    )
  )
)
order by durable.dispatch.work_id
for update;

-- DecisionSql.LOCKED_WORK
select
  durable.work_state.work_id,
  durable.scope.scope_id,
  durable.work_state.idempotency_key,
  durable.contract.name,
  durable.contract.version,
  durable.contract.provider_safety,
  durable.contract.result_format,
  durable.contract.max_attempts,
  durable.work_state.state,
  durable.work_state.reason,
  case
    when durable.work_state.state <> 'succeeded' then coalesce(
      durable.work_state.code,
      (
        select durable.permit.code
        from durable.permit
        where (
          durable.permit.scope_key = durable.work_state.scope_key
          and durable.permit.work_id = durable.work_state.work_id
          and durable.permit.code is not null
        )
        order by durable.permit.lease_generation desc
        fetch next 1 rows only
      )
    )
  end as code,
  durable.work_state.revision,
  durable.work_state.attempt,
  durable.work_state.ambiguous,
  durable.work_state.enqueued_at,
  coalesce(
    durable.work_state.finished_at,
    case
      when durable.work_state.state = 'suspended' then durable.work_state.due_at
    end,
    (
      select coalesce(durable.permit.settled_at, durable.permit.granted_at)
      from durable.permit
      where (
        durable.permit.scope_key = durable.work_state.scope_key
        and durable.permit.work_id = durable.work_state.work_id
      )
      order by durable.permit.lease_generation desc
      fetch next 1 rows only
    ),
    durable.work_state.enqueued_at
  ) as changed_at,
  durable.work_state.due_at,
  durable.work_state.lease_expires_at,
  durable.work_state.deadline_at,
  durable.work_state.cancel_requested_at,
  ((durable.work_state.epoch_no < (
    select durable.store.epoch_no
    from durable.store
  )) is true) as old_epoch,
  ((durable.work_state.deadline_at <= pg_catalog.clock_timestamp()) is true) as deadline_passed,
  ((coalesce(
    durable.work_state.start_deadline_at,
    (durable.work_state.enqueued_at + durable.contract.max_age)
  ) <= pg_catalog.clock_timestamp()) is true) as start_deadline_passed
from durable.work_state
  join durable.contract
    on durable.contract.contract_key = durable.work_state.contract_key
  join durable.scope
    on durable.scope.scope_key = durable.work_state.scope_key
where (
  durable.work_state.scope_key = :scope_key
  and durable.work_state.work_id = any (
    cast(
      :target_work_id
      as uuid[]
    )
  )
);

-- DecisionSql.READ[0]: DecisionSql.LOCKED_WORK

-- DecisionSql.REVIVE[0]
insert into durable.dispatch (
  scope_key,
  work_id,
  contract_key,
  epoch_no,
  revision,
  lease_generation,
  attempt,
  due_at,
  deadline_at,
  start_deadline_at,
  state,
  reason,
  notify_on_completion,
  ambiguous
)
select
  durable.work.scope_key,
  durable.work.work_id,
  durable.work.contract_key,
  durable.epoch.epoch_no,
  durable.work.revision,
  (coalesce(last.lease_generation, 0) + 1),
  coalesce(last.attempt, 0),
  pg_catalog.clock_timestamp(),
  durable.work.deadline_at,
  (durable.work.enqueued_at + durable.contract.max_age),
  cast('suspended' as durable.dispatch_state),
  cast('ambiguous_outcome' as durable.suspend_reason),
  durable.contract.notify_on_completion,
  (
    durable.work.finished_at < durable.epoch.activated_at
    or coalesce(last.epoch_no, durable.epoch.epoch_no) < durable.epoch.epoch_no
  )
from durable.work
  join durable.contract
    on durable.contract.contract_key = durable.work.contract_key
  join durable.epoch
    on durable.epoch.epoch_no = (
      select durable.store.epoch_no
      from durable.store
    )
  cross join lateral (
    select
      max(durable.permit.lease_generation) as lease_generation,
      max(durable.permit.attempt) as attempt,
      max(durable.permit.epoch_no) as epoch_no
    from durable.permit
    where (
      durable.permit.scope_key = durable.work.scope_key
      and durable.permit.work_id = durable.work.work_id
    )
  ) as last
where (
  durable.work.scope_key = :scope_key
  and durable.work.work_id = any (
    cast(
      :target_work_id
      as uuid[]
    )
  )
);

-- DecisionSql.REVIVE[1]
insert into durable.work_event (
  recorded_at,
  scope_key,
  lease_generation,
  work_id,
  event,
  code
)
select
  durable.work.finished_at,
  durable.work.scope_key,
  (durable.dispatch.lease_generation - 1),
  durable.work.work_id,
  cast(durable.work.final_state as text),
  durable.work.code
from durable.work
  join durable.dispatch
    on (
      durable.dispatch.scope_key = durable.work.scope_key
      and durable.dispatch.work_id = durable.work.work_id
    )
where (
  durable.work.scope_key = :scope_key
  and durable.work.work_id = any (
    cast(
      :target_work_id
      as uuid[]
    )
  )
);

-- DecisionSql.REVIVE[2]
update durable.work
set
  final_state = null,
  finished_at = null,
  deadline_at = null,
  revision = null,
  code = null
where (
  durable.work.scope_key = :scope_key
  and durable.work.work_id = any (
    cast(
      :target_work_id
      as uuid[]
    )
  )
);

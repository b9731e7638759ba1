-- WorkUpdateSql.CHANGE_STATE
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
      durable.dispatch.lease_generation,
      durable.dispatch.state,
      durable.dispatch.attempt,
      durable.dispatch.probe,
      durable.dispatch.lost_lease_count,
      durable.dispatch.decode_failure_count,
      durable.dispatch.due_at,
      durable.dispatch.reconcile_at,
      durable.dispatch.deadline_at,
      durable.dispatch.leased_at,
      case
        when :decision = 'rescheduled' then cast(:start_time as timestamp with time zone)
        when not (
          :decision = 'retried'
          and durable.dispatch.state = cast('ready' as durable.dispatch_state)
          and durable.dispatch.epoch_no = (
            select durable.store.epoch_no
            from durable.store
          )
        ) then durable.dispatch.not_before
      end as not_before,
      durable.dispatch.retry_until,
      durable.dispatch.repeat_until,
      case
        when :decision = 'canceled' then coalesce(
          durable.dispatch.cancel_requested_at,
          pg_catalog.clock_timestamp()
        )
        else durable.dispatch.cancel_requested_at
      end as cancel_requested_at,
      durable.dispatch.has_outcome,
      durable.dispatch.confirmed,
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
      (
        durable.dispatch.lost_attempt
        or (
          :restored
          and durable.dispatch.epoch_no < (
            select durable.store.epoch_no
            from durable.store
          )
        )
      ) as lost_attempt,
      :decision as exit,
      :code as code,
      cast(null as text) as reference,
      (pg_catalog.clock_timestamp() + make_interval(secs => cast(:timeout_seconds as double precision))) as pending_until,
      (cast(
        :result
        as bytea[]
      ))[1] as result,
      0 as ordinality,
      (
        select durable.work.enqueued_at
        from durable.work
        where (
          durable.work.scope_key = durable.dispatch.scope_key
          and durable.work.work_id = durable.dispatch.work_id
        )
      ) as enqueued_at,
      pg_catalog.clock_timestamp() as now,
      (durable.scope.disabled_at is not null) as disabled
    from (
      select distinct
        :scope_key as target_scope,
        pg_catalog.unnest(cast(
          :target_work_id
          as uuid[]
        )) as target_id
      order by target_id
    ) as targets
      cross join durable.dispatch
      join durable.scope
        on durable.scope.scope_key = :scope_key
    where (
      (durable.dispatch.scope_key = any (array [targets.target_scope]))
      and durable.dispatch.work_id = targets.target_id
    )
  ),
  facts as materialized (
    select
      locked.*,
      contract.*,
      (
        locked.state = cast('leased' as durable.dispatch_state)
        and not (
          locked.exit in ('lost')
          and locked.code = 'lease_expired_before_handoff'
        )
        and not (
          locked.exit in (
            'retry', 'no_effect', 'rejected'
          )
          or locked.exit in (
            'claim_released', 'postponed', 'snoozed', 'throttled', 'unavailable'
          )
          or locked.exit in ('succeeded')
        )
      ) as outcome_unknown,
      case
        when (
          locked.exit in (
            'claim_released', 'postponed', 'snoozed', 'throttled', 'unavailable'
          )
          or (
            locked.exit in ('lost')
            and locked.lost_lease_count < 100
          )
          or (
            locked.exit in (
              'retry', 'unknown'
            )
            and locked.probe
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
          durable.contract.retry_jitter,
          durable.contract.max_age,
          durable.contract.idempotency_window,
          durable.contract.attempt_timeout,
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
        not (
          facts.exit in (
            'not_applied', 'failed'
          )
          or (
            facts.exit in ('rejected')
            and facts.provider_safety = cast('provider_keyed' as durable.provider_safety)
          )
        )
        and (
          facts.ambiguous
          or facts.outcome_unknown
        )
      ) as next_ambiguous,
      case
        when (
          facts.exit in (
            'retry', 'unknown'
          )
          and facts.attempt_offsets is not null
        ) then (select min(facts.enqueued_at + make_interval(secs => slot.micros / 1e6)) from unnest(facts.attempt_offsets) with ordinality as slot (micros, number) where slot.number > facts.attempts_used and facts.enqueued_at + make_interval(secs => slot.micros / 1e6) > facts.now)
        when (
          facts.exit in (
            'retry', 'unknown'
          )
          or facts.exit in ('lost')
        ) then (facts.now + make_interval(secs => (least(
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
        ) * (cast(1E0 as double precision) - (facts.retry_jitter * pg_catalog.random())))))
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
        else greatest(facts.now, facts.not_before)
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
          or evaluated.confirmed
        ) then 'succeeded'
        when evaluated.exit in (
          'pending', 'accepted'
        ) then 'awaiting_outcome'
        when (
          evaluated.exit in ('failed')
          and not (evaluated.cancel_requested_at is not null)
        ) then 'failed'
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
          and not (((
            (
              evaluated.state = cast('leased' as durable.dispatch_state)
              and evaluated.attempts_used = evaluated.attempt
              and evaluated.retry_at >= coalesce(
                (evaluated.retry_until + make_interval(secs => pg_catalog.date_part(
                  'epoch',
                  (evaluated.leased_at - evaluated.due_at)
                ))),
                (evaluated.leased_at + evaluated.max_age)
              )
            )
            or (
              evaluated.exit in ('not_applied')
              and evaluated.due_at >= evaluated.retry_until
            )
          )) is true)
          and ((evaluated.retry_at < coalesce(evaluated.deadline_at, 'infinity')))
          and not (
            evaluated.cancel_requested_at is not null
            or evaluated.exit in (
              'no_effect', 'rejected', 'reconcile', 'canceled', 'failed'
            )
            or (
              evaluated.next_ambiguous
              and (
                evaluated.provider_safety = cast('reconcile_before_retry' as durable.provider_safety)
                or ((evaluated.retry_at >= case
                  when evaluated.next_ambiguous then coalesce(
                    evaluated.repeat_until,
                    (coalesce(
                      case
                        when not (evaluated.ambiguous) then evaluated.leased_at
                      end,
                      evaluated.enqueued_at
                    ) + make_interval(secs => (pg_catalog.date_part('epoch', evaluated.idempotency_window) - pg_catalog.date_part('epoch', evaluated.attempt_timeout))))
                  )
                end) is true)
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
          and (
            evaluated.provider_safety = cast('reconcile_before_retry' as durable.provider_safety)
            or ((evaluated.retry_at >= case
              when evaluated.next_ambiguous then coalesce(
                evaluated.repeat_until,
                (coalesce(
                  case
                    when not (evaluated.ambiguous) then evaluated.leased_at
                  end,
                  evaluated.enqueued_at
                ) + make_interval(secs => (pg_catalog.date_part('epoch', evaluated.idempotency_window) - pg_catalog.date_part('epoch', evaluated.attempt_timeout))))
              )
            end) is true)
          )
        ) then 'reconciliation_required'
        when (
          evaluated.next_ambiguous
          and evaluated.provider_safety = cast('manual_resolution' as durable.provider_safety)
        ) then 'manual_resolution'
        when evaluated.exit in ('reconcile') then 'reconciliation_required'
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
        when decided.exit in (
          'pending', 'accepted'
        ) then decided.pending_until
        when (
          decided.state = cast('suspended' as durable.dispatch_state)
          and not (decided.next = 'ready')
        ) then least(decided.due_at, decided.now)
        when (
          decided.exit in (
            'claim_released', 'released'
          )
          and decided.next = 'ready'
        ) then greatest(decided.due_at, decided.not_before)
        when decided.next = 'ready' then decided.retry_at
        else decided.now
      end,
      reconcile_at = case
        when (
          decided.next_ambiguous
          and not (decided.next = 'ready')
          and not (decided.provider_safety = cast('manual_resolution' as durable.provider_safety))
        ) then case
          when decided.exit in (
            'pending', 'accepted'
          ) then decided.pending_until
          else coalesce(
            decided.reconcile_at,
            (decided.now + greatest(decided.retry_initial, decided.lease_duration))
          )
        end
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
      lost_attempt = (
        decided.next_ambiguous
        and decided.lost_attempt
      ),
      cancel_requested_at = decided.cancel_requested_at,
      not_before = decided.not_before,
      retry_until = case
        when (
          decided.state = cast('leased' as durable.dispatch_state)
          and decided.attempts_used = decided.attempt
        ) then coalesce(
          (decided.retry_until + make_interval(secs => pg_catalog.date_part(
            'epoch',
            (decided.leased_at - decided.due_at)
          ))),
          (decided.leased_at + decided.max_age)
        )
        when decided.exit in ('retried') then null
        when decided.exit in (
          'claim_released', 'released'
        ) then decided.retry_until
        when decided.exit in ('not_applied') then (decided.retry_until + make_interval(secs => greatest(
          (pg_catalog.date_part(
            'epoch',
            (decided.retry_at - decided.due_at)
          ) - pg_catalog.date_part(
            'epoch',
            greatest(decided.retry_initial, decided.lease_duration)
          )),
          cast(0E0 as double precision)
        )))
        else (decided.retry_until + make_interval(secs => pg_catalog.date_part(
          'epoch',
          (decided.retry_at - decided.due_at)
        )))
      end,
      repeat_until = case
        when decided.next_ambiguous then coalesce(
          decided.repeat_until,
          (coalesce(
            case
              when not (decided.ambiguous) then decided.leased_at
            end,
            decided.enqueued_at
          ) + make_interval(secs => (pg_catalog.date_part('epoch', decided.idempotency_window) - pg_catalog.date_part('epoch', decided.attempt_timeout))))
        )
      end,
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
      durable.dispatch.not_before,
      decided.state,
      decided.ordinality,
      decided.exit,
      decided.code,
      decided.reference,
      decided.provider_safety,
      decided.epoch_no,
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
      durable.dispatch.not_before,
      decided.state,
      decided.ordinality,
      decided.exit,
      decided.code,
      decided.reference,
      decided.provider_safety,
      decided.epoch_no,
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
      rejected = (output.exit in (
        'rejected', 'failed'
      )),
      deadline_at = output.deadline_at,
      not_before = output.not_before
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
  resolved as (
    update durable.permit
    set
      reported_state = coalesce(durable.permit.reported_state, durable.permit.state),
      state = case
        when (
          output.next = 'succeeded'
          and not (output.exit in ('succeeded'))
          and not (output.outcome_unknown)
        ) then cast('applied' as durable.permit_state)
        else cast('no_effect' as durable.permit_state)
      end,
      resolved_at = output.now,
      result = output.result
    from output
    where (
      (
        (
          output.next = 'succeeded'
          and not (output.exit in ('succeeded'))
          and not (output.outcome_unknown)
        )
        or output.exit in (
          'not_applied', 'failed'
        )
        or (
          output.exit in ('rejected')
          and output.provider_safety = cast('provider_keyed' as durable.provider_safety)
        )
      )
      and (durable.permit.scope_key = any (array [output.scope_key]))
      and durable.permit.work_id = output.work_id
      and durable.permit.state = cast('unresolved' as durable.permit_state)
      and (
        not (
          output.next = 'succeeded'
          and not (output.exit in ('succeeded'))
          and not (output.outcome_unknown)
        )
        or durable.permit.lease_generation = (
          select max(other.lease_generation)
          from durable.permit as other
          where (
            other.scope_key = output.scope_key
            and other.work_id = output.work_id
            and other.state = cast('unresolved' as durable.permit_state)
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
      output.epoch_no,
      cast('applied' as durable.permit_state),
      output.now,
      output.now,
      case
        when output.exit in ('applied') then output.code
      end,
      output.result
    from output
    where (
      output.next = 'succeeded'
      and not (output.exit in ('succeeded'))
      and not (output.outcome_unknown)
      and (
        select max(other.lease_generation)
        from durable.permit as other
        where (
          other.scope_key = output.scope_key
          and other.work_id = output.work_id
          and other.state = cast('unresolved' as durable.permit_state)
        )
      ) is null
    )
    returning durable.permit.work_id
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
        'succeeded', 'retry', 'no_effect', 'rejected', 'pending', 'claim_released',
        'postponed', 'snoozed', 'throttled', 'unavailable', 'unknown', 'reconcile',
        'lost', 'expired'
      )
      and not (output.exit in (
        'pending', 'accepted'
      ))
      and not (output.next in (
        'succeeded', 'failed', 'canceled'
      ))
      and not (output.next = 'ready')
    )
    returning durable.work_event.work_id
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

-- WorkUpdateSql.LOCK[0]: OutcomeSql.LOCK_AND_READ[1]
-- WorkUpdateSql.LOCK[1]: OutcomeSql.LOCK_AND_READ[2]

-- WorkUpdateSql.READ[0]: StoreSql.READ
-- WorkUpdateSql.READ[1]: CommandSql.PREVIOUS_COMMANDS
-- WorkUpdateSql.READ[2]: CommandSql.SCOPE_STATE
-- WorkUpdateSql.READ[3]: WorkUpdateSql.READ_JOBS

-- WorkUpdateSql.READ_JOBS
select
  job.work_id,
  job.provider_key,
  job.scope_id,
  job.idempotency_key,
  job.purged,
  job.name,
  job.version,
  job.provider_safety,
  job.result_format,
  job.max_attempts,
  job.state,
  job.status,
  job.is_due,
  job.reason,
  job.code,
  job.revision,
  job.attempt,
  job.ambiguous,
  job.rejected,
  job.enqueued_at,
  job.changed_at,
  job.due_at,
  job.not_before,
  job.repeat_until,
  job.lease_expires_at,
  job.deadline_at,
  job.cancel_requested_at,
  job.old_epoch,
  job.read_at,
  job.has_applied_outcome
from
  (
    select distinct
      :scope_key as target_scope,
      pg_catalog.unnest(cast(
        :target_work_id
        as uuid[]
      )) as target_id
    order by target_id
  ) as targets,
  lateral (
    select
      durable.work_state.work_id,
      durable.work_state.provider_key,
      durable.scope.scope_id,
      durable.work_state.idempotency_key,
      durable.work_state.purged,
      durable.contract.name,
      durable.contract.version,
      durable.contract.provider_safety,
      durable.contract.result_format,
      durable.contract.max_attempts,
      durable.work_state.state,
      case
        when durable.work_state.state = 'leased' then 'running'
        when durable.work_state.state = 'suspended' then 'needs_attention'
        when durable.work_state.state <> 'ready' then durable.work_state.state
        when durable.work_state.not_before > pg_catalog.statement_timestamp() then 'scheduled'
        when (
          durable.work_state.attempt > 0
          or durable.work_state.due_at > pg_catalog.statement_timestamp()
        ) then 'retrying'
        else 'queued'
      end as status,
      (durable.work_state.due_at <= pg_catalog.statement_timestamp()) as is_due,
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
      durable.work_state.rejected,
      durable.work_state.enqueued_at,
      coalesce(
        durable.work_state.finished_at,
        case
          when durable.work_state.state = 'suspended' then durable.work_state.due_at
        end,
        (
          select coalesce(durable.permit.resolved_at, durable.permit.settled_at, durable.permit.granted_at)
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
      durable.work_state.not_before,
      case
        when durable.work_state.ambiguous then coalesce(
          durable.work_state.repeat_until,
          (durable.work_state.enqueued_at + make_interval(secs => (pg_catalog.date_part('epoch', durable.contract.idempotency_window) - pg_catalog.date_part('epoch', durable.contract.attempt_timeout))))
        )
      end as repeat_until,
      durable.work_state.lease_expires_at,
      durable.work_state.deadline_at,
      durable.work_state.cancel_requested_at,
      ((durable.work_state.epoch_no < (
        select durable.store.epoch_no
        from durable.store
      )) is true) as old_epoch,
      pg_catalog.clock_timestamp() as read_at,
      (((exists (select 1 as one
      from durable.outcome
      where (
        durable.outcome.scope_key = durable.work_state.scope_key
        and durable.outcome.work_id = durable.work_state.work_id
        and durable.outcome.kind = 'applied'
      )))) is true) as has_applied_outcome
    from durable.work_state
      join durable.contract
        on durable.contract.contract_key = durable.work_state.contract_key
      join durable.scope
        on durable.scope.scope_key = durable.work_state.scope_key
    where (
      durable.work_state.scope_key = targets.target_scope
      and durable.work_state.work_id = targets.target_id
    )
    fetch next 1 rows only
  ) as job;

-- WorkUpdateSql.REOPEN[0]
insert into durable.dispatch (
  scope_key,
  work_id,
  contract_key,
  epoch_no,
  revision,
  lease_generation,
  lost_generation,
  attempt,
  due_at,
  deadline_at,
  not_before,
  state,
  reason,
  notify_on_completion,
  ambiguous,
  lost_attempt
)
select
  durable.work.scope_key,
  durable.work.work_id,
  durable.work.contract_key,
  (
    select durable.store.epoch_no
    from durable.store
  ),
  durable.work.revision,
  (coalesce(last.lease_generation, 0) + 1),
  case
    when (exists (select 1 as one
    from durable.failover
    where (
      durable.failover.lossless = false
      and (
        durable.work.finished_at < durable.failover.detected_at
        or (
          durable.failover.detected_at > (
            select max(durable.permit.settled_at)
            from durable.permit
            where (
              durable.permit.scope_key = durable.work.scope_key
              and durable.permit.work_id = durable.work.work_id
            )
          )
          and durable.failover.detected_at <= (
            select max(durable.outcome.recorded_at)
            from durable.outcome
            where (
              durable.outcome.scope_key = durable.work.scope_key
              and durable.outcome.work_id = durable.work.work_id
              and durable.outcome.kind = 'rejected'
            )
          )
        )
        or (
          durable.contract.provider_safety = cast('manual_resolution' as durable.provider_safety)
          and durable.work.enqueued_at between durable.failover.lost_after and (durable.failover.detected_at + make_interval(secs => cast(3.6E3 as double precision)))
        )
      )
    ))) then (coalesce(last.lease_generation, 0) + 1000)
  end,
  coalesce(last.attempt, 0),
  pg_catalog.clock_timestamp(),
  durable.work.deadline_at,
  durable.work.not_before,
  cast('suspended' as durable.dispatch_state),
  cast('ambiguous_outcome' as durable.suspend_reason),
  durable.contract.notify_on_completion,
  (((
    durable.work.finished_at < (
      select max(durable.epoch.activated_at)
      from durable.epoch
      where durable.epoch.epoch_no > 1
    )
    or (
      select durable.store.epoch_no
      from durable.store
    ) > (
      select max(durable.permit.epoch_no)
      from durable.permit
      where (
        durable.permit.scope_key = durable.work.scope_key
        and durable.permit.work_id = durable.work.work_id
      )
    )
    or (exists (select 1 as one
    from durable.failover
    where (
      durable.failover.lossless = false
      and (
        durable.work.finished_at < durable.failover.detected_at
        or (
          durable.failover.detected_at > (
            select max(durable.permit.settled_at)
            from durable.permit
            where (
              durable.permit.scope_key = durable.work.scope_key
              and durable.permit.work_id = durable.work.work_id
            )
          )
          and durable.failover.detected_at <= (
            select max(durable.outcome.recorded_at)
            from durable.outcome
            where (
              durable.outcome.scope_key = durable.work.scope_key
              and durable.outcome.work_id = durable.work.work_id
              and durable.outcome.kind = 'rejected'
            )
          )
        )
        or (
          durable.contract.provider_safety = cast('manual_resolution' as durable.provider_safety)
          and durable.work.enqueued_at between durable.failover.lost_after and (durable.failover.detected_at + make_interval(secs => cast(3.6E3 as double precision)))
        )
      )
    )))
    or (exists (select durable.outcome.reference
    from durable.outcome
    where (
      durable.outcome.scope_key = durable.work.scope_key
      and durable.outcome.work_id = durable.work.work_id
      and durable.outcome.kind = 'pending'
      and durable.outcome.recorded_at > durable.work.finished_at
    )
    except
    select durable.outcome.reference
    from durable.outcome
    where (
      durable.outcome.scope_key = durable.work.scope_key
      and durable.outcome.work_id = durable.work.work_id
      and durable.outcome.kind = 'rejected'
    )))
  )) is true),
  (((
    durable.work.finished_at < (
      select max(durable.epoch.activated_at)
      from durable.epoch
      where durable.epoch.epoch_no > 1
    )
    or (
      select durable.store.epoch_no
      from durable.store
    ) > (
      select max(durable.permit.epoch_no)
      from durable.permit
      where (
        durable.permit.scope_key = durable.work.scope_key
        and durable.permit.work_id = durable.work.work_id
      )
    )
    or (exists (select 1 as one
    from durable.failover
    where (
      durable.failover.lossless = false
      and (
        durable.work.finished_at < durable.failover.detected_at
        or (
          durable.failover.detected_at > (
            select max(durable.permit.settled_at)
            from durable.permit
            where (
              durable.permit.scope_key = durable.work.scope_key
              and durable.permit.work_id = durable.work.work_id
            )
          )
          and durable.failover.detected_at <= (
            select max(durable.outcome.recorded_at)
            from durable.outcome
            where (
              durable.outcome.scope_key = durable.work.scope_key
              and durable.outcome.work_id = durable.work.work_id
              and durable.outcome.kind = 'rejected'
            )
          )
        )
        or (
          durable.contract.provider_safety = cast('manual_resolution' as durable.provider_safety)
          and durable.work.enqueued_at between durable.failover.lost_after and (durable.failover.detected_at + make_interval(secs => cast(3.6E3 as double precision)))
        )
      )
    )))
    or (exists (select durable.outcome.reference
    from durable.outcome
    where (
      durable.outcome.scope_key = durable.work.scope_key
      and durable.outcome.work_id = durable.work.work_id
      and durable.outcome.kind = 'pending'
      and durable.outcome.recorded_at > durable.work.finished_at
    )
    except
    select durable.outcome.reference
    from durable.outcome
    where (
      durable.outcome.scope_key = durable.work.scope_key
      and durable.outcome.work_id = durable.work.work_id
      and durable.outcome.kind = 'rejected'
    )))
  )) is true)
from (
  select distinct
    :scope_key as target_scope,
    pg_catalog.unnest(cast(
      :target_work_id
      as uuid[]
    )) as target_id
  order by target_id
) as targets
  cross join durable.work
  join durable.contract
    on durable.contract.contract_key = durable.work.contract_key
  cross join lateral (
    select
      max(durable.permit.lease_generation) as lease_generation,
      max(durable.permit.attempt) as attempt
    from durable.permit
    where (
      durable.permit.scope_key = durable.work.scope_key
      and durable.permit.work_id = durable.work.work_id
    )
  ) as last
where (
  (durable.work.scope_key = any (array [targets.target_scope]))
  and durable.work.work_id = targets.target_id
);

-- WorkUpdateSql.REOPEN[1]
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
  (
    select (durable.dispatch.lease_generation - 1)
    from durable.dispatch
    where (
      durable.work.scope_key = durable.dispatch.scope_key
      and durable.work.work_id = durable.dispatch.work_id
    )
  ),
  durable.work.work_id,
  cast(durable.work.final_state as text),
  durable.work.code
from
  (
    select distinct
      :scope_key as target_scope,
      pg_catalog.unnest(cast(
        :target_work_id
        as uuid[]
      )) as target_id
    order by target_id
  ) as targets,
  durable.work
where (
  (durable.work.scope_key = any (array [targets.target_scope]))
  and durable.work.work_id = targets.target_id
);

-- WorkUpdateSql.REOPEN[2]
update durable.work
set
  final_state = null,
  finished_at = null,
  deadline_at = null,
  not_before = null,
  revision = null,
  code = null,
  rejected = null
from (
  select distinct
    :scope_key as target_scope,
    pg_catalog.unnest(cast(
      :target_work_id
      as uuid[]
    )) as target_id
  order by target_id
) as targets
where (
  (durable.work.scope_key = any (array [targets.target_scope]))
  and durable.work.work_id = targets.target_id
);

-- WorkUpdateSql.UPDATE_IN_SAME_STATE
with
  updated as (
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
      lost_attempt = (
        durable.dispatch.lost_attempt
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
          and durable.dispatch.reason <> cast('manual_resolution' as durable.suspend_reason)
        ) then coalesce(
          durable.dispatch.reconcile_at,
          (pg_catalog.clock_timestamp() + greatest(durable.contract.retry_initial, durable.contract.lease_duration))
        )
      end,
      revision = (durable.dispatch.revision + 1)
    from
      (
        select distinct
          :scope_key as target_scope,
          pg_catalog.unnest(cast(
            :target_work_id
            as uuid[]
          )) as target_id
        order by target_id
      ) as targets,
      durable.contract
    where (
      durable.contract.contract_key = durable.dispatch.contract_key
      and (durable.dispatch.scope_key = any (array [targets.target_scope]))
      and durable.dispatch.work_id = targets.target_id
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
      updated.now,
      :scope_key,
      updated.lease_generation,
      updated.work_id,
      :kind,
      updated.next,
      :actor,
      :reason
    from updated
    returning durable.work_event.work_id
  )
select updated.next
from updated;

-- SettleSql.LOCK_OVERDUE
with
  batch as materialized (
    select
      batch.*,
      w.enqueued_at
    from
      (
        select batch.scope_key, batch.work_id, batch.generation, batch.ordinality
        from unnest(cast(
          :batch_scope_key
          as bigint[]
        ), cast(
          :batch_work_id
          as uuid[]
        ), cast(
          :batch_generation
          as int[]
        )) with ordinality as batch (scope_key, work_id, generation, ordinality)
        order by batch.scope_key, batch.work_id
      ) as batch,
      lateral (
        select w.enqueued_at
        from durable.work as w
        where (
          w.scope_key = batch.scope_key
          and w.work_id = batch.work_id
        )
        for no key update skip locked
      ) as w
  )
select pg_catalog.set_config(
  'durable.locked_work',
  coalesce(
    cast(
      array_agg(batch.work_id)
      as varchar
    ),
    '{}'
  ),
  true
)
from
  batch,
  lateral (
    select r.work_id
    from durable.dispatch as r
    where (
      r.scope_key = batch.scope_key
      and r.work_id = batch.work_id
      and r.lease_generation = batch.generation
      and r.epoch_no = (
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
      )
      and (((
        (
          r.state = cast('leased' as durable.dispatch_state)
          and r.lease_expires_at <= pg_catalog.clock_timestamp()
        )
        or (
          r.state = cast('ready' as durable.dispatch_state)
          and least(r.deadline_at, r.repeat_until) <= pg_catalog.clock_timestamp()
        )
      )) is true)
    )
    for update skip locked
  ) as r;

-- SettleSql.OVERDUE
with
  batch as materialized (
    select
      batch.*,
      w.enqueued_at
    from
      (
        select batch.scope_key, batch.work_id, batch.generation, batch.ordinality
        from unnest(cast(
          :batch_scope_key
          as bigint[]
        ), cast(
          :batch_work_id
          as uuid[]
        ), cast(
          :batch_generation
          as int[]
        )) with ordinality as batch (scope_key, work_id, generation, ordinality)
        order by batch.scope_key, batch.work_id
      ) as batch,
      lateral (
        select w.enqueued_at
        from durable.work as w
        where (
          w.scope_key = batch.scope_key
          and w.work_id = batch.work_id
        )
        for no key update skip locked
      ) as w
  ),
  locked as materialized (
    select
      r.scope_key,
      r.work_id,
      r.contract_key,
      r.epoch_no,
      r.lease_generation,
      r.state,
      r.attempt,
      r.probe,
      r.lost_lease_count,
      r.decode_failure_count,
      r.due_at,
      r.reconcile_at,
      r.deadline_at,
      r.leased_at,
      r.retry_until,
      r.repeat_until,
      r.cancel_requested_at,
      r.has_outcome,
      r.confirmed,
      r.ambiguous,
      r.lost_attempt,
      case
        when r.state = cast('ready' as durable.dispatch_state) then 'expired'
        else 'lost'
      end as exit,
      case
        when (
          r.state = cast('leased' as durable.dispatch_state)
          and (
            select durable.contract.provider_safety
            from durable.contract
            where durable.contract.contract_key = r.contract_key
          ) <> cast('idempotent' as durable.provider_safety)
          and not (r.ambiguous)
          and r.epoch_no = (
            select durable.store.epoch_no
            from durable.store
          )
          and (
            select count(*)
            from durable.handoff
            where (
              durable.handoff.scope_key = r.scope_key
              and durable.handoff.work_id = r.work_id
              and durable.handoff.lease_generation = r.lease_generation
            )
          ) = 0
        ) then 'lease_expired_before_handoff'
        when r.state = cast('leased' as durable.dispatch_state) then 'lease_expired'
        when r.deadline_at <= pg_catalog.clock_timestamp() then 'deadline_passed'
        else 'idempotency_window_passed'
      end as code,
      cast(null as bytea) as result,
      cast(null as text) as reference,
      pg_catalog.clock_timestamp() as pending_until,
      r.not_before,
      batch.ordinality,
      batch.enqueued_at,
      pg_catalog.clock_timestamp() as now,
      false as disabled
    from
      batch,
      lateral (
        select
          r.scope_key,
          r.work_id,
          r.contract_key,
          r.epoch_no,
          r.lease_generation,
          r.state,
          r.attempt,
          r.probe,
          r.lost_lease_count,
          r.decode_failure_count,
          r.due_at,
          r.reconcile_at,
          r.deadline_at,
          r.leased_at,
          r.not_before,
          r.retry_until,
          r.repeat_until,
          r.cancel_requested_at,
          r.has_outcome,
          r.confirmed,
          r.ambiguous,
          r.lost_attempt
        from durable.dispatch as r
        where (
          r.scope_key = batch.scope_key
          and r.work_id = batch.work_id
          and r.lease_generation = batch.generation
          and r.epoch_no = (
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
          )
          and (((
            (
              (
                r.state = cast('leased' as durable.dispatch_state)
                and r.lease_expires_at <= pg_catalog.clock_timestamp()
              )
              or (
                r.state = cast('ready' as durable.dispatch_state)
                and least(r.deadline_at, r.repeat_until) <= pg_catalog.clock_timestamp()
              )
            )
            and r.work_id = any (
              cast(
                pg_catalog.current_setting('durable.locked_work')
                as uuid[]
              )
            )
          )) is true)
        )
        for update skip locked
      ) as r
    where (
      select count(*)
      from batch
    ) > 0
  ),
  merged as materialized (
    select
      locked.scope_key,
      locked.work_id,
      locked.contract_key,
      locked.epoch_no,
      locked.lease_generation,
      locked.state,
      locked.attempt,
      locked.probe,
      locked.lost_lease_count,
      locked.decode_failure_count,
      locked.due_at,
      locked.reconcile_at,
      locked.deadline_at,
      locked.leased_at,
      locked.retry_until,
      locked.repeat_until,
      locked.cancel_requested_at,
      locked.has_outcome,
      locked.confirmed,
      locked.ambiguous,
      locked.lost_attempt,
      case
        when (
          not (early_kind = 'applied')
          and locked.exit in ('pending')
        ) then 'rejected'
        else locked.exit
      end as exit,
      case
        when (
          not (early_kind = 'applied')
          and locked.exit in ('pending')
        ) then early_code
        else locked.code
      end as code,
      coalesce(locked.result, early_result) as result,
      locked.reference,
      locked.pending_until,
      locked.not_before,
      locked.ordinality,
      locked.enqueued_at,
      locked.now,
      locked.disabled,
      early.early_entry,
      case
        when (
          (
            early_kind = 'applied'
            and locked.exit in ('rejected')
          )
          or (
            not (early_kind = 'applied')
            and locked.exit in ('succeeded')
          )
        ) then 'rejected_effect'
        when (
          locked.exit in ('succeeded')
          and early_source = 'worker'
          and (
            select (
              durable.contract.provider_safety <> cast('idempotent' as durable.provider_safety)
              and (
                durable.contract.provider_safety <> cast('provider_keyed' as durable.provider_safety)
                or early_result <> locked.result
              )
            )
            from durable.contract
            where durable.contract.contract_key = locked.contract_key
          )
        ) then 'duplicate_effect'
      end as conflict_kind
    from locked
      left outer join lateral (
        select
          early_outcome.entry as early_entry,
          early_outcome.kind as early_kind,
          early_outcome.source as early_source,
          early_outcome.code as early_code,
          early_outcome.result as early_result
        from durable.early_outcome(locked.scope_key, locked.work_id, locked.reference)
        where (
          locked.has_outcome
          or locked.exit in ('pending')
        )
        offset 0 rows
      ) as early
        on true
  ),
  facts as materialized (
    select
      merged.*,
      contract.*,
      (
        merged.state = cast('leased' as durable.dispatch_state)
        and not (
          merged.exit in ('lost')
          and merged.code = 'lease_expired_before_handoff'
        )
        and not (
          merged.exit in (
            'retry', 'no_effect', 'rejected'
          )
          or merged.exit in (
            'claim_released', 'postponed', 'snoozed', 'throttled', 'unavailable'
          )
          or merged.exit in ('succeeded')
        )
      ) as outcome_unknown,
      case
        when (
          merged.exit in (
            'claim_released', 'postponed', 'snoozed', 'throttled', 'unavailable'
          )
          or (
            merged.exit in ('lost')
            and merged.lost_lease_count < 100
          )
          or (
            merged.exit in (
              'retry', 'unknown'
            )
            and merged.probe
          )
        ) then (merged.attempt - 1)
        when merged.exit in ('retried') then least(
          merged.attempt,
          (contract.max_attempts - 1)
        )
        else merged.attempt
      end as attempts_used
    from
      merged,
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
        where durable.contract.contract_key = merged.contract_key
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
  conflicts as (
    insert into durable.conflict (scope_key, work_id, entry, kind)
    select merged.scope_key, merged.work_id, merged.early_entry, merged.conflict_kind
    from merged
    where merged.conflict_kind is not null
    on conflict
    do nothing
    returning 1 as inserted
  ),
  settled as (
    update durable.permit
    set
      state = case
        when (
          output.exit in ('succeeded')
          or (
            output.next = 'succeeded'
            and output.outcome_unknown
          )
        ) then cast('applied' as durable.permit_state)
        when output.outcome_unknown then cast('unresolved' as durable.permit_state)
        else cast('no_effect' as durable.permit_state)
      end,
      settled_at = output.now,
      code = output.code,
      result = case
        when (
          (
            output.next = 'succeeded'
            and output.outcome_unknown
          )
          or output.exit in ('succeeded')
        ) then output.result
      end,
      reference = output.reference,
      reported_state = case
        when (
          output.next = 'succeeded'
          and output.outcome_unknown
        ) then cast('unresolved' as durable.permit_state)
      end,
      resolved_at = case
        when (
          output.next = 'succeeded'
          and output.outcome_unknown
        ) then output.now
      end
    from output
    where (
      output.state = cast('leased' as durable.dispatch_state)
      and (durable.permit.scope_key = any (array [output.scope_key]))
      and durable.permit.work_id = output.work_id
      and durable.permit.lease_generation = output.lease_generation
    )
    returning durable.permit.work_id
  )
select output.ordinality, output.next
from output;

-- SettleSql.REPORTED
with
  batch as materialized (
    select
      batch.*,
      w.enqueued_at
    from
      (
        select
          batch.scope_key,
          batch.work_id,
          batch.generation,
          batch.exit,
          batch.code,
          batch.result,
          batch.delay,
          batch.reference,
          batch.ordinality
        from unnest(
          cast(
            :batch_scope_key
            as bigint[]
          ),
          cast(
            :batch_work_id
            as uuid[]
          ),
          cast(
            :batch_generation
            as int[]
          ),
          cast(
            :batch_exit
            as text[]
          ),
          cast(
            :batch_code
            as text[]
          ),
          cast(
            :batch_result
            as bytea[]
          ),
          cast(
            :batch_delay
            as bigint[]
          ),
          cast(
            :batch_reference
            as text[]
          )
        ) with ordinality as batch (
          scope_key,
          work_id,
          generation,
          exit,
          code,
          result,
          delay,
          reference,
          ordinality
        )
        order by batch.scope_key, batch.work_id
      ) as batch,
      lateral (
        select w.enqueued_at
        from durable.work as w
        where (
          w.scope_key = batch.scope_key
          and w.work_id = batch.work_id
        )
        for no key update skip locked
      ) as w
  ),
  locked as materialized (
    select
      r.scope_key,
      r.work_id,
      r.contract_key,
      r.epoch_no,
      r.lease_generation,
      r.state,
      r.attempt,
      r.probe,
      r.lost_lease_count,
      r.decode_failure_count,
      r.due_at,
      r.reconcile_at,
      r.deadline_at,
      r.leased_at,
      r.retry_until,
      r.repeat_until,
      r.cancel_requested_at,
      r.has_outcome,
      r.confirmed,
      r.ambiguous,
      r.lost_attempt,
      batch.exit,
      batch.code,
      batch.result,
      batch.reference,
      (pg_catalog.clock_timestamp() + (batch.delay * interval '1 microsecond')) as pending_until,
      coalesce(
        case
          when batch.reference is null then (pg_catalog.clock_timestamp() + (batch.delay * interval '1 microsecond'))
        end,
        r.not_before
      ) as not_before,
      batch.ordinality,
      batch.enqueued_at,
      pg_catalog.clock_timestamp() as now,
      false as disabled
    from
      batch,
      lateral (
        select
          r.scope_key,
          r.work_id,
          r.contract_key,
          r.epoch_no,
          r.lease_generation,
          r.state,
          r.attempt,
          r.probe,
          r.lost_lease_count,
          r.decode_failure_count,
          r.due_at,
          r.reconcile_at,
          r.deadline_at,
          r.leased_at,
          r.not_before,
          r.retry_until,
          r.repeat_until,
          r.cancel_requested_at,
          r.has_outcome,
          r.confirmed,
          r.ambiguous,
          r.lost_attempt
        from durable.dispatch as r
        where (
          r.scope_key = batch.scope_key
          and r.work_id = batch.work_id
          and r.lease_generation = batch.generation
          and r.epoch_no = (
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
          )
          and (((
            r.state = cast('leased' as durable.dispatch_state)
            and r.lease_owner = cast(:owner as uuid)
          )) is true)
        )
        for update skip locked
      ) as r
    where (
      select count(*)
      from batch
    ) > 0
  ),
  merged as materialized (
    select
      locked.scope_key,
      locked.work_id,
      locked.contract_key,
      locked.epoch_no,
      locked.lease_generation,
      locked.state,
      locked.attempt,
      locked.probe,
      locked.lost_lease_count,
      locked.decode_failure_count,
      locked.due_at,
      locked.reconcile_at,
      locked.deadline_at,
      locked.leased_at,
      locked.retry_until,
      locked.repeat_until,
      locked.cancel_requested_at,
      locked.has_outcome,
      locked.confirmed,
      locked.ambiguous,
      locked.lost_attempt,
      case
        when (
          not (early_kind = 'applied')
          and locked.exit in ('pending')
        ) then 'rejected'
        else locked.exit
      end as exit,
      case
        when (
          not (early_kind = 'applied')
          and locked.exit in ('pending')
        ) then early_code
        else locked.code
      end as code,
      coalesce(locked.result, early_result) as result,
      locked.reference,
      locked.pending_until,
      locked.not_before,
      locked.ordinality,
      locked.enqueued_at,
      locked.now,
      locked.disabled,
      early.early_entry,
      case
        when (
          (
            early_kind = 'applied'
            and locked.exit in ('rejected')
          )
          or (
            not (early_kind = 'applied')
            and locked.exit in ('succeeded')
          )
        ) then 'rejected_effect'
        when (
          locked.exit in ('succeeded')
          and early_source = 'worker'
          and (
            select (
              durable.contract.provider_safety <> cast('idempotent' as durable.provider_safety)
              and (
                durable.contract.provider_safety <> cast('provider_keyed' as durable.provider_safety)
                or early_result <> locked.result
              )
            )
            from durable.contract
            where durable.contract.contract_key = locked.contract_key
          )
        ) then 'duplicate_effect'
      end as conflict_kind
    from locked
      left outer join lateral (
        select
          early_outcome.entry as early_entry,
          early_outcome.kind as early_kind,
          early_outcome.source as early_source,
          early_outcome.code as early_code,
          early_outcome.result as early_result
        from durable.early_outcome(locked.scope_key, locked.work_id, locked.reference)
        where (
          locked.has_outcome
          or locked.exit in ('pending')
        )
        offset 0 rows
      ) as early
        on true
  ),
  facts as materialized (
    select
      merged.*,
      contract.*,
      (
        merged.state = cast('leased' as durable.dispatch_state)
        and not (
          merged.exit in ('lost')
          and merged.code = 'lease_expired_before_handoff'
        )
        and not (
          merged.exit in (
            'retry', 'no_effect', 'rejected'
          )
          or merged.exit in (
            'claim_released', 'postponed', 'snoozed', 'throttled', 'unavailable'
          )
          or merged.exit in ('succeeded')
        )
      ) as outcome_unknown,
      case
        when (
          merged.exit in (
            'claim_released', 'postponed', 'snoozed', 'throttled', 'unavailable'
          )
          or (
            merged.exit in ('lost')
            and merged.lost_lease_count < 100
          )
          or (
            merged.exit in (
              'retry', 'unknown'
            )
            and merged.probe
          )
        ) then (merged.attempt - 1)
        when merged.exit in ('retried') then least(
          merged.attempt,
          (contract.max_attempts - 1)
        )
        else merged.attempt
      end as attempts_used
    from
      merged,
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
        where durable.contract.contract_key = merged.contract_key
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
  conflicts as (
    insert into durable.conflict (scope_key, work_id, entry, kind)
    select merged.scope_key, merged.work_id, merged.early_entry, merged.conflict_kind
    from merged
    where merged.conflict_kind is not null
    on conflict
    do nothing
    returning 1 as inserted
  ),
  settled as (
    update durable.permit
    set
      state = case
        when (
          output.exit in ('succeeded')
          or (
            output.next = 'succeeded'
            and output.outcome_unknown
          )
        ) then cast('applied' as durable.permit_state)
        when output.outcome_unknown then cast('unresolved' as durable.permit_state)
        else cast('no_effect' as durable.permit_state)
      end,
      settled_at = output.now,
      code = output.code,
      result = case
        when (
          (
            output.next = 'succeeded'
            and output.outcome_unknown
          )
          or output.exit in ('succeeded')
        ) then output.result
      end,
      reference = output.reference,
      reported_state = case
        when (
          output.next = 'succeeded'
          and output.outcome_unknown
        ) then cast('unresolved' as durable.permit_state)
      end,
      resolved_at = case
        when (
          output.next = 'succeeded'
          and output.outcome_unknown
        ) then output.now
      end
    from output
    where (
      output.state = cast('leased' as durable.dispatch_state)
      and (durable.permit.scope_key = any (array [output.scope_key]))
      and durable.permit.work_id = output.work_id
      and durable.permit.lease_generation = output.lease_generation
    )
    returning durable.permit.work_id
  )
select output.ordinality, output.next
from output;

-- SettleSql.REPORTED_BLOCKING
with
  batch as materialized (
    select
      batch.*,
      w.enqueued_at
    from
      (
        select
          batch.scope_key,
          batch.work_id,
          batch.generation,
          batch.exit,
          batch.code,
          batch.result,
          batch.delay,
          batch.reference,
          batch.ordinality
        from unnest(
          cast(
            :batch_scope_key
            as bigint[]
          ),
          cast(
            :batch_work_id
            as uuid[]
          ),
          cast(
            :batch_generation
            as int[]
          ),
          cast(
            :batch_exit
            as text[]
          ),
          cast(
            :batch_code
            as text[]
          ),
          cast(
            :batch_result
            as bytea[]
          ),
          cast(
            :batch_delay
            as bigint[]
          ),
          cast(
            :batch_reference
            as text[]
          )
        ) with ordinality as batch (
          scope_key,
          work_id,
          generation,
          exit,
          code,
          result,
          delay,
          reference,
          ordinality
        )
        order by batch.scope_key, batch.work_id
      ) as batch,
      lateral (
        select w.enqueued_at
        from durable.work as w
        where (
          w.scope_key = batch.scope_key
          and w.work_id = batch.work_id
        )
        for no key update
      ) as w
  ),
  locked as materialized (
    select
      r.scope_key,
      r.work_id,
      r.contract_key,
      r.epoch_no,
      r.lease_generation,
      r.state,
      r.attempt,
      r.probe,
      r.lost_lease_count,
      r.decode_failure_count,
      r.due_at,
      r.reconcile_at,
      r.deadline_at,
      r.leased_at,
      r.retry_until,
      r.repeat_until,
      r.cancel_requested_at,
      r.has_outcome,
      r.confirmed,
      r.ambiguous,
      r.lost_attempt,
      batch.exit,
      batch.code,
      batch.result,
      batch.reference,
      (pg_catalog.clock_timestamp() + (batch.delay * interval '1 microsecond')) as pending_until,
      coalesce(
        case
          when batch.reference is null then (pg_catalog.clock_timestamp() + (batch.delay * interval '1 microsecond'))
        end,
        r.not_before
      ) as not_before,
      batch.ordinality,
      batch.enqueued_at,
      pg_catalog.clock_timestamp() as now,
      false as disabled
    from
      batch,
      lateral (
        select
          r.scope_key,
          r.work_id,
          r.contract_key,
          r.epoch_no,
          r.lease_generation,
          r.state,
          r.attempt,
          r.probe,
          r.lost_lease_count,
          r.decode_failure_count,
          r.due_at,
          r.reconcile_at,
          r.deadline_at,
          r.leased_at,
          r.not_before,
          r.retry_until,
          r.repeat_until,
          r.cancel_requested_at,
          r.has_outcome,
          r.confirmed,
          r.ambiguous,
          r.lost_attempt
        from durable.dispatch as r
        where (
          r.scope_key = batch.scope_key
          and r.work_id = batch.work_id
          and r.lease_generation = batch.generation
          and r.epoch_no = (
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
          )
          and (((
            r.state = cast('leased' as durable.dispatch_state)
            and r.lease_owner = cast(:owner as uuid)
          )) is true)
        )
        for update
      ) as r
    where (
      select count(*)
      from batch
    ) > 0
  ),
  merged as materialized (
    select
      locked.scope_key,
      locked.work_id,
      locked.contract_key,
      locked.epoch_no,
      locked.lease_generation,
      locked.state,
      locked.attempt,
      locked.probe,
      locked.lost_lease_count,
      locked.decode_failure_count,
      locked.due_at,
      locked.reconcile_at,
      locked.deadline_at,
      locked.leased_at,
      locked.retry_until,
      locked.repeat_until,
      locked.cancel_requested_at,
      locked.has_outcome,
      locked.confirmed,
      locked.ambiguous,
      locked.lost_attempt,
      case
        when (
          not (early_kind = 'applied')
          and locked.exit in ('pending')
        ) then 'rejected'
        else locked.exit
      end as exit,
      case
        when (
          not (early_kind = 'applied')
          and locked.exit in ('pending')
        ) then early_code
        else locked.code
      end as code,
      coalesce(locked.result, early_result) as result,
      locked.reference,
      locked.pending_until,
      locked.not_before,
      locked.ordinality,
      locked.enqueued_at,
      locked.now,
      locked.disabled,
      early.early_entry,
      case
        when (
          (
            early_kind = 'applied'
            and locked.exit in ('rejected')
          )
          or (
            not (early_kind = 'applied')
            and locked.exit in ('succeeded')
          )
        ) then 'rejected_effect'
        when (
          locked.exit in ('succeeded')
          and early_source = 'worker'
          and (
            select (
              durable.contract.provider_safety <> cast('idempotent' as durable.provider_safety)
              and (
                durable.contract.provider_safety <> cast('provider_keyed' as durable.provider_safety)
                or early_result <> locked.result
              )
            )
            from durable.contract
            where durable.contract.contract_key = locked.contract_key
          )
        ) then 'duplicate_effect'
      end as conflict_kind
    from locked
      left outer join lateral (
        select
          early_outcome.entry as early_entry,
          early_outcome.kind as early_kind,
          early_outcome.source as early_source,
          early_outcome.code as early_code,
          early_outcome.result as early_result
        from durable.early_outcome(locked.scope_key, locked.work_id, locked.reference)
        where (
          locked.has_outcome
          or locked.exit in ('pending')
        )
        offset 0 rows
      ) as early
        on true
  ),
  facts as materialized (
    select
      merged.*,
      contract.*,
      (
        merged.state = cast('leased' as durable.dispatch_state)
        and not (
          merged.exit in ('lost')
          and merged.code = 'lease_expired_before_handoff'
        )
        and not (
          merged.exit in (
            'retry', 'no_effect', 'rejected'
          )
          or merged.exit in (
            'claim_released', 'postponed', 'snoozed', 'throttled', 'unavailable'
          )
          or merged.exit in ('succeeded')
        )
      ) as outcome_unknown,
      case
        when (
          merged.exit in (
            'claim_released', 'postponed', 'snoozed', 'throttled', 'unavailable'
          )
          or (
            merged.exit in ('lost')
            and merged.lost_lease_count < 100
          )
          or (
            merged.exit in (
              'retry', 'unknown'
            )
            and merged.probe
          )
        ) then (merged.attempt - 1)
        when merged.exit in ('retried') then least(
          merged.attempt,
          (contract.max_attempts - 1)
        )
        else merged.attempt
      end as attempts_used
    from
      merged,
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
        where durable.contract.contract_key = merged.contract_key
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
  conflicts as (
    insert into durable.conflict (scope_key, work_id, entry, kind)
    select merged.scope_key, merged.work_id, merged.early_entry, merged.conflict_kind
    from merged
    where merged.conflict_kind is not null
    on conflict
    do nothing
    returning 1 as inserted
  ),
  settled as (
    update durable.permit
    set
      state = case
        when (
          output.exit in ('succeeded')
          or (
            output.next = 'succeeded'
            and output.outcome_unknown
          )
        ) then cast('applied' as durable.permit_state)
        when output.outcome_unknown then cast('unresolved' as durable.permit_state)
        else cast('no_effect' as durable.permit_state)
      end,
      settled_at = output.now,
      code = output.code,
      result = case
        when (
          (
            output.next = 'succeeded'
            and output.outcome_unknown
          )
          or output.exit in ('succeeded')
        ) then output.result
      end,
      reference = output.reference,
      reported_state = case
        when (
          output.next = 'succeeded'
          and output.outcome_unknown
        ) then cast('unresolved' as durable.permit_state)
      end,
      resolved_at = case
        when (
          output.next = 'succeeded'
          and output.outcome_unknown
        ) then output.now
      end
    from output
    where (
      output.state = cast('leased' as durable.dispatch_state)
      and (durable.permit.scope_key = any (array [output.scope_key]))
      and durable.permit.work_id = output.work_id
      and durable.permit.lease_generation = output.lease_generation
    )
    returning durable.permit.work_id
  )
select output.ordinality, output.next
from output;

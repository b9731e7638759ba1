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
      r.state,
      r.attempt,
      r.lost_lease_count,
      r.decode_failure_count,
      r.due_at,
      r.reconcile_at,
      r.deadline_at,
      r.start_deadline_at,
      r.cancel_requested_at,
      r.ambiguous,
      case
        when r.state = cast('ready' as durable.dispatch_state) then 'expired'
        else 'lost'
      end as exit,
      case
        when r.state = cast('leased' as durable.dispatch_state) then 'lease_expired'
        when r.deadline_at <= pg_catalog.clock_timestamp() then 'deadline_passed'
        else 'max_age_passed'
      end as code,
      cast(null as bytea) as result,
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
          r.state,
          r.attempt,
          r.lost_lease_count,
          r.decode_failure_count,
          r.due_at,
          r.reconcile_at,
          r.deadline_at,
          r.start_deadline_at,
          r.cancel_requested_at,
          r.ambiguous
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
              and least(r.deadline_at, r.start_deadline_at) <= pg_catalog.clock_timestamp()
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
        when output.next = 'succeeded' then cast('applied' as durable.permit_state)
        when output.outcome_unknown then cast('unresolved' as durable.permit_state)
        else cast('no_effect' as durable.permit_state)
      end,
      settled_at = output.now,
      code = output.code,
      result = output.result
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
          )
        ) with ordinality as batch (
          scope_key,
          work_id,
          generation,
          exit,
          code,
          result,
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
      r.state,
      r.attempt,
      r.lost_lease_count,
      r.decode_failure_count,
      r.due_at,
      r.reconcile_at,
      r.deadline_at,
      r.start_deadline_at,
      r.cancel_requested_at,
      r.ambiguous,
      batch.exit,
      batch.code,
      batch.result,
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
          r.state,
          r.attempt,
          r.lost_lease_count,
          r.decode_failure_count,
          r.due_at,
          r.reconcile_at,
          r.deadline_at,
          r.start_deadline_at,
          r.cancel_requested_at,
          r.ambiguous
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
        when output.next = 'succeeded' then cast('applied' as durable.permit_state)
        when output.outcome_unknown then cast('unresolved' as durable.permit_state)
        else cast('no_effect' as durable.permit_state)
      end,
      settled_at = output.now,
      code = output.code,
      result = output.result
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
          )
        ) with ordinality as batch (
          scope_key,
          work_id,
          generation,
          exit,
          code,
          result,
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
      r.state,
      r.attempt,
      r.lost_lease_count,
      r.decode_failure_count,
      r.due_at,
      r.reconcile_at,
      r.deadline_at,
      r.start_deadline_at,
      r.cancel_requested_at,
      r.ambiguous,
      batch.exit,
      batch.code,
      batch.result,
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
          r.state,
          r.attempt,
          r.lost_lease_count,
          r.decode_failure_count,
          r.due_at,
          r.reconcile_at,
          r.deadline_at,
          r.start_deadline_at,
          r.cancel_requested_at,
          r.ambiguous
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
        when output.next = 'succeeded' then cast('applied' as durable.permit_state)
        when output.outcome_unknown then cast('unresolved' as durable.permit_state)
        else cast('no_effect' as durable.permit_state)
      end,
      settled_at = output.now,
      code = output.code,
      result = output.result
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

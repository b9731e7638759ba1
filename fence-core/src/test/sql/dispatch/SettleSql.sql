-- SettleSql.OVERDUE
with
  works as materialized (
    select
      given.*,
      w.enqueued_at
    from
      (
        select *
        from unnest(cast(
          :scope_keys
          as bigint[]
        ), cast(
          :work_ids
          as uuid[]
        ), cast(
          :generations
          as int[]
        )) with ordinality as given (scope_keys, work_ids, generations, number)
        order by given.scope_keys, given.work_ids
      ) as given,
      lateral (
        select w.enqueued_at
        from durable.work as w
        where (
          w.scope_key = given.scope_keys
          and w.work_id = given.work_ids
        )
        for no key update skip locked
      ) as w
  ),
  held as materialized (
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
      works.number,
      works.enqueued_at,
      pg_catalog.clock_timestamp() as now,
      false as disabled
    from
      works,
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
          r.scope_key = works.scope_keys
          and r.work_id = works.work_ids
          and r.lease_generation = works.generations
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
      from works
    ) > 0
  ),
  facts as materialized (
    select
      held.*,
      contract.*,
      (held.state = cast('leased' as durable.dispatch_state)) as permitted,
      (
        held.state = cast('leased' as durable.dispatch_state)
        and not (
          held.exit in (
            'retry', 'no_effect', 'claim_released', 'postponed', 'unavailable'
          )
          or (
            held.exit in ('succeeded')
            and ((held.deadline_at <= held.now) is not true)
          )
        )
      ) as unknown,
      case
        when (
          held.exit in (
            'claim_released', 'postponed', 'unavailable'
          )
          or (
            held.exit in ('lost')
            and held.lost_lease_count < 100
          )
        ) then (held.attempt - 1)
        when held.exit in ('retried') then least(
          held.attempt,
          (contract.max_attempts - 1)
        )
        else held.attempt
      end as counted
    from
      held,
      lateral (
        select
          durable.contract.provider_safety,
          durable.contract.max_attempts,
          durable.contract.retry_initial,
          durable.contract.retry_maximum,
          durable.contract.lease_duration,
          durable.contract.attempt_offsets
        from durable.contract
        where durable.contract.contract_key = held.contract_key
        offset 0 rows
      ) as contract
  ),
  judged as materialized (
    select
      facts.*,
      (
        not (facts.exit in ('not_applied'))
        and (
          facts.ambiguous
          or facts.unknown
        )
      ) as doubt,
      case
        when (
          facts.exit in (
            'retry', 'unknown', 'succeeded'
          )
          and facts.attempt_offsets is not null
        ) then (select min(facts.enqueued_at + make_interval(secs => slot.micros / 1e6)) from unnest(facts.attempt_offsets) with ordinality as slot (micros, number) where slot.number > facts.counted and facts.enqueued_at + make_interval(secs => slot.micros / 1e6) > facts.now)
        when facts.exit in (
          'retry', 'unknown', 'succeeded', 'lost'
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
      judged.*,
      case
        when (
          judged.exit in (
            'succeeded', 'applied'
          )
          and not (judged.unknown)
        ) then 'succeeded'
        when (
          judged.disabled
          and not (judged.cancel_requested_at is not null)
        ) then 'scope_disabled'
        when (
          judged.exit in ('unavailable')
          and judged.decode_failure_count >= 9
          and not (judged.cancel_requested_at is not null)
        ) then 'contract_unavailable'
        when (
          judged.counted < judged.max_attempts
          and ((judged.retry_at < coalesce(least(judged.deadline_at, judged.start_deadline_at), 'infinity')))
          and not (
            judged.cancel_requested_at is not null
            or judged.exit in (
              'no_effect', 'canceled'
            )
            or (
              judged.doubt
              and (
                judged.provider_safety = cast('reconcile_before_retry' as durable.provider_safety)
                or judged.provider_safety = cast('manual_resolution' as durable.provider_safety)
              )
            )
            or (
              judged.exit in ('not_applied')
              and judged.provider_safety = cast('manual_resolution' as durable.provider_safety)
            )
          )
        ) then 'ready'
        when (
          judged.doubt
          and judged.provider_safety = cast('reconcile_before_retry' as durable.provider_safety)
        ) then 'reconciliation_required'
        when (
          judged.doubt
          and judged.provider_safety = cast('manual_resolution' as durable.provider_safety)
        ) then 'manual_resolution'
        when judged.doubt then 'ambiguous_outcome'
        when judged.cancel_requested_at is not null then 'canceled'
        when (
          judged.exit in ('not_applied')
          and judged.provider_safety = cast('manual_resolution' as durable.provider_safety)
        ) then 'manual_resolution'
        else 'failed'
      end as next
    from judged
  ),
  went_on as (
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
          decided.doubt
          and not (decided.next = 'ready')
          and decided.provider_safety <> cast('manual_resolution' as durable.provider_safety)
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
      attempt = decided.counted,
      lost_lease_count = case
        when (
          decided.exit in ('lost')
          and durable.dispatch.lost_lease_count < 100
        ) then (durable.dispatch.lost_lease_count + 1)
        else durable.dispatch.lost_lease_count
      end,
      decode_failure_count = case
        when decided.exit in ('unavailable') then (durable.dispatch.decode_failure_count + 1)
        else 0
      end,
      ambiguous = decided.doubt,
      cancel_requested_at = decided.cancel_requested_at,
      start_deadline_at = decided.start_deadline_at,
      lease_owner = cast(null as uuid),
      leased_at = null,
      lease_expires_at = null
    from decided
    where (
      (durable.dispatch.scope_key = any (array [decided.scope_key]))
      and durable.dispatch.work_id = decided.work_id
      and decided.next not in (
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
      decided.number,
      decided.exit,
      case
        when (
          decided.exit in ('succeeded')
          and decided.unknown
        ) then 'succeeded_after_deadline'
        else decided.code
      end as code,
      decided.result,
      decided.now,
      decided.permitted,
      decided.unknown,
      decided.next
  ),
  ended as (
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
      decided.number,
      decided.exit,
      case
        when (
          decided.exit in ('succeeded')
          and decided.unknown
        ) then 'succeeded_after_deadline'
        else decided.code
      end as code,
      decided.result,
      decided.now,
      decided.permitted,
      decided.unknown,
      decided.next
  ),
  done as materialized (
    select went_on.*
    from went_on
    union all
    select ended.*
    from ended
  ),
  closed as (
    update durable.work
    set
      final_state = cast(done.next as durable.final_state),
      finished_at = done.now,
      revision = (done.revision + 1),
      code = done.code,
      deadline_at = done.deadline_at
    from done
    where (
      (durable.work.scope_key = any (array [done.scope_key]))
      and durable.work.work_id = done.work_id
      and done.next in (
        'failed', 'canceled'
      )
    )
    returning durable.work.work_id
  ),
  told as (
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
      done.now,
      done.scope_key,
      done.lease_generation,
      done.work_id,
      'suspended',
      done.code,
      done.next
    from done
    where (
      done.exit in (
        'succeeded', 'retry', 'no_effect', 'claim_released', 'postponed', 'unavailable',
        'unknown', 'lost', 'expired'
      )
      and done.next not in (
        'succeeded', 'failed', 'canceled'
      )
      and done.next <> 'ready'
    )
    returning durable.work_event.work_id
  ),
  settled as (
    update durable.permit
    set
      state = case
        when done.next = 'succeeded' then cast('applied' as durable.permit_state)
        when done.unknown then cast('unresolved' as durable.permit_state)
        else cast('no_effect' as durable.permit_state)
      end,
      settled_at = done.now,
      code = done.code,
      result = done.result
    from done
    where (
      done.permitted
      and (durable.permit.scope_key = any (array [done.scope_key]))
      and durable.permit.work_id = done.work_id
      and durable.permit.lease_generation = done.lease_generation
    )
    returning durable.permit.work_id
  )
select done.number, done.next
from done;

-- SettleSql.REPORTED
with
  works as materialized (
    select
      given.*,
      w.enqueued_at
    from
      (
        select *
        from unnest(cast(
          :scope_keys
          as bigint[]
        ), cast(
          :work_ids
          as uuid[]
        ), cast(
          :generations
          as int[]
        ), cast(
          :exits
          as text[]
        ), cast(
          :codes
          as text[]
        ), cast(
          :results
          as bytea[]
        )) with ordinality as given (
          scope_keys,
          work_ids,
          generations,
          exits,
          codes,
          results,
          number
        )
        order by given.scope_keys, given.work_ids
      ) as given,
      lateral (
        select w.enqueued_at
        from durable.work as w
        where (
          w.scope_key = given.scope_keys
          and w.work_id = given.work_ids
        )
        for no key update skip locked
      ) as w
  ),
  held as materialized (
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
      works.exits as exit,
      works.codes as code,
      works.results as result,
      works.number,
      works.enqueued_at,
      pg_catalog.clock_timestamp() as now,
      false as disabled
    from
      works,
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
          r.scope_key = works.scope_keys
          and r.work_id = works.work_ids
          and r.lease_generation = works.generations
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
      from works
    ) > 0
  ),
  facts as materialized (
    select
      held.*,
      contract.*,
      (held.state = cast('leased' as durable.dispatch_state)) as permitted,
      (
        held.state = cast('leased' as durable.dispatch_state)
        and not (
          held.exit in (
            'retry', 'no_effect', 'claim_released', 'postponed', 'unavailable'
          )
          or (
            held.exit in ('succeeded')
            and ((held.deadline_at <= held.now) is not true)
          )
        )
      ) as unknown,
      case
        when (
          held.exit in (
            'claim_released', 'postponed', 'unavailable'
          )
          or (
            held.exit in ('lost')
            and held.lost_lease_count < 100
          )
        ) then (held.attempt - 1)
        when held.exit in ('retried') then least(
          held.attempt,
          (contract.max_attempts - 1)
        )
        else held.attempt
      end as counted
    from
      held,
      lateral (
        select
          durable.contract.provider_safety,
          durable.contract.max_attempts,
          durable.contract.retry_initial,
          durable.contract.retry_maximum,
          durable.contract.lease_duration,
          durable.contract.attempt_offsets
        from durable.contract
        where durable.contract.contract_key = held.contract_key
        offset 0 rows
      ) as contract
  ),
  judged as materialized (
    select
      facts.*,
      (
        not (facts.exit in ('not_applied'))
        and (
          facts.ambiguous
          or facts.unknown
        )
      ) as doubt,
      case
        when (
          facts.exit in (
            'retry', 'unknown', 'succeeded'
          )
          and facts.attempt_offsets is not null
        ) then (select min(facts.enqueued_at + make_interval(secs => slot.micros / 1e6)) from unnest(facts.attempt_offsets) with ordinality as slot (micros, number) where slot.number > facts.counted and facts.enqueued_at + make_interval(secs => slot.micros / 1e6) > facts.now)
        when facts.exit in (
          'retry', 'unknown', 'succeeded', 'lost'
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
      judged.*,
      case
        when (
          judged.exit in (
            'succeeded', 'applied'
          )
          and not (judged.unknown)
        ) then 'succeeded'
        when (
          judged.disabled
          and not (judged.cancel_requested_at is not null)
        ) then 'scope_disabled'
        when (
          judged.exit in ('unavailable')
          and judged.decode_failure_count >= 9
          and not (judged.cancel_requested_at is not null)
        ) then 'contract_unavailable'
        when (
          judged.counted < judged.max_attempts
          and ((judged.retry_at < coalesce(least(judged.deadline_at, judged.start_deadline_at), 'infinity')))
          and not (
            judged.cancel_requested_at is not null
            or judged.exit in (
              'no_effect', 'canceled'
            )
            or (
              judged.doubt
              and (
                judged.provider_safety = cast('reconcile_before_retry' as durable.provider_safety)
                or judged.provider_safety = cast('manual_resolution' as durable.provider_safety)
              )
            )
            or (
              judged.exit in ('not_applied')
              and judged.provider_safety = cast('manual_resolution' as durable.provider_safety)
            )
          )
        ) then 'ready'
        when (
          judged.doubt
          and judged.provider_safety = cast('reconcile_before_retry' as durable.provider_safety)
        ) then 'reconciliation_required'
        when (
          judged.doubt
          and judged.provider_safety = cast('manual_resolution' as durable.provider_safety)
        ) then 'manual_resolution'
        when judged.doubt then 'ambiguous_outcome'
        when judged.cancel_requested_at is not null then 'canceled'
        when (
          judged.exit in ('not_applied')
          and judged.provider_safety = cast('manual_resolution' as durable.provider_safety)
        ) then 'manual_resolution'
        else 'failed'
      end as next
    from judged
  ),
  went_on as (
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
          decided.doubt
          and not (decided.next = 'ready')
          and decided.provider_safety <> cast('manual_resolution' as durable.provider_safety)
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
      attempt = decided.counted,
      lost_lease_count = case
        when (
          decided.exit in ('lost')
          and durable.dispatch.lost_lease_count < 100
        ) then (durable.dispatch.lost_lease_count + 1)
        else durable.dispatch.lost_lease_count
      end,
      decode_failure_count = case
        when decided.exit in ('unavailable') then (durable.dispatch.decode_failure_count + 1)
        else 0
      end,
      ambiguous = decided.doubt,
      cancel_requested_at = decided.cancel_requested_at,
      start_deadline_at = decided.start_deadline_at,
      lease_owner = cast(null as uuid),
      leased_at = null,
      lease_expires_at = null
    from decided
    where (
      (durable.dispatch.scope_key = any (array [decided.scope_key]))
      and durable.dispatch.work_id = decided.work_id
      and decided.next not in (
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
      decided.number,
      decided.exit,
      case
        when (
          decided.exit in ('succeeded')
          and decided.unknown
        ) then 'succeeded_after_deadline'
        else decided.code
      end as code,
      decided.result,
      decided.now,
      decided.permitted,
      decided.unknown,
      decided.next
  ),
  ended as (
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
      decided.number,
      decided.exit,
      case
        when (
          decided.exit in ('succeeded')
          and decided.unknown
        ) then 'succeeded_after_deadline'
        else decided.code
      end as code,
      decided.result,
      decided.now,
      decided.permitted,
      decided.unknown,
      decided.next
  ),
  done as materialized (
    select went_on.*
    from went_on
    union all
    select ended.*
    from ended
  ),
  closed as (
    update durable.work
    set
      final_state = cast(done.next as durable.final_state),
      finished_at = done.now,
      revision = (done.revision + 1),
      code = done.code,
      deadline_at = done.deadline_at
    from done
    where (
      (durable.work.scope_key = any (array [done.scope_key]))
      and durable.work.work_id = done.work_id
      and done.next in (
        'failed', 'canceled'
      )
    )
    returning durable.work.work_id
  ),
  told as (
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
      done.now,
      done.scope_key,
      done.lease_generation,
      done.work_id,
      'suspended',
      done.code,
      done.next
    from done
    where (
      done.exit in (
        'succeeded', 'retry', 'no_effect', 'claim_released', 'postponed', 'unavailable',
        'unknown', 'lost', 'expired'
      )
      and done.next not in (
        'succeeded', 'failed', 'canceled'
      )
      and done.next <> 'ready'
    )
    returning durable.work_event.work_id
  ),
  settled as (
    update durable.permit
    set
      state = case
        when done.next = 'succeeded' then cast('applied' as durable.permit_state)
        when done.unknown then cast('unresolved' as durable.permit_state)
        else cast('no_effect' as durable.permit_state)
      end,
      settled_at = done.now,
      code = done.code,
      result = done.result
    from done
    where (
      done.permitted
      and (durable.permit.scope_key = any (array [done.scope_key]))
      and durable.permit.work_id = done.work_id
      and durable.permit.lease_generation = done.lease_generation
    )
    returning durable.permit.work_id
  )
select done.number, done.next
from done;

-- SettleSql.REPORTED_PATIENTLY
with
  works as materialized (
    select
      given.*,
      w.enqueued_at
    from
      (
        select *
        from unnest(cast(
          :scope_keys
          as bigint[]
        ), cast(
          :work_ids
          as uuid[]
        ), cast(
          :generations
          as int[]
        ), cast(
          :exits
          as text[]
        ), cast(
          :codes
          as text[]
        ), cast(
          :results
          as bytea[]
        )) with ordinality as given (
          scope_keys,
          work_ids,
          generations,
          exits,
          codes,
          results,
          number
        )
        order by given.scope_keys, given.work_ids
      ) as given,
      lateral (
        select w.enqueued_at
        from durable.work as w
        where (
          w.scope_key = given.scope_keys
          and w.work_id = given.work_ids
        )
        for no key update
      ) as w
  ),
  held as materialized (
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
      works.exits as exit,
      works.codes as code,
      works.results as result,
      works.number,
      works.enqueued_at,
      pg_catalog.clock_timestamp() as now,
      false as disabled
    from
      works,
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
          r.scope_key = works.scope_keys
          and r.work_id = works.work_ids
          and r.lease_generation = works.generations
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
      from works
    ) > 0
  ),
  facts as materialized (
    select
      held.*,
      contract.*,
      (held.state = cast('leased' as durable.dispatch_state)) as permitted,
      (
        held.state = cast('leased' as durable.dispatch_state)
        and not (
          held.exit in (
            'retry', 'no_effect', 'claim_released', 'postponed', 'unavailable'
          )
          or (
            held.exit in ('succeeded')
            and ((held.deadline_at <= held.now) is not true)
          )
        )
      ) as unknown,
      case
        when (
          held.exit in (
            'claim_released', 'postponed', 'unavailable'
          )
          or (
            held.exit in ('lost')
            and held.lost_lease_count < 100
          )
        ) then (held.attempt - 1)
        when held.exit in ('retried') then least(
          held.attempt,
          (contract.max_attempts - 1)
        )
        else held.attempt
      end as counted
    from
      held,
      lateral (
        select
          durable.contract.provider_safety,
          durable.contract.max_attempts,
          durable.contract.retry_initial,
          durable.contract.retry_maximum,
          durable.contract.lease_duration,
          durable.contract.attempt_offsets
        from durable.contract
        where durable.contract.contract_key = held.contract_key
        offset 0 rows
      ) as contract
  ),
  judged as materialized (
    select
      facts.*,
      (
        not (facts.exit in ('not_applied'))
        and (
          facts.ambiguous
          or facts.unknown
        )
      ) as doubt,
      case
        when (
          facts.exit in (
            'retry', 'unknown', 'succeeded'
          )
          and facts.attempt_offsets is not null
        ) then (select min(facts.enqueued_at + make_interval(secs => slot.micros / 1e6)) from unnest(facts.attempt_offsets) with ordinality as slot (micros, number) where slot.number > facts.counted and facts.enqueued_at + make_interval(secs => slot.micros / 1e6) > facts.now)
        when facts.exit in (
          'retry', 'unknown', 'succeeded', 'lost'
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
      judged.*,
      case
        when (
          judged.exit in (
            'succeeded', 'applied'
          )
          and not (judged.unknown)
        ) then 'succeeded'
        when (
          judged.disabled
          and not (judged.cancel_requested_at is not null)
        ) then 'scope_disabled'
        when (
          judged.exit in ('unavailable')
          and judged.decode_failure_count >= 9
          and not (judged.cancel_requested_at is not null)
        ) then 'contract_unavailable'
        when (
          judged.counted < judged.max_attempts
          and ((judged.retry_at < coalesce(least(judged.deadline_at, judged.start_deadline_at), 'infinity')))
          and not (
            judged.cancel_requested_at is not null
            or judged.exit in (
              'no_effect', 'canceled'
            )
            or (
              judged.doubt
              and (
                judged.provider_safety = cast('reconcile_before_retry' as durable.provider_safety)
                or judged.provider_safety = cast('manual_resolution' as durable.provider_safety)
              )
            )
            or (
              judged.exit in ('not_applied')
              and judged.provider_safety = cast('manual_resolution' as durable.provider_safety)
            )
          )
        ) then 'ready'
        when (
          judged.doubt
          and judged.provider_safety = cast('reconcile_before_retry' as durable.provider_safety)
        ) then 'reconciliation_required'
        when (
          judged.doubt
          and judged.provider_safety = cast('manual_resolution' as durable.provider_safety)
        ) then 'manual_resolution'
        when judged.doubt then 'ambiguous_outcome'
        when judged.cancel_requested_at is not null then 'canceled'
        when (
          judged.exit in ('not_applied')
          and judged.provider_safety = cast('manual_resolution' as durable.provider_safety)
        ) then 'manual_resolution'
        else 'failed'
      end as next
    from judged
  ),
  went_on as (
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
          decided.doubt
          and not (decided.next = 'ready')
          and decided.provider_safety <> cast('manual_resolution' as durable.provider_safety)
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
      attempt = decided.counted,
      lost_lease_count = case
        when (
          decided.exit in ('lost')
          and durable.dispatch.lost_lease_count < 100
        ) then (durable.dispatch.lost_lease_count + 1)
        else durable.dispatch.lost_lease_count
      end,
      decode_failure_count = case
        when decided.exit in ('unavailable') then (durable.dispatch.decode_failure_count + 1)
        else 0
      end,
      ambiguous = decided.doubt,
      cancel_requested_at = decided.cancel_requested_at,
      start_deadline_at = decided.start_deadline_at,
      lease_owner = cast(null as uuid),
      leased_at = null,
      lease_expires_at = null
    from decided
    where (
      (durable.dispatch.scope_key = any (array [decided.scope_key]))
      and durable.dispatch.work_id = decided.work_id
      and decided.next not in (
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
      decided.number,
      decided.exit,
      case
        when (
          decided.exit in ('succeeded')
          and decided.unknown
        ) then 'succeeded_after_deadline'
        else decided.code
      end as code,
      decided.result,
      decided.now,
      decided.permitted,
      decided.unknown,
      decided.next
  ),
  ended as (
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
      decided.number,
      decided.exit,
      case
        when (
          decided.exit in ('succeeded')
          and decided.unknown
        ) then 'succeeded_after_deadline'
        else decided.code
      end as code,
      decided.result,
      decided.now,
      decided.permitted,
      decided.unknown,
      decided.next
  ),
  done as materialized (
    select went_on.*
    from went_on
    union all
    select ended.*
    from ended
  ),
  closed as (
    update durable.work
    set
      final_state = cast(done.next as durable.final_state),
      finished_at = done.now,
      revision = (done.revision + 1),
      code = done.code,
      deadline_at = done.deadline_at
    from done
    where (
      (durable.work.scope_key = any (array [done.scope_key]))
      and durable.work.work_id = done.work_id
      and done.next in (
        'failed', 'canceled'
      )
    )
    returning durable.work.work_id
  ),
  told as (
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
      done.now,
      done.scope_key,
      done.lease_generation,
      done.work_id,
      'suspended',
      done.code,
      done.next
    from done
    where (
      done.exit in (
        'succeeded', 'retry', 'no_effect', 'claim_released', 'postponed', 'unavailable',
        'unknown', 'lost', 'expired'
      )
      and done.next not in (
        'succeeded', 'failed', 'canceled'
      )
      and done.next <> 'ready'
    )
    returning durable.work_event.work_id
  ),
  settled as (
    update durable.permit
    set
      state = case
        when done.next = 'succeeded' then cast('applied' as durable.permit_state)
        when done.unknown then cast('unresolved' as durable.permit_state)
        else cast('no_effect' as durable.permit_state)
      end,
      settled_at = done.now,
      code = done.code,
      result = done.result
    from done
    where (
      done.permitted
      and (durable.permit.scope_key = any (array [done.scope_key]))
      and durable.permit.work_id = done.work_id
      and durable.permit.lease_generation = done.lease_generation
    )
    returning durable.permit.work_id
  )
select done.number, done.next
from done;

-- HistoryExportSql.COMMANDS
select
  page.page_cursor,
  page.number,
  events.event_time,
  events.event_name,
  events.event_code,
  events.event_reference,
  events.event_actor,
  events.event_reason,
  events.event_login,
  events.event_arguments,
  events.work_id,
  events.contract_name,
  events.idempotency_key,
  events.provider_key
from (
  select
    cast(durable.operator_command.command_id as text) as page_cursor,
    row_number() over (order by durable.operator_command.command_id) as number,
    durable.operator_command.performed_at,
    durable.operator_command.kind,
    durable.operator_command.work_id,
    durable.operator_command.actor,
    durable.operator_command.reason,
    durable.operator_command.login,
    durable.operator_command.arguments
  from durable.operator_command
  where (
    durable.operator_command.scope_key = :scope_key
    and durable.operator_command.command_id > :after
  )
  order by durable.operator_command.command_id
  fetch next 500 rows only
) as page
  left outer join lateral (
    select
      page.performed_at as event_time,
      page.kind as event_name,
      cast(null as text) as event_code,
      cast(null as text) as event_reference,
      page.actor as event_actor,
      page.reason as event_reason,
      page.login as event_login,
      page.arguments as event_arguments,
      job.work_id,
      job.contract_name,
      job.idempotency_key,
      job.provider_key
    from (
      select 1 as one
    ) as one
      left outer join lateral (
        select
          durable.work.work_id,
          durable.work.contract_name,
          durable.work.idempotency_key,
          durable.work.provider_key,
          (durable.work.payload is null) as purged
        from durable.work
        where (
          durable.work.scope_key = :scope_key
          and durable.work.work_id = page.work_id
        )
        fetch next 1 rows only
      ) as job
        on true
    where (
      (((
        page.performed_at >= cast(:from_time as timestamp with time zone)
        and page.performed_at < cast(:to_time as timestamp with time zone)
      )) is true)
      and ((not (job.purged)) is not true)
    )
    offset 0 rows
  ) as events
    on true
where (
  events.event_name is not null
  or page.number = 500
)
order by page.number, events.event_time;

-- HistoryExportSql.FOREIGN_OPERATIONS
select
  page.page_cursor,
  page.number,
  events.event_time,
  events.event_name,
  events.event_code,
  events.event_reference,
  events.event_actor,
  events.event_reason,
  events.event_login,
  events.event_arguments,
  events.work_id,
  events.contract_name,
  events.idempotency_key,
  events.provider_key
from (
  select
    cast(durable.unmatched_outcome.id as text) as page_cursor,
    row_number() over (order by durable.unmatched_outcome.id) as number,
    durable.unmatched_outcome.source,
    durable.unmatched_outcome.reference,
    durable.unmatched_outcome.recorded_at,
    durable.unmatched_outcome.acknowledged_at,
    durable.unmatched_outcome.actor,
    durable.unmatched_outcome.reason
  from durable.unmatched_outcome
  where (
    durable.unmatched_outcome.scope_key = :scope_key
    and durable.unmatched_outcome.id > cast(:after as uuid)
  )
  order by durable.unmatched_outcome.id
  fetch next 500 rows only
) as page
  left outer join lateral (
    select
      page.recorded_at as event_time,
      'foreign_operation' as event_name,
      cast(null as text) as event_code,
      page.reference as event_reference,
      page.source as event_actor,
      cast(null as text) as event_reason,
      cast(null as text) as event_login,
      cast(null as text) as event_arguments,
      cast(null as uuid) as work_id,
      cast(null as text) as contract_name,
      cast(null as text) as idempotency_key,
      cast(null as uuid) as provider_key
    where (((
      page.recorded_at >= cast(:from_time as timestamp with time zone)
      and page.recorded_at < cast(:to_time as timestamp with time zone)
    )) is true)
    union all
    select
      page.acknowledged_at as event_time,
      'foreign_operation_acknowledged' as event_name,
      cast(null as text) as event_code,
      page.reference as event_reference,
      page.actor as event_actor,
      page.reason as event_reason,
      cast(null as text) as event_login,
      cast(null as text) as event_arguments,
      cast(null as uuid) as work_id,
      cast(null as text) as contract_name,
      cast(null as text) as idempotency_key,
      cast(null as uuid) as provider_key
    where (((
      page.acknowledged_at >= cast(:from_time as timestamp with time zone)
      and page.acknowledged_at < cast(:to_time as timestamp with time zone)
    )) is true)
  ) as events
    on true
where (
  events.event_name is not null
  or page.number = 500
)
order by page.number, events.event_time;

-- HistoryExportSql.JOB_EVENTS
select
  page.page_cursor,
  page.number,
  events.event_time,
  events.event_name,
  events.event_code,
  events.event_reference,
  events.event_actor,
  events.event_reason,
  events.event_login,
  events.event_arguments,
  events.work_id,
  events.contract_name,
  events.idempotency_key,
  events.provider_key,
  events.lease_generation,
  events.step
from (
  select
    cast(durable.work.work_id as text) as page_cursor,
    row_number() over (order by durable.work.work_id) as number,
    durable.work.work_id,
    durable.work.contract_name,
    durable.work.idempotency_key,
    durable.work.provider_key,
    durable.work.enqueued_at
  from durable.work
  where (
    durable.work.scope_key = :scope_key
    and durable.work.work_id > cast(:after as uuid)
  )
  order by durable.work.work_id
  fetch next 500 rows only
) as page
  left outer join lateral (
    select
      durable.work_history.recorded_at as event_time,
      durable.work_history.event as event_name,
      durable.work_history.code as event_code,
      case
        when durable.work_history.event in (
          'outcome', 'late_outcome', 'reversed'
        ) then durable.work_history.reason
        when durable.work_history.step = 2 then (
          select durable.permit.reference
          from durable.permit
          where (
            durable.permit.scope_key = durable.work_history.scope_key
            and durable.permit.work_id = durable.work_history.work_id
            and durable.permit.lease_generation = durable.work_history.lease_generation
          )
        )
      end as event_reference,
      durable.work_history.actor as event_actor,
      case
        when not (durable.work_history.event in (
          'outcome', 'late_outcome', 'reversed'
        )) then durable.work_history.reason
      end as event_reason,
      recorded.login as event_login,
      recorded.arguments as event_arguments,
      page.work_id,
      page.contract_name,
      page.idempotency_key,
      page.provider_key,
      durable.work_history.lease_generation,
      durable.work_history.step
    from durable.work_history
      left outer join lateral (
        select durable.operator_command.login, durable.operator_command.arguments
        from durable.operator_command
        where (
          durable.work_history.actor is not null
          and durable.operator_command.work_id = durable.work_history.work_id
          and ((durable.operator_command.scope_key = :scope_key) is true)
          and ((durable.operator_command.performed_at >= durable.work_history.recorded_at) is true)
          and durable.operator_command.kind = durable.work_history.event
          and durable.operator_command.actor = durable.work_history.actor
          and durable.operator_command.reason = durable.work_history.reason
        )
        order by greatest(durable.operator_command.performed_at, durable.work_history.recorded_at)
        fetch next 1 rows only
      ) as recorded
        on true
    where (
      durable.work_history.scope_key = :scope_key
      and durable.work_history.work_id = page.work_id
      and (((
        durable.work_history.recorded_at >= cast(:from_time as timestamp with time zone)
        and durable.work_history.recorded_at < cast(:to_time as timestamp with time zone)
      )) is true)
      and page.enqueued_at < cast(:to_time as timestamp with time zone)
      and (page.work_id = any (array (select scanned.work_id
      from durable.work_history as scanned
      where (
        scanned.scope_key = :scope_key
        and scanned.work_id > cast(:after as uuid)
        and scanned.work_id <= (
          select coalesce(
            (
              select durable.work.work_id
              from durable.work
              where (
                durable.work.scope_key = :scope_key
                and durable.work.work_id > cast(:after as uuid)
              )
              order by durable.work.work_id
              offset 499 rows
              fetch next 1 rows only
            ),
            cast('ffffffff-ffff-ffff-ffff-ffffffffffff' as uuid)
          )
        )
        and (((
          scanned.recorded_at >= cast(:from_time as timestamp with time zone)
          and scanned.recorded_at < cast(:to_time as timestamp with time zone)
        )) is true)
      ))))
    )
    offset 0 rows
  ) as events
    on true
where (
  events.event_name is not null
  or page.number = 500
)
order by page.number, events.event_time, events.lease_generation, events.step;

-- HistoryExportSql.STORE_EVENTS
select
  events.event_time,
  events.event_name,
  events.event_code,
  events.event_reference,
  events.event_actor,
  events.event_reason,
  events.event_login,
  events.event_arguments,
  cast(null as uuid) as work_id,
  cast(null as text) as contract_name,
  cast(null as text) as idempotency_key,
  cast(null as uuid) as provider_key
from (
  select
    durable.epoch.activated_at as event_time,
    'epoch_activated' as event_name,
    cast(durable.epoch.epoch as text) as event_code,
    cast(null as text) as event_reference,
    durable.epoch.actor as event_actor,
    durable.epoch.reason as event_reason,
    durable.epoch.login as event_login,
    cast(null as text) as event_arguments
  from durable.epoch
  union all
  select
    durable.failover.detected_at as event_time,
    'failover_detected' as event_name,
    durable.failover.kind as event_code,
    cast(null as text) as event_reference,
    cast(null as text) as event_actor,
    cast(null as text) as event_reason,
    cast(null as text) as event_login,
    cast(null as text) as event_arguments
  from durable.failover
  union all
  select
    durable.failover.acknowledged_at as event_time,
    'failover_acknowledged' as event_name,
    durable.failover.kind as event_code,
    cast(null as text) as event_reference,
    durable.failover.actor as event_actor,
    durable.failover.reason as event_reason,
    cast(null as text) as event_login,
    cast(null as text) as event_arguments
  from durable.failover
) as events
where (((
  events.event_time >= cast(:from_time as timestamp with time zone)
  and events.event_time < cast(:to_time as timestamp with time zone)
)) is true)
order by events.event_time;
